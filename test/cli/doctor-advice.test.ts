import assert from "node:assert/strict";
import { diagnoseStack } from "../../cli/doctor/diagnose.ts";
import type { OpenStack } from "../../cli/stack/open-stack.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { SshPool } from "../../internal/ssh/pool.ts";
import { startApiServer } from "../support/kube/api-server.ts";
import { MemoryCluster } from "../support/kube/memory-cluster.ts";

describe("the advice of keelson doctor", () => {
  const replace = /`npx keelson kubectl edge delete pod\/db-1 --ignore-not-found -n shop`$/;
  const retry = /`npx keelson kubectl edge annotate \w+\/db --overwrite \S+retried-at=\S+ -n shop`$/;
  const rows = [
    {
      title: "replaces a pod that runs but is unready",
      kind: "StatefulSet",
      existing: 2,
      pods: 1,
      next: replace,
    },
    {
      title: "replaces the pod that holds up a StatefulSet",
      kind: "StatefulSet",
      existing: 1,
      pods: 1,
      next: replace,
    },
    {
      title: "retries the refused pod of a StatefulSet",
      kind: "StatefulSet",
      existing: 1,
      pods: 0,
      next: retry,
    },
    {
      title: "retries the refused pod of a Deployment",
      kind: "Deployment",
      existing: 1,
      pods: 1,
      next: retry,
    },
    { title: "leaves the pod of a Job alone", kind: "Job", existing: 1, pods: 1, next: /previous version$/ },
  ];
  for (const { title, kind, existing, pods, next } of rows) {
    it(title, async () => {
      const workload = {
        apiVersion: kind === "Job" ? "batch/v1" : "apps/v1",
        kind,
        metadata: { name: "db", namespace: "shop", generation: 1 },
        spec: { replicas: 2, selector: { matchLabels: labels } },
        status: { observedGeneration: 1, replicas: existing },
      };
      const app = resource("keelson:index:Workload$kubernetes:apps/v1:Any", "edge/shop/db", workload);

      const problems = await diagnose([app], pods === 0 ? [workload] : [workload, unreadyPod]);

      assert.match(problems.find(({ where }) => where === "app shop")?.fix ?? "", next);
    });
  }

  it("names the workers that the program has dropped and no update has removed", async () => {
    const cluster = { name: "edge" };
    const state = [
      resource("keelson:index:ClusterHosts", "edge", { cluster, hosts: { w2: {} }, joining: ["late"] }),
      ...["w1", "w2", "late"].map((name) => resource("keelson:index:WorkerNode", name, { cluster, name })),
    ];

    const problems = await diagnose(state, []);

    assert.deepEqual(
      problems.filter(({ kind }) => kind === "pending").map(({ where, command }) => [where, command]),
      [["w1", "npx keelson up"]],
    );
  });

  for (const [what, generations, nodeName, expected] of [
    ["names a worker that still has its former generation", { w1: 3 }, "w1", ["w1"]],
    ["names a worker that still has its former node name", { w1: 2 }, "renamed", ["w1"]],
    ["accepts a worker whose replacement has finished", { w1: 2 }, "w1", []],
    ["accepts a worker of a state without generations", undefined, "w1", []],
  ] as const) {
    it(what, async () => {
      const cluster = { name: "edge" };
      const worker = { cluster, name: "w1", generation: 2, host: { nodeName: "w1" } };
      const state = [
        resource("keelson:index:ClusterHosts", "edge", { cluster, hosts: { w1: { nodeName } }, generations }),
        resource("keelson:index:WorkerNode", "w1", worker),
      ];

      const problems = await diagnose(state, []);

      assert.deepEqual(
        problems.filter(({ kind }) => kind === "pending").map(({ where }) => where),
        expected,
      );
    });
  }
});

const labels = { app: "db" };
const unreadyPod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "db-1", namespace: "shop", labels },
  status: { phase: "Running", containerStatuses: [{ name: "db", ready: false, state: { running: {} } }] },
};

function resource(type: string, name: string, inputs: object): object {
  return { urn: `urn:pulumi:prod::shop::${type}::${name}`, type: type.split("$").at(-1), inputs };
}

/** What doctor finds in a stack with these resources, whose cluster has these objects. */
async function diagnose(state: readonly object[], objects: readonly KubeObject[]) {
  const memory = new MemoryCluster({
    "/api/v1": { pods: { kind: "Pod", namespaced: true }, events: { kind: "Event", namespaced: true } },
    "/apis/batch/v1": { jobs: { kind: "Job", namespaced: true } },
  });
  for (const object of objects) {
    const { apiVersion, kind, metadata } = object;
    const group = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
    memory.objects.set(`${group}/namespaces/shop/${kind.toLowerCase()}s/${metadata.name}`, object);
  }
  const server = await startApiServer((request) =>
    request.path.startsWith("/api") ? memory.answer(request) : { body: {} },
  );
  const outputs = { kubeconfig: server.kubeconfig };
  const resources = [{ ...resource("keelson:index:ExistingCluster", "edge", {}), outputs }, ...state];
  const stack = { clusters: [], exported: JSON.stringify({ deployment: { resources } }) };
  const { signal } = new AbortController();
  const args = { directory: ".", cluster: "edge" };
  const context = { args, limit: { deadline: signal, responseMs: 30_000 }, pool: new SshPool(), signal };
  try {
    return (await diagnoseStack(stack as unknown as OpenStack, context)).flatMap(({ problems }) => problems);
  } finally {
    await server.stop();
  }
}
