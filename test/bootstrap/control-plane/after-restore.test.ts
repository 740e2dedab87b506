import assert from "node:assert/strict";
import { ownerAnnotation } from "../../../bootstrap/api/node-settings.ts";
import { removeStaleNodes, restartNodeDaemons } from "../../../bootstrap/control-plane/after-restore.ts";
import type { ControlPlaneContext } from "../../../bootstrap/control-plane/context.ts";
import { snapshotKeyOf } from "../../../bootstrap/identity/recovery.ts";
import { withTimeoutScale } from "../../../internal/waiting/timeout-scale.ts";
import { cluster, identity, operationOn } from "../../support/bootstrap/bootstrap.ts";

/** The Nodes that are deleted from a snapshot with cp0, cp1, w1, w2 and a Node that somebody else joined. */
async function deleted(request: object): Promise<readonly string[]> {
  const annotations = { [ownerAnnotation]: identity.clusterId };
  const own = ["cp0", "cp1", "w1", "w2"].map((name) => ({ metadata: { name, annotations } }));
  const names: string[] = [];
  await removeStaleNodes({
    ...operationOn([]),
    request: { cluster, identity, hosts: [{ nodeName: "cp1" }], ...request },
    client: { request: () => Promise.resolve({ items: [...own, { metadata: { name: "foreign" } }] }) },
    api: { deleteNode: (name: string) => Promise.resolve(names.push(name)) },
  } as unknown as ControlPlaneContext);
  return names;
}

describe("the Nodes of a restored snapshot", () => {
  const ahead = [{ nodeName: "w1" }];

  it("are removed if keelson joined them and the program no longer has them", async () => {
    assert.deepEqual(await deleted({ ahead }), ["cp0", "w2"]);
  });

  it("stay if the same run drains them later", async () => {
    assert.deepEqual(await deleted({ ahead, leavingNodes: ["w2"] }), ["cp0"]);
  });

  it("all stay if the caller does not say which workers there are", async () => {
    assert.deepEqual(await deleted({}), []);
  });
});

describe("kube-proxy and the CNI after a restore on the same hosts", () => {
  /** What is asked of an API server that publishes the current CA from the second look on. */
  async function requests(caPrivateKey: string): Promise<readonly string[]> {
    const asked: string[] = [];
    const client = {
      find: () => {
        const isCurrent = asked.push("read the CA") > 1;
        return Promise.resolve({
          data: { "ca.crt": isCurrent ? identity.ca.certificate : "the previous CA" },
        });
      },
      request: ({ method, query }: { method?: string; query: { labelSelector: string } }) => {
        if (method !== undefined) asked.push(`${method} ${query.labelSelector}`);
        return Promise.resolve({ items: [] });
      },
    };
    const [request, snapshot] = [{ cluster, identity, hosts: [] }, { key: snapshotKeyOf(caPrivateKey) }];
    await restartNodeDaemons(
      { ...operationOn([]), request, snapshot, client } as unknown as ControlPlaneContext,
      [],
    );
    return asked;
  }

  it("restart, which shows that each kubelet acts on its pods", async () => {
    assert.deepEqual(await requests(identity.ca.privateKey), ["DELETE k8s-app in (kube-proxy,canal)"]);
  });

  it("restart once the current CA is published, if the snapshot has an earlier one", async () => {
    assert.deepEqual(await requests("an earlier key"), [
      "read the CA",
      "read the CA",
      "DELETE k8s-app in (kube-proxy,canal)",
    ]);
  });
});

describe("kube-proxy and the CNI after a restore that dropped a host", () => {
  const pod = (node: string, { ready = true, terminating = false } = {}): object => ({
    metadata: {
      name: `canal-${node}`,
      labels: { "k8s-app": "canal" },
      ...(terminating && { deletionTimestamp: "2026-01-01T00:00:00Z" }),
    },
    spec: { nodeName: node },
    status: { conditions: [{ type: "Ready", status: ready ? "True" : "False" }] },
  });
  const nodes = Object.entries({ cp1: "True", w1: "True", dead: "Unknown" }).map(([name, status]) => ({
    metadata: { name },
    status: { conditions: [{ type: "Ready", status }] },
  }));
  const starting = { pods: [pod("cp1", { ready: false }), pod("w1", { ready: false })], numberReady: 0 };

  /** Restarts the pods against an API server that goes through these states, one per poll, and stays in the last. */
  async function restart(...states: readonly { pods: readonly object[]; numberReady: number }[]) {
    let polls = 0;
    const warnings: string[] = [];
    const itemsOf = (path: string): readonly object[] => {
      if (path.endsWith("/pods")) polls += 1;
      const { pods, numberReady } = states[Math.min(polls, states.length) - 1]!;
      if (path.endsWith("/daemonsets")) return [{ metadata: { name: "canal" }, status: { numberReady } }];
      return path.endsWith("/pods") ? pods : nodes;
    };
    const context = {
      operation: {
        ...operationOn([]).operation,
        onWarning: ({ message }: { message: string }) => warnings.push(message),
      },
      request: { cluster, identity, hosts: [] },
      snapshot: { key: snapshotKeyOf(identity.ca.privateKey) },
      client: {
        request: ({ method, path }: { method?: string; path: string }) =>
          Promise.resolve({ items: method === "DELETE" ? [] : itemsOf(path) }),
      },
    };
    await restartNodeDaemons(context as unknown as ControlPlaneContext, ["cp0"]);
    return { polls, warnings };
  }

  it("are waited for while the DaemonSet has the snapshot's status", async () => {
    assert.deepEqual(await restart({ pods: [], numberReady: 2 }, starting), { polls: 2, warnings: [] });
  });

  it("are waited for while a terminating pod counts as ready", async () => {
    const before = { pods: [pod("cp1"), pod("w1", { terminating: true })], numberReady: 2 };

    assert.deepEqual(await restart(before, starting), { polls: 2, warnings: [] });
  });

  it("are not waited for on an unreachable node", async () => {
    const pods = [pod("cp1"), pod("dead", { ready: false, terminating: true })];

    assert.deepEqual(await restart({ pods, numberReady: 1 }), { polls: 1, warnings: [] });
  });

  it("do not fail the restore if a pod never stops", async () => {
    const stuck = { pods: [pod("w1", { terminating: true })], numberReady: 1 };

    const { warnings } = await withTimeoutScale({ timeoutScale: 0.001 }, () => restart(stuck));

    assert.match(warnings.join(), /pod canal-w1 on node w1 is terminating.*keelson doctor/);
  });
});
