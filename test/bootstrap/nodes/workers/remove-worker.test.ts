import assert from "node:assert/strict";
import { drainAnnotation } from "../../../../internal/kube/drain.ts";
import { hostAnnotation, ownerAnnotation, poolLabel } from "../../../../bootstrap/core/api/node-settings.ts";
import { type RemovalRequest, removeWorker } from "../../../../bootstrap/nodes/workers/remove-worker.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { SshPool } from "../../../../internal/ssh/pool.ts";
import { withTimeoutScale } from "../../../../internal/waiting/timeout-scale.ts";
import { cluster, clusterHost, identity, operationOn } from "../../../support/bootstrap/bootstrap.ts";
import { FakeCluster, fakeNode, fakePod, fakeVolume } from "../../../support/kube/fake-cluster.ts";
import type { FakeNode } from "../../../support/kube/fake-cluster.ts";
import { FakeRunner, fakePool } from "../../../support/ssh/fake-runner.ts";
import { makeKey, startSshServer } from "../../../support/ssh/ssh-server.ts";

const { clusterId } = identity;
const owned = { annotations: { [ownerAnnotation]: clusterId, [hostAnnotation]: "w1" } };
const token = { clusterId, clusterName: "edge", name: "w1", nodeName: "w1", role: "worker" };
const deleteWeb1 = "DELETE /api/v1/namespaces/shop/pods/web-1";
const drainW1 = ["PATCH /api/v1/nodes/w1", "POST /api/v1/namespaces/shop/pods/web-1/eviction"];

