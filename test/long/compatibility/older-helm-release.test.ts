import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type KubeObject, openReleaseStore } from "../../../delivery/index.ts";
import { accessRecord } from "../../../fleet/store/stack-records.ts";
import recorded from "../../promises/0.3.0/helm.json" with { type: "json" };
import { helmProject, recordedKubeconfig, recordedStore, storeKey } from "../../promises/helm-project.ts";
import { AwsEndpoints } from "../../support/s3/aws-endpoints.ts";
import { useHelm } from "../../support/charts/charts.ts";
import type { EngineProject } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";

const secrets = "/api/v1/namespaces/default/secrets";

describeLong("The recorded Helm release of 0.3.0, with the real engine", () => {
  let cluster: ServedCluster;
  let aws: AwsEndpoints;
  let project: EngineProject;
  let hooks: Set<string>;

  useHelm();

  beforeEach(async () => {
    [cluster, aws, hooks] = [await ServedCluster.start(), await AwsEndpoints.start(), new Set()];
    // A request would change the recorded field managers.
    for (const each of structuredClone(recorded.secrets)) {
      const object = {
        apiVersion: "v1",
        kind: "Secret",
        ...each,
        metadata: { ...each.metadata, resourceVersion: "0" },
      };
      (cluster.objects as Map<string, unknown>).set(`${secrets}/${each.metadata.name}`, object);
    }
    cluster.onChange = () => {
      for (const { metadata } of objectsOf("ConfigMap")) hooks.add(metadata.name);
    };
    project = await helmProject("0.3.0", cluster.kubeconfig);
  });

  afterEach(async () => {
    aws.stop();
    await cluster.stop();
    await project.remove();
  });

  const objectsOf = (kind: string): readonly KubeObject[] =>
    [...cluster.objects.values()].filter((each) => each.kind === kind);
  const password = (): unknown => cluster.objects.get(`${secrets}/db`)?.["data"];

  async function importState(store: string): Promise<void> {
    const live = new Map<unknown, string>([
      [recordedStore, store],
      [JSON.stringify(recordedKubeconfig), JSON.stringify(cluster.kubeconfig)],
    ]);
    const state = JSON.stringify(recorded.state, (_, value: unknown) => live.get(value) ?? value);
    await writeFile(join(project.folder, "state.json"), state);
    await project.must("prod", ["stack", "import", "--file", "state.json"]);
  }

  it("migrates without its release store, keeps its password, and runs its delete hooks at the end", async () => {
    await importState(`file://${project.folder}/lost`);

    await project.must("prod", ["up", "--yes"]);
    assert.deepEqual([password(), [...hooks]], [recorded.secrets[0]!.data, []]);

    await cluster.client.request({ method: "DELETE", path: `${secrets}/db` });
    await project.must("prod", ["up", "--yes"]);
    assert.deepEqual(password(), recorded.secrets[0]!.data);

    await project.must("prod", ["destroy", "--yes"]);
    assert.deepEqual([[...hooks], objectsOf("Secret")], [["pre-delete", "post-delete"], []]);
  });

  it("is destroyed before it has migrated, by a provider that reads the bucket with a container's role", async () => {
    const reference = `s3://releases?endpoint=${aws.url}`;
    for (const [name, text] of Object.entries(recorded.store))
      aws.objects.set(`/releases/${name}`, Buffer.from(text, "base64"));
    const keys = { AWS_ACCESS_KEY_ID: "keys", AWS_SECRET_ACCESS_KEY: "secret" };
    const store = await openReleaseStore({ reference, key: storeKey, env: keys });
    const access = accessRecord("edge", "platform/prod");
    await store.writeRecord(access, {
      ...((await store.readRecord(access)) as object),
      kubeconfig: cluster.kubeconfig,
    });
    await importState(reference);
    const role = {
      AWS_CONTAINER_CREDENTIALS_FULL_URI: aws.url,
      AWS_CONTAINER_AUTHORIZATION_TOKEN: "container-token",
    };

    await project.must("prod", ["destroy", "--yes"], {
      env: { ...aws.env, ...role, KEELSON_STORE_KEY: storeKey },
    });

    assert.deepEqual([[...hooks], objectsOf("Secret")], [["pre-delete", "post-delete"], []]);
    assert.equal(aws.signers.at(-1), "container us-east-1 session");
  });
});
