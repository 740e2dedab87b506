import assert from "node:assert/strict";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { idsWith, parseResults } from "../../support/hardening/cis.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { describeLong } from "../../support/harness/long.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

const project = join(import.meta.dirname, "../../e2e/programs/manifests");

describeLong("The CIS controls of an ExistingCluster, with Pulumi and a real API server", () => {
  const pulumi = pulumiStack("manifests", "cis");
  const tree = useFileTrees();
  let server: RealApiServer;

  beforeEach(async () => {
    server = await startRealApiServer({ isOneOfMany: true });
  });

  afterEach(async () => {
    await server.stop();
    await rm(join(project, "Pulumi.cis.yaml"), { force: true });
  });

  for (const engine of ["set", "objects"]) {
    it(`finds the kubeconfig that the "${engine}" engine uses, and writes the report`, async () => {
      const env = {
        KEELSON_STATE: tree({}),
        TEST_KUBECONFIG: server.kubeconfigPath,
        TEST_ENGINE: engine,
        TEST_MANIFESTS: tree({ "role.yaml": wildcardRole }),
      };
      const keelson = (...words: readonly string[]): ReturnType<typeof runCommand> =>
        runCommand(process.execPath, ["cli/main.ts", ...words, "--cis", "-C", project, "-s", "cis"], { env });
      succeed(await pulumi(["stack", "init"], { env }));
      const file = join(tree({}), "report.html");
      const empty = [await keelson("doctor"), await keelson("report", "-o", file)];
      succeed(await pulumi(["up", "--yes"], { env }));

      const results = parseResults(succeed(await keelson("doctor", "--json")).stdout);
      assert.match((await keelson("report", "-o", `${file}/in`)).output, /its folder does not exist/);
      succeed(await keelson("report", "-o", file));

      for (const { exitCode, output } of empty) {
        assert.equal(exitCode, 1);
        assert.match(output, /the stack has no clusters/);
      }
      assert.ok(idsWith("skipped", results).includes("1.2.15"));
      assert.ok(idsWith("manual", results).includes("5.1.3"));
      const page = await readFile(file, "utf8");
      assert.ok(page.includes("roles with wildcards: shop/&lt;b&gt;all"));
      assert.ok(!page.includes(server.access.token));
    }).timeout(480_000);
  }
});

const wildcardRole = `apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: { name: <b>all }
rules: [{ apiGroups: [""], resources: [configmaps], verbs: ["*"] }]`;
