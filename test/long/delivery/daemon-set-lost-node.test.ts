import assert from "node:assert/strict";
import { itemsAt, text } from "../../../internal/kube/model/fields.ts";
import { Node, Pod } from "../../../internal/kube/model/kinds.ts";
import { DeliveredApp } from "../../support/delivery/delivered-app.ts";
import { deployment } from "../../support/delivery/objects.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ControlledCluster, type PodState } from "../../support/kube/controlled-cluster.ts";

const nodes = ["w1", "w2", "w3", "w4"];
const imageOf = (pod: Pod): string => text(itemsAt(pod, "spec.containers")[0], "image");
const nodeOf = (pod: Pod): string => text(pod, "spec.nodeName");

describeLong("A DaemonSet beside a lost node, with the real controller", () => {
  const lost = new Set<string>();
  let cluster: ControlledCluster;
  let app: DeliveredApp;
  let count = 0;

  before(async () => {
    cluster = await ControlledCluster.start(["daemonset"]);
    for (const name of nodes)
      await cluster.api.create(Node, { apiVersion: "v1", kind: "Node", metadata: { name } });
    cluster.statusOf = kubelet;
  });

  after(() => cluster.stop());

  beforeEach(async () => {
    app = await DeliveredApp.make(cluster.server, `agent-${++count}`);
    for (const name of nodes) await setLost(name, false);
  });

  /** Does what the node controller would. */
  async function setLost(name: string, isLost: boolean): Promise<void> {
    const taints = ["NoSchedule", "NoExecute"].map((effect) => ({
      key: "node.kubernetes.io/unreachable",
      effect,
    }));
    const conditions = [{ type: "Ready", status: isLost ? "Unknown" : "True" }];
    if (isLost) lost.add(name);
    else lost.delete(name);
    await cluster.api.patch(Node, { name }, { status: { conditions } }, { subresource: "status" });
    await cluster.api.patch(Node, { name }, { spec: { taints: isLost ? taints : [] } });
  }

  /** Also schedules the pods. The image "fatal" cuts its node off. */
  async function kubelet(pod: Pod): Promise<PodState> {
    const { name, namespace, deletionTimestamp } = pod.metadata;
    const { client } = cluster.server;
    const path = `/api/v1/namespaces/${app.namespace}/pods/${name}`;
    if (namespace !== app.namespace || lost.has(nodeOf(pod))) return { phase: "Running" };
    if (nodeOf(pod) === "") {
      const target = { name: nodes.find((node) => JSON.stringify(pod.spec).includes(`"${node}"`)) };
      await client.request({ method: "POST", path: `${path}/binding`, body: { metadata: { name }, target } });
      const status = { startTime: new Date().toISOString() };
      await cluster.api.patch(Pod, pod.metadata, { status }, { subresource: "status" });
      return { phase: "Pending" };
    }
    if (deletionTimestamp)
      await client.request({ method: "DELETE", path, query: { gracePeriodSeconds: "0" } });
    if (imageOf(pod) === "fatal") await setLost(nodeOf(pod), true);
    return { phase: "Running", isReady: imageOf(pod) !== "fatal" };
  }

  const reachablePods = async () =>
    (await cluster.api.list(Pod, { namespace: app.namespace })).filter((pod) => !lost.has(nodeOf(pod)));

  for (const tolerations of [[], [{ operator: "Exists" }]]) {
    const release = (image: string, timeoutSeconds = 60) => {
      const spec = { containers: [{ name: "agent", image }], tolerations };
      const template = { metadata: { labels: { app: "agent" } }, spec };
      const agent = {
        ...deployment("agent", { spec: { template, replicas: undefined } }),
        kind: "DaemonSet",
      };
      return app.apply([agent], { wait: true, timeoutSeconds });
    };
    const tolerating = `tolerating ${tolerations.length === 0 ? "no" : "every"} taint`;

    it(`updates the other nodes, ${tolerating}`, async () => {
      await release("old");
      await setLost("w1", true);

      await release("new");

      assert.deepEqual((await reachablePods()).map(imageOf), ["new", "new", "new"]);
    });

    it(`stops a version that cuts its node off, and reverts it without a restart, ${tolerating}`, async () => {
      await release("old");

      await assert.rejects(release("fatal", 10), { code: "KEELSON_TIMEOUT" });
      const spared = await reachablePods();
      assert.deepEqual(spared.map(imageOf), ["old", "old", "old"]);
      await release("old");

      assert.deepEqual(await reachablePods(), spared);
    });
  }
});
