import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { decide, type Decision } from "../../../fleet/autoscale/decide.ts";
import { readMemory, writeMemory } from "../../../fleet/autoscale/memory.ts";
import { type DeclaredPool, readCluster } from "../../../fleet/autoscale/read-cluster.ts";
import { machineNumber } from "../../../stacks/state/pool-counts.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { makeKey, startSshServer } from "../../support/ssh/ssh-server.ts";

const { signal } = new AbortController();
const pods = "/api/v1/namespaces/default/pods";
const owned = {
  ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "1", controller: true }],
};
const containers = (cpu: string) => [{ name: "main", image: "web", resources: { requests: { cpu } } }];
const unschedulable = { conditions: [{ type: "PodScheduled", status: "False", reason: "Unschedulable" }] };

describeLong("the autoscaler's view of a real API server", () => {
  let server: RealApiServer;
  let stopSsh: (() => Promise<void>) | undefined;

  const create = (path: string, body: object): Promise<unknown> =>
    server.client.request({ method: "POST", path, body });
  const remove = (path: string): Promise<unknown> =>
    server.client.request({ method: "DELETE", path, query: { gracePeriodSeconds: "0" } });
  const patch = (path: string, body: object): Promise<unknown> =>
    server.client.request({ method: "PATCH", path, body, contentType: "application/merge-patch+json" });
  const pending = async (name: string, spec: object): Promise<void> => {
    await create(pods, { metadata: { name, ...owned }, spec });
    await patch(`${pods}/${name}/status`, { status: unschedulable });
  };

  async function run(count: number): Promise<Decision> {
    const numberOf = (node: string): number | undefined => machineNumber("general", node);
    const settings = { labels: {}, taints: [], zones: [], deleteEmptyDir: true };
    const pool: DeclaredPool = {
      name: "general",
      size: "cx23",
      min: 0,
      max: 9,
      count,
      numberOf,
      ...settings,
    };
    const memory = await readMemory(server.client, signal);
    const { snapshot, samples } = await readCluster(server.client, [pool], memory.samples, signal);
    const decision = decide(snapshot, { now: 0, scaleDownAfter: 0, unneededSince: memory.unneededSince });
    await writeMemory(server.client, { samples, unneededSince: decision.unneededSince }, signal);
    return decision;
  }
  const reason = async (): Promise<string> => (await run(2)).pools[0]?.reason ?? "";

  before(async () => {
    server = await startRealApiServer();
    await create("/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "default" } });
    for (const name of ["general-1", "general-2"]) {
      const labels = { "kubernetes.io/hostname": name, "node.kubernetes.io/instance-type": "cx23" };
      const status = {
        allocatable: { cpu: "2", pods: "110" },
        conditions: [{ type: "Ready", status: "True" }],
      };
      await create("/api/v1/nodes", { metadata: { name, labels }, status });
      await patch(`/api/v1/nodes/${name}`, { spec: { taints: [] } });
    }
    await create(pods, {
      metadata: { name: "web", labels: { app: "web" }, ...owned },
      spec: { nodeName: "general-2", containers: containers("1") },
    });
  });

  after(() => Promise.all([server.stop(), stopSsh?.()]));

  it("would remove a node whose pod fits elsewhere", async () => {
    assert.equal(await reason(), "1 node is not needed");
  });

  const affinity = {
    required: {
      nodeSelectorTerms: [
        { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["general-2"] }] },
      ],
    },
  };
  const volume = {
    capacity: { storage: "1Gi" },
    accessModes: ["ReadWriteOnce"],
    local: { path: "/srv" },
    claimRef: { namespace: "default", name: "data" },
    nodeAffinity: affinity,
  };
  const onNode = { nodeName: "general-2", containers: containers("1m") };
  for (const [what, path, metadata, spec, expected] of [
    [
      "a budget",
      "/apis/policy/v1/namespaces/default/poddisruptionbudgets",
      {},
      { minAvailable: 1, selector: { matchLabels: { app: "web" } } },
      /PodDisruptionBudget "x" allows no eviction/,
    ],
    [
      "a local volume",
      "/api/v1/persistentvolumes",
      {},
      volume,
      /PersistentVolume "x" of claim default\/data/,
    ],
    ["a pod without a controller", pods, {}, onNode, /default\/x has no controller/],
    [
      "an annotated pod",
      pods,
      { ...owned, annotations: { "cluster-autoscaler.kubernetes.io/safe-to-evict": "false" } },
      onNode,
      /safe-to-evict/,
    ],
  ] as const) {
    it(`keeps the node for ${what}`, async () => {
      await create(path, { metadata: { name: "x", ...metadata }, spec });

      assert.match(await reason(), expected);

      await patch(`${path}/x`, { metadata: { finalizers: null } });
      await remove(`${path}/x`);
    });
  }

  it("sizes a pool at zero by the last node that it saw, less its DaemonSets", async () => {
    for (const path of [`${pods}/web`, "/api/v1/nodes/general-1", "/api/v1/nodes/general-2"])
      await remove(path);
    const template = { metadata: { labels: { app: "logs" } }, spec: { containers: containers("100m") } };
    await create("/apis/apps/v1/namespaces/default/daemonsets", {
      metadata: { name: "logs" },
      spec: { selector: { matchLabels: { app: "logs" } }, template },
    });
    for (const [name, cpu] of [
      ["a", "1"],
      ["b", "1"],
      ["large", "2"],
    ] as const)
      await pending(name, { containers: containers(cpu) });
    await pending("no-claim", {
      containers: containers("1m"),
      volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
    });
    await create(pods, {
      metadata: { name: "not-seen-by-the-scheduler" },
      spec: { containers: containers("1") },
    });

    const { pools, placements } = await run(0);

    assert.equal(pools[0]?.to, 2);
    assert.deepEqual(
      placements.map((each) => `${each.pod}: ${"reason" in each ? each.reason : each.outcome}`),
      [
        'default/large: a new node of pool "general" has too little cpu',
        "default/a: newNode",
        "default/b: newNode",
        'default/no-claim: it waits for PersistentVolumeClaim "data"',
      ],
    );
  });

  it("is the basis on which the command updates a stack, except in a dry run", async () => {
    const stack = await CloudStack.open("test/e2e/programs/pool-count", {});
    const file = join(dirname(server.kubeconfigPath), "state.json");
    await stack.up();
    // The control plane's host only forwards to the API server.
    const { publicKey, privateKey } = makeKey();
    const ssh = await startSshServer({ authorized: [publicKey] });
    stopSsh = ssh.stop;
    const connection = { address: "127.0.0.1", port: ssh.port, user: "root", privateKey };
    const endpoint = { mode: "address", host: "127.0.0.1", port: Number(new URL(server.access.url).port) };
    const state = JSON.parse(succeed(await stack.pulumi("stack", "export")).stdout) as {
      deployment: { resources: object[] };
    };
    const type = "keelson:index:ControlPlane";
    const inputs = {
      cluster: { name: "edge", endpoint },
      identity: {},
      hosts: { cp1: { nodeAddress: "127.0.0.1", connection } },
    };
    const outputs = { kubeconfig: server.kubeconfig };
    state.deployment.resources.push({
      urn: `urn:pulumi:test::pool-count::${type}::edge`,
      type,
      custom: false,
      inputs,
      outputs,
    });
    await writeFile(file, JSON.stringify(state));
    succeed(await stack.pulumi("stack", "import", "--file", file));

    const dry = succeed(await stack.keelson("autoscale", "--preview", "--json"));
    const real = succeed(await stack.keelson("autoscale"));

    assert.match(dry.stdout, /^{"type":"pool","cluster":"edge","pool":"general","from":1,"to":2,/);
    assert.match(real.stdout, /^Pool edge\/general grows from 1 to 2: 2 Pending pods need a new node/);
    assert.equal(await stack.output("count"), 2);
    await stack.forget();
  });
});
