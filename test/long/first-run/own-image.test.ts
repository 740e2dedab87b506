import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { localMachines } from "../../../internal/machines/index.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { composeImage, writeArchive } from "../../../internal/toolchain/oci.ts";
import { settings } from "../../../internal/toolchain/settings.ts";
import { baseLayer } from "../../../internal/toolchain/source-build/base-layer.ts";
import { PodLab } from "../../support/apps/pod-lab.ts";
import { type CommandResult, succeed } from "../../support/harness/command.ts";
import { resolveRuntimesImage } from "../../tools/runtimes-image.ts";

describe("pods from an image that a LocalCluster loads from an archive", () => {
  const lab = new PodLab("own-image", "pods");
  let folder = "";
  let archive = "";

  const run = (args: readonly string[], file = archive): Promise<CommandResult> =>
    lab.pulumi(args, { env: { TEST_ARCHIVE: file, TEST_ENV_FILE: join(folder, ".env") } });
  const up = ["up", "--yes"];
  const kubectl = async (...args: readonly string[]): Promise<string> =>
    succeed(await lab.kubectl("--namespace=apps", ...args)).stdout.trim();
  const inClient = (...words: readonly string[]): Promise<string> =>
    kubectl("exec", "deployment/client", "--", ...words);
  const output = async (name: string): Promise<string> =>
    succeed(await run(["stack", "output", name])).stdout.trim();
  const onlyImage = [...up, "--target", "**LoadedImage::lab-runtimes"];

  async function onNode(command: string): Promise<string> {
    const [name = ""] = await localMachines().list(lab.fleet);
    const found = await localMachines().inspect(name);
    assert.ok(found);
    const pool = new SshPool();
    try {
      return (await pool.get("cp1", found.machine).run(command)).stdout;
    } finally {
      await pool.close();
    }
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "keelson-own-image-"));
    writeFileSync(
      join(folder, ".env"),
      '\uFEFF# Saved on Windows\r\nexport GREETING="two\r\nlines" # note\r\n',
      "utf16le",
    );
    archive = (await resolveRuntimesImage()).path;
  });
  after(() => {
    rmSync(folder, { recursive: true, force: true });
  });

  it("previews and deploys the image by its digest", async () => {
    succeed(await run(["preview"]));
    const result = await run(up);
    await lab.connect();
    succeed(result);

    await kubectl("wait", "--for=condition=Available", "deployment", "--all", "--timeout=90s");
    const image = await kubectl("get", "deployment/client", "--output=jsonpath={..containers[0].image}");
    assert.match(image, /^docker\.io\/library\/runtimes:dev@sha256:[0-9a-f]{64}$/);
  });

  for (const [job, directory] of Object.entries({
    ruby: "/dev/shm",
    python: "/tmp",
    java: "/tmp",
    "ruby-sticky": "/tmp",
    "ruby-memory": "/tmp",
  })) {
    it(`lets the Job "${job}" write a temporary file in ${directory}`, async () => {
      const selector = `--selector=app.kubernetes.io/name=${job}`;
      await kubectl("wait", "--for=condition=Complete", "job", selector, "--timeout=40s");

      assert.match(await kubectl("logs", selector), new RegExp(`^wrote ${directory}$`, "m"));
    });
  }

  it("carries UDP through the Service and both NetworkPolicies", async () => {
    const program = `import os, socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.settimeout(10)
s.sendto(b"ping", (os.environ["ECHO_HOST"], int(os.environ["ECHO_PORT"])))
print(s.recv(100).decode())`;

    assert.equal(await inClient("python3", "-c", program), "PING");
  });

  it("passes a .env file and a binary file to the container", async () => {
    assert.equal(await inClient("sh", "-c", 'echo "$GREETING"'), "two\nlines");
    assert.equal(
      await inClient("python3", "-c", "print(open('/binary/bytes', 'rb').read().hex())"),
      "00ff80",
    );
  });

  it("shares a ReadWriteOnce volume between two workloads and an init container", async () => {
    // The path is relative to the working directory, which a patch sets to a late value.
    assert.equal(await inClient("cat", "uploads/file"), "seeded");
    assert.equal(await kubectl("exec", "deployment/echo", "--", "cat", "/uploads/file"), "seeded");
  });

  it("changes nothing for the same archive at another path", async () => {
    const copy = join(folder, "copy.tar");
    writeFileSync(copy, readFileSync(archive));

    succeed(await run(["preview", "--expect-no-changes"], copy));
  });

  it("loads the image again if a node has lost it", async () => {
    const name = (await output("ref")).replace(":dev", "");
    await onNode(`ctr -n k8s.io images remove ${name}`);

    succeed(await run(up));

    assert.match(await onNode(`ctr -n k8s.io images list name==${name}`), /pinned=pinned/);
  });

  it("pins the image again after the deletion of a renamed resource has unpinned it", async () => {
    const name = (await output("ref")).replace(":dev", "");
    await onNode(`ctr -n k8s.io images label ${name} io.cri-containerd.pinned=`);

    succeed(await run(up));

    assert.match(await onNode(`ctr -n k8s.io images list name==${name}`), /pinned=pinned/);
    succeed(await run(["preview", "--expect-no-changes"]));
  });

  it("names a file that is not an image archive", async () => {
    const result = await run(onlyImage, join(folder, ".env"));

    assert.notEqual(result.exitCode, 0);
    assert.match(result.output, /Cannot load image archive ".*\.env": containerd on host "cp1" reports/);
  });

  it("previews the rolling update for a new build, loads it from gzip, and unpins the old one", async () => {
    const old = (await output("ref")).replace(":dev", "");
    const next = join(folder, "next.tar");
    const layer = await baseLayer(settings({ origin: "build" }));
    await writeArchive({ "runtimes:dev": composeImage([layer], {}, "amd64") }, next);
    writeFileSync(next, gzipSync(readFileSync(next)));

    const preview = succeed(await run(["preview"], next));
    succeed(await run(onlyImage, next));

    assert.match(preview.output, /AppliedSet lab\/apps update/);
    const pinned = (await onNode("ctr -n k8s.io images list"))
      .split("\n")
      .filter((line) => /runtimes.*pinned=pinned/.test(line));
    assert.equal(pinned.length, 2);
    assert.ok(pinned.every((line) => !line.includes(old.slice(-64))));
  });
});
