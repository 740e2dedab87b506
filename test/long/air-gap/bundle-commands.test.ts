import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFile, mkdir, readFile, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { BundleSummary } from "../../../cli/bundle/summary.ts";
import { defaultKubernetes } from "../../../internal/toolchain/index.ts";
import { ConnectedProject, enterCommands, unpackCommands } from "../../support/air-gap/project.ts";
import { type CommandResult, runCommand, succeed } from "../../support/harness/command.ts";
import { skipBecause } from "../../support/harness/skip.ts";

/** The host exists only in the network namespace of a command, where it drops each connection. */
const address = "10.99.0.11";

describe("An air-gap bundle on a computer with nothing installed and no network", () => {
  let project: ConnectedProject;
  let created: CommandResult;
  let home: string;

  before(async function () {
    if (process.platform !== "linux" || process.getuid?.() !== 0)
      skipBecause(this, "network namespaces need Linux and root");
    const sshKey = execFileSync("openssl", ["ecparam", "-name", "prime256v1", "-genkey", "-noout"], {
      encoding: "utf8",
    });
    project = await ConnectedProject.create(sshKey);
    const [image = ""] = (await project.publish("1")).split("@");
    created = await project.bundle({ controlPlane: { hosts: { cp1: { address } } }, image });
    home = join(dirname(project.path), "home");
    await mkdir(home);
    await symlink(join(project.path, "edge.tar"), join(home, "edge.tar"));
    await copyFile(join(project.path, "public.pem"), join(home, "public.pem"));
    succeed(await offline("pulumi login file://$HOME && pulumi stack init prod", unpackCommands("edge")));
  });

  after(() => (project as ConnectedProject | undefined)?.remove());

  /** The last line of the output lists the connections that were made to the host. */
  function offline(commands: string, enter = enterCommands("edge")): Promise<CommandResult> {
    const isolated = [
      "--net",
      process.execPath,
      join(import.meta.dirname, "../../support/harness/without-network.ts"),
      address,
    ];
    const shell = [
      "env",
      "-i",
      `HOME=${home}`,
      "USER=root",
      "PATH=/usr/bin:/bin",
      "sh",
      "-ec",
      `${enter}\n${commands}`,
    ];
    return runCommand("unshare", [...isolated, ...shell]);
  }

  it("has what the program needs, but not the signing key", async () => {
    const { stdout } = succeed(
      await offline("keelson bundle verify edge.tar --key public.pem --json; [ ! -e key.pem ]"),
    );

    const summary = JSON.parse(stdout.split("\n")[0]!) as BundleSummary;
    assert.ok(created.stdout.includes(summary.digest));
    assert.match(created.output, /warning: cluster "edge" does not set kubernetes/);
    assert.deepEqual(summary.kubernetes, [{ version: defaultKubernetes, arch: "amd64", origin: "build" }]);
    assert.deepEqual(summary.appImages, ["registry.example.org/shop/web:1"]);
    assert.deepEqual(Object.keys(summary.tools), [
      "node",
      "pulumi",
      "helm",
      "kubectl",
      "pulumi-resource-kubernetes",
    ]);
    assert.ok(summary.packages[0]!.count > 9);
    assert.match(created.output, /not in the bundle \(see --include\): .*key\.pem/);
    assert.match(await readFile(join(home, "edge/project/charts.lock.json"), "utf8"), /db@1\.0\.0/);
  });

  it("is not written over another file, nor with a missing --include", async () => {
    const over = await project.run("keelson bundle create key.pem --sign key.pem --stack prod");
    const missing = await project.run("keelson bundle create b.tar --sign key.pem --stack prod --include no");

    assert.match(over.output, /it exists, and is not a bundle/);
    assert.match(await readFile(join(project.path, "key.pem"), "utf8"), /^-----BEGIN PRIVATE KEY/);
    assert.match(missing.output, /Cannot include ".*no": it does not exist/);
  });

  const up = "pulumi up --yes --non-interactive --stack prod";
  const flip = "printf '\\377\\0\\377' | dd of=edge.tar bs=1 seek=300000000 conv=notrunc";
  const otherKey = "openssl ecparam -name prime256v1 -genkey | openssl pkey -pubout >public.pem";
  const refusals = [
    ["a changed byte", "edge.tar", `cp -L kept edge.tar && ${flip}`, /does not match its digest/],
    ["another key", "public.pem", otherKey, /signature of its index.json does not match/],
    [
      "a missing image",
      "settings.json",
      "sed s/web:1/web:9/ kept >settings.json",
      /does not have the image "\S+web:9"/,
    ],
    [
      "a missing Kubernetes version",
      "settings.json",
      `sed 's/^{/{"kubernetes":"1.36.3",/' kept >settings.json`,
      /does not have Kubernetes 1.36.3/,
    ],
  ] as const;
  for (const [what, file, change, message] of refusals) {
    it(`is refused for ${what}, before any host is contacted`, async () => {
      const { exitCode, output } = await offline(
        `mv ${file} kept; trap 'mv kept ${file}' EXIT\n${change}\n${up}`,
      );

      assert.notEqual(exitCode, 0);
      assert.match(output, message);
      assert.match(output, /^ +error: Cannot /m);
      assert.doesNotMatch(output, /PromiseRejectionHandledWarning/);
      assert.match(output, /dialled: \[\]\n$/);
    });
  }

  it("is enough to run the program, with its chart, up to the first connection to a host", async () => {
    const { output } = await offline("pulumi preview --non-interactive --stack prod");

    assert.match(output, /KEELSON_HOST_UNREACHABLE/);
    assert.ok(output.includes(`dialled: [${address}:22`), output);
    assert.doesNotMatch(output, /Cannot (download|use bundle|render)|no resource plugin/);
  });
});
