import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { succeed } from "../../support/harness/command.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { describeLong } from "../../support/harness/long.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

const configuration = join(import.meta.dirname, "../../e2e/programs/manifests/Pulumi.test.yaml");

const files = {
  "namespace.yaml": "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop, labels: {team: a}}",
  "claim.yaml": `apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data, annotations: {pulumi.com/skipAwait: "true"}}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`,
  "settings.yaml":
    "apiVersion: v1\nkind: ConfigMapList\nitems:\n- metadata: {name: settings}\n  data: {day: 2024-03-05, title: }",
};

describeLong("Manifests, with Pulumi and a real API server", () => {
  const pulumi = pulumiStack("manifests", "test");
  const tree = useFileTrees();
  let server: RealApiServer;

  beforeEach(async () => {
    server = await startRealApiServer({ isOneOfMany: true });
  });

  afterEach(async () => {
    await server.stop();
    await rm(configuration, { force: true });
  });

  for (const engine of ["set", "objects"]) {
    it(`applies a folder with the "${engine}" engine, and deletes nothing when a file becomes empty`, async () => {
      const env = { KEELSON_STATE: tree({}), TEST_KUBECONFIG: server.kubeconfigPath, TEST_ENGINE: engine };
      const up = (content: Readonly<Record<string, string>>) =>
        pulumi(["up", "--yes"], { env: { ...env, TEST_MANIFESTS: tree(content) } });
      succeed(await pulumi(["stack", "init"], { env }));
      succeed(await up(files));

      const { exitCode, output } = await up({ ...files, "settings.yaml": "" });

      assert.notEqual(exitCode, 0);
      assert.match(output, /settings\.yaml" contains no objects/);
      assert.doesNotMatch(output, /PersistentVolumeClaim|allowRemoval/);
      const path = "/api/v1/namespaces/shop";
      const settings = await server.client.find<{ data: object }>(`${path}/configmaps/settings`);
      assert.deepEqual(settings?.data, { day: "2024-03-05", title: "" });
      assert.partialDeepStrictEqual((await server.client.find<KubeObject>(path))?.metadata.labels, {
        team: "a",
        "pod-security.kubernetes.io/enforce": "restricted",
      });
    });
  }
});
