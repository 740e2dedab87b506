import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { zstdDecompressSync } from "node:zlib";
import type { Bundle } from "../../internal/toolchain/bundle/bundle.ts";
import { extraImageRecipe } from "../../internal/toolchain/image-recipes.ts";
import { writeBuiltArchive } from "../../internal/toolchain/images.ts";
import { defaultKubernetes, resolveBundle, resolvePulumi } from "../../internal/toolchain/index.ts";
import { installedPulumi } from "../../internal/toolchain/pulumi.ts";
import { settings } from "../../internal/toolchain/settings.ts";
import { releaseOf, versions } from "../../internal/toolchain/versions.ts";
import { describeLong } from "../support/harness/long.ts";
import { skipBecause } from "../support/harness/skip.ts";

const run = promisify(execFile);

describe("the toolchain", function () {
  this.timeout(60 * 60_000);

  describe("bundle", () => {
    let bundle: Bundle;

    before(async () => {
      bundle = await resolveBundle(defaultKubernetes);
    });

    async function ask(program: string, ...args: readonly string[]): Promise<string> {
      const { stdout, stderr } = await run(join(bundle.directory, "bin", program), args);
      return stdout + stderr;
    }

    it("contains binaries of the recorded versions", async () => {
      const { kubernetes, etcd } = releaseOf(defaultKubernetes);
      assert.equal((await ask("kubeadm", "version", "-o", "short")).trim(), `v${kubernetes}`);
      assert.match(await ask("kubelet", "--version"), new RegExp(`v${kubernetes}$`, "m"));
      assert.match(await ask("kubectl", "version", "--client"), new RegExp(`v${kubernetes}`));
      assert.match(await ask("containerd", "--version"), new RegExp(`v${versions.containerdBuilt}`));
      assert.match(await ask("runc", "--version"), new RegExp(`${versions.runc}[^]*libseccomp`));
      assert.match(await ask("etcdctl", "version"), new RegExp(etcd));
    });

    it("contains every image that kubeadm expects", async () => {
      const expected = await ask(
        "kubeadm",
        "config",
        "images",
        "list",
        "--kubernetes-version",
        `v${defaultKubernetes}`,
      );
      const { etcd, etcdSuffix, coredns } = releaseOf(defaultKubernetes);
      const held = bundle.files.flatMap(({ images }) => images ?? []);
      const missing = expected
        .trim()
        .split("\n")
        // keelson sets its own etcd release in kubeadm's configuration.
        .map((name) => name.replace(/(?<=\/etcd:).*/, `${etcd}${etcdSuffix}`))
        // It also applies CoreDNS itself, in the newest patch.
        .map((name) => name.replace(/(?<=\/coredns:v).*/, coredns))
        .filter((name) => !held.includes(name));
      assert.deepEqual(missing, []);
    });

    it("contains CNI plugins that support the configuration's CNI version", async () => {
      for (const { kind, path, name } of bundle.files) {
        if (kind !== "cniPlugin") continue;
        // A plugin does not read its input for this command, so writing one could fail with EPIPE.
        const { stdout } = await run(join(bundle.directory, path), [], { env: { CNI_COMMAND: "VERSION" } });
        const { supportedVersions } = JSON.parse(stdout) as { supportedVersions: string[] };
        assert.ok(supportedVersions.includes("1.0.0"), name);
      }
    });
  });

  it("runs the Pulumi CLI in the same version as the SDK", async function () {
    if (await installedPulumi())
      skipBecause(this, 'uses the Pulumi on the PATH; leave "path" out of KEELSON_SOURCES');

    const { program } = await resolvePulumi();
    assert.equal((await run(program, ["version"])).stdout.trim(), `v${versions.pulumi}`);
  });

  describeLong("demo image", () => {
    let directory: string;

    before(async () => {
      directory = await mkdtemp(join(tmpdir(), "keelson-demo-"));
    });
    after(async () => {
      await rm(directory, { recursive: true });
    });

    it("builds from its Go module with empty caches, and responds", async () => {
      const env = { ...process.env, KEELSON_BUILD_CACHE: undefined };
      const toolchain = settings({ cache: directory, sources: ["build"], env });
      const path = join(directory, "demo.tar");
      await writeBuiltArchive([extraImageRecipe("demo")], { path, arch: "amd64" }, toolchain);
      await unpack(path);
      const server = spawn(join(directory, "keelson-demo"), {
        env: { PORT: "0", CLUSTER: "here", NODE_NAME: "n1" },
      });
      try {
        const lines = createInterface(server.stderr)[Symbol.asyncIterator]();
        const { value: line } = (await lines.next()) as { value?: string };
        const port = /:(\d+)$/.exec(line ?? "")?.[1];
        const answer = (await (await fetch(`http://127.0.0.1:${port}/`)).json()) as Record<string, string>;
        assert.deepEqual(
          [answer["cluster"], answer["node"], answer["version"]],
          ["here", "n1", versions.demo],
        );
        assert.equal((await fetch(`http://127.0.0.1:${port}/healthz`)).status, 200);
        assert.equal((await fetch(`http://127.0.0.1:${port}/readyz`)).status, 200);
        server.kill("SIGTERM");
        assert.deepEqual(await once(server, "exit"), [0, null]);
      } finally {
        server.kill("SIGKILL");
      }
    });

    /** Extracts the binary from the image's last layer. */
    async function unpack(archive: string): Promise<void> {
      await run("tar", ["-xf", archive, "-C", directory]);
      const read = async <T>(path: string): Promise<T> =>
        JSON.parse(await readFile(join(directory, path), "utf8")) as T;
      const blob = (digest: string): string => `blobs/sha256/${digest.replace("sha256:", "")}`;
      const { manifests } = await read<{ manifests: { digest: string }[] }>("index.json");
      const { layers } = await read<{ layers: { digest: string }[] }>(blob(manifests[0]!.digest));
      const layer = zstdDecompressSync(await readFile(join(directory, blob(layers.at(-1)!.digest))));
      await writeFile(join(directory, "layer.tar"), layer);
      await run("tar", ["-xf", join(directory, "layer.tar"), "-C", directory, "keelson-demo"]);
    }
  });
});
