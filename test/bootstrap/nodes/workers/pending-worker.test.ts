import assert from "node:assert/strict";
import {
  addressAnnotation,
  hostAnnotation,
  managedAnnotation,
  ownerAnnotation,
  servingPatch,
} from "../../../../bootstrap/core/api/node-settings.ts";
import type { Operation, PendingWork } from "../../../../bootstrap/core/host/operation.ts";
import { pendingWorker } from "../../../../bootstrap/nodes/workers/worker.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { cluster, clusterHost, identity, operationOn } from "../../../support/bootstrap/bootstrap.ts";
import { factsText } from "../../../support/bootstrap/facts-text.ts";
import { SimulatedHost } from "../../../support/bootstrap/simulated-host.ts";
import type { Answer } from "../../../support/kube/api-server.ts";
import { FakeCluster, fakeNode } from "../../../support/kube/fake-cluster.ts";
import type { FakeNode } from "../../../support/kube/fake-cluster.ts";
import { FakeRunner, fakePool } from "../../../support/ssh/fake-runner.ts";

const { clusterId } = identity;
const annotations = {
  [ownerAnnotation]: clusterId,
  [hostAnnotation]: "w1",
  [addressAnnotation]: clusterHost("worker").nodeAddress,
  [managedAnnotation]: JSON.stringify({ labels: ["tier"], taints: [] }),
  ...servingPatch("2099-01-01").annotations,
  "keelson.dev/serving-request": "recorded",
};

describe("pendingWorker", () => {
  let api: FakeCluster;
  let host: FakeRunner;
  let configz: Answer;

  beforeEach(async () => {
    api = await FakeCluster.start([wanted()]);
    host = new FakeRunner("w1");
    configz = { body: { kubeletconfig: { maxPods: 110 } } };
    api.answer = ({ path }) => (path === "/api/v1/nodes/w1/proxy/configz" ? configz : undefined);
  });

  afterEach(() => api.stop());

  function wanted(labels: object = { tier: "general" }): FakeNode {
    const node = fakeNode("w1", { metadata: { labels, annotations } });
    return { ...node, status: { ...node.status, nodeInfo: { kubeletVersion: "v1.35.4" } } };
  }

  function read(blockedPort?: number, changes: Partial<Operation> = {}): Promise<PendingWork> {
    const controlPlane = new FakeRunner("cp1");
    controlPlane.dialer = (_, port) =>
      port === blockedPort ? Promise.reject(new Error("No route to host")) : api.dial();
    const { operation } = operationOn([], { pool: fakePool(host, controlPlane), ...changes });
    return pendingWorker(operation, {
      cluster,
      clusterId,
      caCertificate: identity.ca.certificate,
      access: {
        kubeconfig: api.kubeconfig,
        controlPlane: [{ ...clusterHost("controlPlane"), connection: { address: "10.0.0.11" } }],
      },
      host: {
        ...clusterHost("worker", { labels: { tier: "general" } }),
        connection: { address: "10.0.0.21" },
      },
    });
  }

  it("asks only the API as long as Node and kubelet are as wanted", async () => {
    assert.deepEqual(await read(), []);
    assert.deepEqual(host.ran, []);
  });

  it("checks the host when its kubelet does not respond, even if its Node is still Ready", async () => {
    configz = {
      status: 503,
      body: { kind: "Status", message: "dial tcp 10.0.0.21:10250: connection refused" },
    };
    host.when([
      "sh -s",
      () => {
        throw new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach 10.0.0.21:22");
      },
    ]);

    assert.equal(await read(), undefined);
    assert.equal(host.ran.length, 1);
  });

  it("checks the host when a new firewall admits only the API server's existing connection", async () => {
    host.when([
      "sh -s",
      () => {
        throw new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach 10.0.0.21:22");
      },
    ]);

    await read(10_250);

    assert.equal(host.ran.length, 1);
  });

  it("defers an installation on a node with a full disk, and says how to free it", async () => {
    const { facts } = new SimulatedHost("w1", { kernel: "6.1.0-18-amd64" });
    const { name: clusterName, kubernetes } = cluster;
    const full = factsText({
      ...facts,
      owner: { clusterId, clusterName, kubernetes, name: "w1", nodeName: "w1", role: "worker" },
      disks: [{ path: "/var/lib/keelson", device: "/dev/sda1", sizeMiB: 40_000, freeMiB: 300 }],
      kubernetes: { ...facts.kubernetes, kubeletConf: true },
    });
    host.when(["sh -s", full]);
    api.nodes.set("w1", wanted({}));
    const said: string[] = [];

    const pending = await read(undefined, { onDeferred: ({ message }) => said.push(message) });

    assert.equal(pending, undefined);
    assert.match(said.join(), /has 300 MiB free .*Delete files/);
  });

  it("defers a host that cannot be read, whatever the error, if its Node is down", async () => {
    const node = wanted();
    api.nodes.set("w1", {
      ...node,
      status: { ...node.status, conditions: [{ type: "Ready", status: "Unknown" }] },
    });
    host.when([
      "sh -s",
      () => {
        throw new KeelsonError("KEELSON_COMMAND_FAILED", "Cannot run sh: Input/output error");
      },
    ]);
    const said: string[] = [];

    assert.equal(await read(undefined, { onDeferred: ({ message }) => said.push(message) }), undefined);
    assert.match(said.join(), /stay pending: .*Input\/output error/);
    api.nodes.set("w1", wanted({}));
    await assert.rejects(read(undefined, { onDeferred: () => undefined }), /Input\/output error/);
  });

  it("checks the host when a label is missing", async () => {
    api.nodes.set("w1", wanted({}));
    host.when([
      "sh -s",
      () => {
        throw new KeelsonError("KEELSON_HOST_KEY_CHANGED", "Cannot trust w1");
      },
    ]);

    assert.deepEqual(await read(), [{ host: "w1", what: "check the host again: its SSH host key changed" }]);
  });
});
