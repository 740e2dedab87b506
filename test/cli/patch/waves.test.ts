import assert from "node:assert/strict";
import { openOperation } from "../../../bootstrap/index.ts";
import { maintainClusters } from "../../../cli/patch/clusters.ts";
import { apply } from "../../../delivery/index.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { brokenImage, ServedCluster } from "../../support/kube/served-cluster.ts";
import { SimulatedNode } from "../../support/simulated-hosts/host.ts";
import type { MaintenanceRun } from "../../../cli/patch/cluster.ts";
import { wavesFor } from "../../../cli/patch/waves.ts";
import type { StackCluster } from "../../../cli/stack/clusters.ts";
import { recordWaves } from "../../../fleet/waves/recorded-waves.ts";
import { canaryWave, rest } from "../../../fleet/waves/waves.ts";
import { rolloutType } from "../../../stacks/state/recorded-rollout.ts";

const plan = {
  waves: recordWaves([canaryWave(1), rest()], []),
  rules: { maxFailures: 0, deadlineSeconds: 600 },
  checks: { probes: {}, apps: [], ignore: [{ cluster: "broken" }] },
};

/** The clusters of each wave. `named` are the command's arguments. "blue" is hosted on "mgmt". */
function order(
  names: readonly string[],
  named: readonly string[] = [],
  resources: object[] = [{ type: rolloutType, outputs: { plan } }],
): unknown {
  const stack = { exported: JSON.stringify({ deployment: { resources } }) };
  const run = { stack, args: { command: "patch", clusters: named, host: [] } } as unknown as MaintenanceRun;
  const clusters = names.map((name) => ({
    cluster: { name, ...(name === "blue" && { hosted: { on: "mgmt" } }) },
  }));
  return wavesFor(run, clusters as StackCluster[])?.waves.map((wave) => wave.clusters);
}

describe("The waves of keelson patch", () => {
  it("start with a cluster that has a gate and does not depend on another", () => {
    assert.deepEqual(order(["blue", "broken", "mgmt"]), [["mgmt"], ["blue", "broken"]]);
  });

  it("apply to a stack's only cluster, unless it is named", () => {
    assert.deepEqual(order(["edge"]), [["edge"]]);
    assert.equal(order(["edge"], ["edge"]), undefined);
  });

  it("do not exist without a ClusterRollout", () => {
    assert.equal(order(["a", "b"], [], []), undefined);
  });

  it("are not skipped if no update has recorded them", () => {
    assert.throws(() => order(["a", "b"], [], [{ type: rolloutType }]), /did not finish/);
  });
});

// Cluster "a" has nothing left to do. The worker of "b" cannot be read, so that cluster is due.
describe("keelson reboot in waves [needs the loopback addresses of Linux]", () => {
  let apis: Record<"a" | "b", ServedCluster>;
  let worker: SimulatedNode;
  let pool: SshPool;
  /** Interrupts the command when it asks for the Lease of "b", which is its first change there. */
  let started: AbortController;

  beforeEach(async () => {
    apis = { a: await ServedCluster.start(), b: await ServedCluster.start() };
    [worker, pool, started] = [await SimulatedNode.start("w1"), new SshPool(), new AbortController()];
    apis.b.onRequest = ({ path }) => {
      if (path.includes("/leases")) started.abort();
    };
  });

  afterEach(() => Promise.all([pool.close(), worker.stop(), apis.a.stop(), apis.b.stop()]));

  function reboot(approve: boolean): Promise<void> {
    const { address, ssh } = worker.args;
    const connection = { address, ...ssh, user: "root", hostKey: worker.hostKey };
    const host = { role: "worker", nodeName: "w1", nodeAddress: address, connection };
    const waves = recordWaves([canaryWave(1), rest({ approval: true })], []);
    const resources = [
      { type: rolloutType, outputs: { plan: { ...plan, waves } } },
      { type: "keelson:index:WorkerNode", urn: "w1", inputs: { cluster: { name: "b" }, name: "w1", host } },
    ];
    // A hosted control plane is reached without SSH.
    const clusters = Object.entries(apis).map(([name, { kubeconfig }]) => ({
      cluster: { name, hosted: { on: "mgmt" }, endpoint: { port: 6443 } },
      identity: { clusterId: name },
      kubeconfig,
      hosts: [],
      workers: [],
    })) as unknown as StackCluster[];
    const run = {
      operation: openOperation({ pool, preview: false, signal: started.signal }),
      stack: { exported: JSON.stringify({ deployment: { resources } }) },
      args: { command: "reboot", clusters: [], host: [], pool: [], approve },
      selected: new Map(clusters.map((known) => [known, known.cluster.name === "b" ? ["w1"] : []])),
    };
    return maintainClusters(run as unknown as MaintenanceRun, clusters, () => undefined);
  }

  it("starts a wave that needs approval only with --approve", async () => {
    await assert.rejects(reboot(false), /Cannot reboot b yet: wave "rest" needs approval/);
    assert.equal(started.signal.aborted, false);

    await assert.rejects(reboot(true), { code: "KEELSON_ABORTED" });
    assert.equal(started.signal.aborted, true);
  });

  it("checks the gate of a finished cluster before it continues", async () => {
    const spec = { template: { spec: { containers: [{ name: "web", image: brokenImage }] } } };
    const web = {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name: "web", namespace: "default" },
      spec,
    };
    await apply({ name: "a", client: apis.a.client }, [web], {
      inventory: { name: "keelson-shop", namespace: "default" },
    });
    const conditions = [{ type: "Progressing", status: "False", reason: "ProgressDeadlineExceeded" }];
    Object.assign(apis.a.objects.get("/apis/apps/v1/namespaces/default/deployments/web") ?? {}, {
      status: { conditions },
    });

    await assert.rejects(reboot(true), /cluster "a": it is unhealthy .*app "shop".*\nLeft as they were: b/);

    assert.equal(started.signal.aborted, false);
  });
});
