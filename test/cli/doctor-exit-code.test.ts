import assert from "node:assert/strict";
import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { type CommandResult, runCommand } from "../support/harness/command.ts";
import { useFileTrees } from "../support/harness/file-tree.ts";
import { ServedCluster } from "../support/kube/served-cluster.ts";

describe("The exit code of keelson doctor", () => {
  const tree = useFileTrees();
  const server = { urn: "urn:pulumi:dev::shop::hcloud:a:Server::cp1", type: "hcloud:a:Server" };

  async function doctor(
    resource: object,
    programs: Readonly<Record<string, string>> = {},
  ): Promise<CommandResult> {
    const bin = { pulumi: '[ "$1" = version ] && echo v3.259.0 || /bin/cat "$HOME/stack.json"', ...programs };
    const home = tree({
      ".pulumi/credentials.json": '{"current":"file://~"}',
      "Pulumi.yaml": "name: shop\n",
      "stack.json": JSON.stringify({ version: 3, deployment: { resources: [resource] } }),
      // The result must not depend on this computer's free disk space.
      "disk.cjs": 'require("node:fs/promises").statfs = async () => ({ bavail: 2 ** 30, bsize: 4096 });',
      ...Object.fromEntries(Object.entries(bin).map(([name, line]) => [name, `#!/bin/sh\n${line}\n`])),
    });
    for (const name of Object.keys(bin)) await chmod(join(home, name), 0o755);
    const node = [`HOME=${home}`, `PATH=${home}`, process.execPath, "--require", join(home, "disk.cjs")];
    return runCommand("env", ["-i", ...node, "cli/main.ts", "doctor", "--timeout", "8", "-C", home]);
  }

  it("is 4 if the time for a cluster's checks runs out", async () => {
    const cluster = await ServedCluster.start();
    const ended = Promise.withResolvers<undefined>();
    let requests = 0;
    cluster.onRequest = () => (requests++ === 0 ? undefined : ended.promise);
    const type = "keelson:index:ExistingCluster";
    try {
      const { exitCode, output } = await doctor({
        urn: `urn:pulumi:dev::shop::${type}::edge`,
        type,
        outputs: { kubeconfig: cluster.kubeconfig },
      });

      assert.match(output, /Not checked: .*the time ran out/);
      assert.equal(exitCode, 4, output);
    } finally {
      ended.resolve(undefined);
      await cluster.stop();
    }
  });

  for (const [expected, what, programs] of [
    [4, "did not finish", { hcloud: "exec /bin/sleep 60" }],
    [0, "is not installed", {}],
  ] as const)
    it(`is ${expected} if a cloud's CLI ${what}`, async () => {
      const { exitCode, output } = await doctor(server, programs);

      assert.match(output, new RegExp(`Not checked: .*${what}`));
      assert.equal(exitCode, expected, output);
    });
});