describe("removeWorker", () => {
  let api: FakeCluster;
  let host: FakeRunner;
  let facts: Record<string, string>;
  const controlPlane = new FakeRunner("cp1");

  const node = (changes: Parameters<typeof fakeNode>[1] = {}): FakeNode =>
    fakeNode("w1", { metadata: owned, ...changes });

  async function begin(nodes: readonly FakeNode[], owner: object = token): Promise<void> {
    api = await FakeCluster.start(nodes, [fakePod("web-1", "w1"), fakePod("web-2", "w2")]);
    controlPlane.dialer = api.dial;
    facts = { owner: JSON.stringify(owner), present: "/etc/kubernetes/kubelet.conf", kubelet: "ok", end: "" };
    host = new FakeRunner("w1").when(
      ["true", ""],
      ["sh -s", () => sections(facts)],
      [/^# host-lock\.sh/, "held\n"],
      [
        /--unit=keelson-run-reset/,
        () => {
          facts = { owner: JSON.stringify(owner), end: "" };
          return "";
        },
      ],
      [
        /--unit=keelson-run-release/,
        () => {
          facts = { end: "" };
          return "";
        },
      ],
    );
  }

  afterEach(() => api.stop());

  async function remove(
    changes: Partial<RemovalRequest> = {},
    preview = false,
  ): Promise<{ left: readonly string[]; intents: readonly string[] }> {
    const pool = fakePool(host, controlPlane);
    const { operation, intents } = operationOn([], { pool, preview });
    const left = await removeWorker(operation, {
      cluster,
      clusterId,
      caCertificate: "CA",
      access: {
        kubeconfig: api.kubeconfig,
        controlPlane: [{ ...clusterHost("controlPlane"), connection: { address: "10.0.0.11" } }],
      },
      host: { ...clusterHost("worker"), connection: { address: "10.0.0.21" } },
      ...changes,
    });
    return { left, intents };
  }

  /** Shortens the minute for which a removal waits for the API server. */
  const removeWithoutApi = (changes: Partial<RemovalRequest> = {}) =>
    withTimeoutScale({ timeoutScale: 0.04 }, () => remove(changes));

  const silence = (): never => {
    throw new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach 10.0.0.21:22");
  };
  const wasReset = (): boolean => host.commands.some((line) => line.includes("keelson-run-reset"));

  it("drains the Node, resets the host and removes the Node", async () => {
    await begin([node(), fakeNode("w2")]);
    const { left, intents } = await remove();
    assert.deepEqual(intents, [
      "drain the Node: evict 1 pod (shop/web-1)",
      "reset the host",
      "delete the Node",
    ]);
    assert.deepEqual(api.changes, [...drainW1, "DELETE /api/v1/nodes/w1"]);
    assert.ok(wasReset());
    assert.deepEqual(left, []);
  });

  it("previews exactly this and touches nothing", async () => {
    await begin([node(), fakeNode("w2")]);
    const previewed = await remove({}, true);
    assert.deepEqual([api.changes, wasReset()], [[], false]);
    assert.deepEqual(previewed.intents, (await remove()).intents);
  });

  it("names what keeps a pod before it touches anything, in a preview as well", async () => {
    await begin([node(), fakeNode("w2")]);
    api.pods.set("debug", fakePod("debug", "w1", { ownerReferences: [] }));
    for (const preview of [true, false]) {
      await assert.rejects(remove({}, preview), /pod shop\/debug: has no controller.*DRAIN_BLOCKED/);
    }
    assert.deepEqual([api.changes, wasReset()], [[], false]);
    await remove({ drain: { force: true } });
    assert.ok(wasReset());
  });

  it("does not drain a node whose pods could go nowhere", async () => {
    const taints = [{ key: "dedicated", effect: "NoSchedule" as const }];
    await begin([node(), fakeNode("w2", { spec: { taints } }), fakeNode("w3", { ready: false })]);
    assert.match((await remove({}, true)).intents[0] ?? "", /^skip the drain.*unless this run adds one/);
    assert.equal((await remove()).intents[0], "skip the drain: no other node can run its pods");
    assert.deepEqual(api.changes, ["DELETE /api/v1/nodes/w1", deleteWeb1]);
  });

  it("leaves the pods of the only worker to a successor of the same name", async () => {
    await begin([node()]);
    await remove({ hasSuccessor: true });
    assert.deepEqual(api.changes, ["DELETE /api/v1/nodes/w1"]);
  });

  it("drains to a node that has just become Ready and still has its not-ready taint", async () => {
    const taints = [{ key: "node.kubernetes.io/not-ready", effect: "NoExecute" as const }];
    await begin([node(), fakeNode("w2", { spec: { taints } })]);
    await remove();
    assert.deepEqual(api.changes, [...drainW1, "DELETE /api/v1/nodes/w1"]);
  });

  it("drains a tainted node to another one with the same taint", async () => {
    const spec = { taints: [{ key: "dedicated", effect: "NoSchedule" as const }] };
    await begin([node({ spec }), fakeNode("w2", { spec })]);
    await remove();
    assert.deepEqual(api.changes, [...drainW1, "DELETE /api/v1/nodes/w1"]);
  });

  const tainted = fakeNode("w2", { spec: { taints: [{ key: "dedicated", effect: "NoSchedule" }] } });
  for (const [what, nodes, prepare] of [
    ["another node takes pods", [node(), fakeNode("w2")]],
    ["it is the only worker", [node()]],
    ["the other workers have taints", [node(), tainted]],
    ["its kubelet is stopped", [node(), fakeNode("w2")], () => (facts["kubelet"] = "")],
    ["its host is unreachable", [node({ ready: false })], () => host.when([/./, silence])],
    ["its Node was deleted", [fakeNode("w2")]],
  ] as const) {
    it(`needs drain.force for a local volume that no pod mounts when ${what}`, async () => {
      await begin(nodes);
      prepare?.();
      api.lists["persistentvolumes"] = [fakeVolume("data", "w1"), fakeVolume("other", "w2")];

      for (const preview of [true, false])
        await assert.rejects(
          remove({}, preview),
          /1 problem\n- PersistentVolume "pv-data": .* claim shop\/data .*drain.force/s,
        );
      assert.deepEqual([api.changes, wasReset()], [[], false]);

      for (const preview of [true, false]) {
        const { left } = await remove({ drain: { force: true } }, preview);
        assert.match(
          left[0] ?? "",
          /^data will be lost because drain.force is set: PersistentVolume "pv-data".*kubectl delete pvc -n shop data/,
        );
      }
      assert.ok(!api.nodes.has("w1"));
    });
  }

  describe("for a repair", () => {
    const repair = { hasSuccessor: true, isReplaced: true, isRepaired: true };

    async function beginWith(spec: object, state = "present"): Promise<void> {
      await begin([node(), fakeNode("w2")]);
      const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data" } }];
      const database = { ...fakePod("db", "w1"), spec: { nodeName: "w1", volumes } };
      api.pods.set("db", database);
      api.lists["persistentvolumes"] = [fakeVolume("data", "w1", spec)];
      const run = host.run.bind(host);
      host.run = async (command, options) => {
        const result = await run(command, options);
        const isProbe = typeof options?.stdin === "string" && options.stdin.includes("volume-folders.sh");
        return isProbe ? { ...result, stdout: state } : result;
      };
    }

    it("evicts the pod of a local volume, and keeps the volume", async () => {
      await beginWith({});

      const { left, intents } = await remove(repair);

      assert.match(intents[0] ?? "", /evict 2 pods/);
      assert.deepEqual([left, intents[1]], [[], "reset the host, and keep its local volumes and snapshots"]);
    });

    const atRisk = {
      "is gone from the host": () => beginWith({}, "missing"),
      "cannot be found": () => beginWith({}, "unknown"),
      "is in a folder that the reset empties": () =>
        beginWith({ local: { path: "/var/lib/x/../kubelet/db" } }),
      "is behind a link to such a folder": async () => {
        await beginWith({});
        facts["resolvedFolders"] = "/data shared used /var/lib/containerd/data";
      },
      "belongs to a CSI driver": () => beginWith({ local: undefined, csi: { driver: "topolvm.io" } }),
    };
    for (const [what, prepare] of Object.entries(atRisk)) {
      it(`refuses a volume that ${what}`, async () => {
        await prepare();

        await assert.rejects(remove(repair), /PersistentVolume "pv-data"/);

        assert.deepEqual([api.changes, wasReset()], [[], false]);
      });
    }
  });

  it("says how to keep the volumes of a cloud's pool that was renamed", async () => {
    await begin([node()]);
    api.lists["persistentvolumes"] = [fakeVolume("data", "w1")];
    const labels = { [poolLabel]: "general" };
    const worker = { ...clusterHost("worker", { labels }), connection: { address: "10.0.0.21" } };

    await assert.rejects(
      remove({ host: worker, deletesMachine: true }, true),
      /renamed pool "general", restore that name/,
    );
  });

  it("needs drain.force to delete a machine whose volumes cannot be listed", async () => {
    await begin([node()]);
    controlPlane.dialer = () => Promise.reject(new Error("connection refused"));

    assert.match(
      (await remove({ deletesMachine: true }, true)).left.join(),
      /checked only when it is removed/,
    );
    await assert.rejects(removeWithoutApi({ deletesMachine: true }), /local volumes cannot be checked/);
    await assert.rejects(removeWithoutApi({ isReplaced: true }), /Cannot replace node/);
    assert.ok(!wasReset());
    await removeWithoutApi({ deletesMachine: true, drain: { force: true } });
    assert.ok(wasReset());
  });

  it("removes the Node of a machine whose address now belongs to another one, and runs nothing there", async () => {
    await begin([node({ ready: false }), fakeNode("w2")]);
    const other = await startSshServer({ authorized: [] });
    const ssh = new SshPool({ agent: "" });
    const keys = { privateKey: makeKey().privateKey, hostKey: makeKey().publicKey };
    const stranger = ssh.get("w1", { address: "127.0.0.1", port: other.port, ...keys });
    host.when([/./, (command) => stranger.run(command)]);

    const { left } = await remove().finally(() => void Promise.all([ssh.close(), other.stop()]));

    assert.deepEqual([api.changes, other.offered], [["DELETE /api/v1/nodes/w1"], []]);
    assert.match(left.join(), /its SSH host key has changed/);
  });

  it("removes the Node of a dead host and says what the host still holds", async () => {
    await begin([node({ ready: false }), fakeNode("w2")]);
    host.when([/./, silence]);
    const { left } = await remove();
    assert.deepEqual(api.changes, ["DELETE /api/v1/nodes/w1"]);
    assert.match(left.join("\n"), /^Host w1 was not reset: it is unreachable.*Reinstall it[^\n]*$/);
  });

  it("does not wait for the pods of a kubelet that is dead", async () => {
    await begin([node({ ready: false }), fakeNode("w2")]);
    facts["kubelet"] = "";
    await remove();
    assert.deepEqual(api.changes, ["DELETE /api/v1/nodes/w1", deleteWeb1]);
    assert.ok(wasReset());
  });

  for (const [request, message] of [
    ["GET /readyz", "[-]etcd failed: reason withheld"],
    ["DELETE /api/v1/nodes/w1", "etcdserver: request timed out"],
  ]) {
    it(`drains and deletes the Node although ${request} fails once`, async () => {
      await begin([node(), fakeNode("w2")]);
      const failures = [{ status: 500, body: { message } }];
      api.answer = ({ method, path }) => (`${method} ${path}` === request ? failures.pop() : undefined);

      const { left } = await remove();

      assert.deepEqual(api.changes.slice(0, 2), drainW1);
      assert.deepEqual([failures, left, api.nodes.has("w1")], [[], [], false]);
    });
  }

  it("resets the host when the API is dead, and says which Node is left", async () => {
    await begin([node()]);
    controlPlane.dialer = () => Promise.reject(new Error("connection refused"));
    const { left } = await removeWithoutApi();
    assert.ok(wasReset());
    assert.match(left.join("\n"), /^Node "w1" was not deleted, because the API server is unreachable/);
  });

  it("leaves a host alone that belongs to another cluster, and a Node without the cluster's mark", async () => {
    await begin([fakeNode("w1"), fakeNode("w2")], { ...token, clusterId: "other-1" });
    const { left } = await remove();
    assert.deepEqual([api.changes, wasReset()], [[], false]);
    assert.match(
      left.join("\n"),
      /^Node "w1" was not deleted: its keelson\.dev\/owner annotation does not name this cluster/,
    );
  });

  for (const [what, metadata, name] of [
    [
      "its Node and its host say",
      { annotations: { ...owned.annotations, [hostAnnotation]: "web1" } },
      "web1",
    ],
    ["only its host says, for the run was cut off", owned, "web1"],
  ] as const) {
    it(`leaves a node alone that is declared under another name now, as ${what}`, async () => {
      await begin([node({ metadata }), fakeNode("w2")], { ...token, name });
      assert.deepEqual(await remove(), { left: [], intents: [] });
      assert.deepEqual([api.changes, wasReset()], [[], false]);
    });
  }

  it("takes down one node of a pool after the other", async () => {
    const second = {
      ...clusterHost("worker", { name: "w2", nodeName: "w2" }),
      connection: { address: "w2" },
    };
    const annotations = { [ownerAnnotation]: clusterId, [hostAnnotation]: "w2" };
    await begin([node(), fakeNode("w2", { metadata: { annotations } }), fakeNode("w3")]);
    const other = new FakeRunner("w2").when(
      ["true", ""],
      ["sh -s", () => sections({ kubelet: "ok", end: "" })],
    );
    const lines: string[] = [];
    const pool = fakePool(host, other, controlPlane);
    const { operation } = operationOn([], { pool, log: (name, line) => lines.push(`${name}: ${line}`) });
    const access = {
      kubeconfig: api.kubeconfig,
      controlPlane: [{ ...clusterHost("controlPlane"), connection: { address: "10.0.0.11" } }],
    };
    const request = { cluster, clusterId, caCertificate: "CA", access };
    let waiting = 0;
    api.answer = ({ path }) => {
      // The first eviction is refused until the other node has been seen to wait for it.
      waiting = lines.filter((line) => line.includes("waiting for")).length;
      const isKept = path.endsWith("/eviction") && waiting === 0;
      return isKept ? { status: 429, body: { details: { causes: [{ message: "busy" }] } } } : undefined;
    };

    await Promise.all([
      removeWorker(operation, {
        ...request,
        host: { ...clusterHost("worker"), connection: { address: "w1" } },
      }),
      removeWorker(operation, { ...request, host: second }),
    ]);

    assert.match(lines.join("\n"), /w[12]: waiting for w[12], because the pool's maxUnavailable is 1/);
    assert.deepEqual([...api.nodes.keys()], ["w3"]);
    const cordons = api.changes.filter((change) => change.startsWith("PATCH"));
    assert.equal(cordons.length, 2, drainAnnotation);
  });
});

function sections(facts: Readonly<Record<string, string>>): string {
  return Object.entries(facts)
    .map(([name, text]) => `\u001e${name}\n${text}\n`)
    .join("");
}
