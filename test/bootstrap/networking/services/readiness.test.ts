import assert from "node:assert/strict";
import {
  unreadyWorkloads,
  diagnoseWorkloads,
  lostOrDeferred,
} from "../../../../bootstrap/networking/services/readiness.ts";
import { kubeClient } from "../../../../internal/kube/client.ts";
import { startApiServer } from "../../../support/kube/api-server.ts";

const gate = {
  apiVersion: "apps/v1",
  kind: "DaemonSet",
  metadata: { namespace: "kube-system", name: "canal" },
};

/** What the API server's Nodes say of being Ready, and on how many the DaemonSet's pods are ready and up to date. */
interface Seen {
  readonly nodes: readonly ("True" | "False" | "Unknown")[];
  readonly ready: number;
  readonly updated?: number;
  /** The node that was unhealthy before the run. */
  readonly deferred?: string;
}

async function isClosed({ nodes, ready, updated = nodes.length, deferred }: Seen): Promise<boolean> {
  const status = {
    observedGeneration: 1,
    desiredNumberScheduled: nodes.length,
    numberReady: ready,
    updatedNumberScheduled: updated,
  };
  const items = nodes.map((said, index) => ({
    metadata: { name: `w${index}` },
    status: { conditions: [{ type: "Ready", status: said }] },
  }));
  const server = await startApiServer(({ path }) => ({
    body: path === "/api/v1/nodes" ? { items } : { metadata: { generation: 1 }, status },
  }));
  const client = await kubeClient({ kubeconfig: server.kubeconfig });
  try {
    const isLeftOut = lostOrDeferred({ isDeferred: (name) => name === deferred });
    return (await unreadyWorkloads(client, [gate], new AbortController().signal, isLeftOut)).length > 0;
  } finally {
    client.close();
    await server.stop();
  }
}

describe("the readiness of the system services", () => {
  const rows: readonly (readonly [what: string, closed: boolean, seen: Seen])[] = [
    ["opens when a pod is ready on every node", false, { nodes: ["True", "True"], ready: 2 }],
    [
      "waits for a node whose kubelet lives without a pod network",
      true,
      { nodes: ["True", "False"], ready: 1 },
    ],
    [
      "does not wait for one that was down before the run",
      false,
      { nodes: ["True", "False"], ready: 1, deferred: "w1" },
    ],
    ["waits for that node once it is Ready", true, { nodes: ["True", "True"], ready: 1, deferred: "w1" }],
    ["does not wait for a node that is unreachable", false, { nodes: ["True", "Unknown"], ready: 1 }],
    ["waits for the others beside such a node", true, { nodes: ["True", "False", "Unknown"], ready: 1 }],
    ["waits for pods that are out of date", true, { nodes: ["True", "True"], ready: 2, updated: 1 }],
    ["does not open on no node at all", true, { nodes: ["Unknown"], ready: 0 }],
  ];
  for (const [what, closed, seen] of rows) {
    it(what, async () => {
      assert.equal(await isClosed(seen), closed);
    });
  }

  it("waits for a Deployment's new revision while only the old one is available", async () => {
    const status = { observedGeneration: 1, replicas: 3, updatedReplicas: 2, availableReplicas: 1 };
    const server = await startApiServer(() => ({ body: { items: [], metadata: { generation: 1 }, status } }));
    const client = await kubeClient({ kubeconfig: server.kubeconfig });
    const closed = (): Promise<readonly string[]> =>
      unreadyWorkloads(client, [{ ...gate, kind: "Deployment" }], new AbortController().signal);

    const before = await closed();
    status.availableReplicas = 2;
    const after = await closed();
    client.close();
    await server.stop();

    assert.deepEqual([before.length, after.length], [1, 0]);
  });

  it("has no diagnosis when the workloads have become ready", async () => {
    const status = {
      observedGeneration: 1,
      desiredNumberScheduled: 1,
      numberReady: 1,
      updatedNumberScheduled: 1,
    };
    const server = await startApiServer(({ path }) => ({
      body: path.endsWith("/canal") ? { metadata: { generation: 1 }, status } : { metadata: {}, items: [] },
    }));
    const client = await kubeClient({ kubeconfig: server.kubeconfig });

    const diagnosis = await diagnoseWorkloads(client, [gate], new AbortController().signal);
    client.close();
    await server.stop();

    assert.equal(diagnosis, "");
  });

  it("names the pod, its node and the probe that it has not passed, and why another has not started", async () => {
    const readinessProbe = { httpGet: { path: "/healthz", port: 10_256 } };
    const pods = [
      { metadata: { name: "ready", uid: "0" }, status: { conditions: [{ type: "Ready", status: "True" }] } },
      {
        metadata: { name: "coredns-7", uid: "1" },
        spec: { nodeName: "w2" },
        status: {
          containerStatuses: [
            { name: "coredns", ready: false, state: { waiting: { reason: "ContainerCreating" } } },
          ],
        },
      },
      {
        metadata: { name: "kube-proxy-x", uid: "2" },
        spec: { nodeName: "w1", containers: [{ name: "kube-proxy", readinessProbe }] },
        status: { containerStatuses: [{ name: "kube-proxy", ready: false, state: { running: {} } }] },
      },
    ];
    const events = [
      { involvedObject: { uid: "1" }, message: "Failed to create pod sandbox" },
      {
        involvedObject: { uid: "2", fieldPath: "spec.containers{kube-proxy}" },
        message: "Readiness probe failed: refused",
      },
    ];
    const lists: Readonly<Record<string, readonly object[]>> = { pods, events };
    const server = await startApiServer(({ path }) =>
      path.endsWith("/log")
        ? { status: 404 }
        : { body: { metadata: {}, items: lists[path.split("/").at(-1) ?? ""] ?? [] } },
    );
    const client = await kubeClient({ kubeconfig: server.kubeconfig });

    const diagnosis = await diagnoseWorkloads(client, [gate], new AbortController().signal);
    client.close();
    await server.stop();

    assert.deepEqual(diagnosis.split("; "), [
      "not ready: DaemonSet kube-system/canal",
      "pod kube-system/kube-proxy-x on node w1: container kube-proxy has not passed its readiness probe GET :10256/healthz (Readiness probe failed: refused)",
      "pod kube-system/coredns-7 on node w2: it has not started (Failed to create pod sandbox)",
    ]);
  });
});
