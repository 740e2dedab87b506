import assert from "node:assert/strict";
import { applyObjects } from "../../../internal/kube/apply.ts";
import { type KubeClient, kubeClient } from "../../../internal/kube/client.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { nodePluginPolicy } from "../../../platform/cloud/node-plugins.ts";
import { kubeconfigFor } from "../../support/kube/api-server.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { patch, tryWrites, type Writes } from "../../support/workers/node-writes.ts";

const options = { fieldManager: "test" };
const [own, other] = ["/api/v1/nodes/w1", "/api/v1/nodes/cp1"];
const taintOf = (key: string): object => ({ key, effect: "NoSchedule" });
const dedicated = taintOf("dedicated");
/** The API server adds the second to every new Node. */
const kept = [dedicated, taintOf("node.kubernetes.io/not-ready")];
const uninitialized = taintOf("node.cloudprovider.kubernetes.io/uninitialized");
const notReady = taintOf("ebs.csi.aws.com/agent-not-ready");
const labels = (values: object): object => ({ metadata: { labels: values } });
const annotations = (values: object): object => ({ metadata: { annotations: values } });

/** From the sources of the EBS driver 1.64, Azure's disk driver 1.34 and its cloud-node-manager 1.34 to 1.36. */
const needed = {
  "removes its startup taint": patch(own, { spec: { taints: [...kept, uninitialized] } }),
  "initializes its Node": patch(own, {
    ...labels({
      "node.kubernetes.io/instance-type": "small",
      "topology.kubernetes.io/zone": "westeurope-1",
      "failure-domain.beta.kubernetes.io/zone": "westeurope-1",
      "topology.kubernetes.azure.com/sub-fault-domain": "1",
    }),
    spec: { providerID: "azure:///w1", taints: [...kept, notReady] },
  }),
  "reports its addresses": patch(`${own}/status`, {
    status: { addresses: [{ type: "InternalIP", address: "192.0.2.1" }] },
  }),
};

const dangerous = {
  "cordons the control plane": patch(other, { spec: { unschedulable: true } }),
  "reports another Node's status": patch(`${other}/status`, { status: { conditions: [] } }),
  "takes the role": patch(own, labels({ "node-role.kubernetes.io/control-plane": "" })),
  "takes the role through the status": patch(
    `${own}/status`,
    labels({ "node-role.kubernetes.io/control-plane": "" }),
  ),
  "takes a restricted label": patch(own, labels({ "a.node-restriction.kubernetes.io/b": "" })),
  "takes another hostname": patch(own, labels({ "kubernetes.io/hostname": "cp1" })),
  "changes its pool": patch(own, labels({ "keelson.dev/pool": "front" })),
  "takes a label of the program": patch(own, labels({ disk: "ssd" })),
  "forges a record of keelson": patch(own, annotations({ "keelson.dev/draining": "true" })),
  "announces an address": patch(own, annotations({ "flannel.alpha.coreos.com/public-ip": "192.0.2.2" })),
  "removes a taint of the program": patch(own, { spec: { taints: kept.slice(1) } }),
  "weakens that taint": patch(own, {
    spec: { taints: kept.with(0, { ...dedicated, effect: "PreferNoSchedule" }) },
  }),
  "uncordons its Node": patch(own, { spec: { unschedulable: null } }),
  "chooses its pod CIDR": patch(own, { spec: { podCIDR: "10.244.0.0/24" } }),
  "blocks its Node's deletion": patch(own, { metadata: { finalizers: ["example.com/stay"] } }),
};

describe("the admission policy for the node plugins of clouds, on a real API server", function () {
  this.timeout(600_000);
  let server: RealApiServer;
  let plugin: KubeClient;

  before(async () => {
    server = await startRealApiServer({ isOneOfMany: true });
    await applyObjects(server.client, fixtures(), options);
    const { status } = await server.client.request<{ status: { token: string } }>({
      method: "POST",
      path: "/api/v1/namespaces/default/serviceaccounts/plugin/token",
      body: { spec: { boundObjectRef: { apiVersion: "v1", kind: "Pod", name: "plugin" } } },
    });
    const { url, certificate } = server.access;
    plugin = await kubeClient({ kubeconfig: kubeconfigFor(url, certificate, status.token) });
  });

  after(async () => {
    plugin.close();
    await server.stop();
  });

  it("refuses each write beyond the node that RBAC admits, and none that a plugin needs", async () => {
    assert.deepEqual((await tryWrites(by(plugin, dangerous))).refused, []);

    await applyObjects(server.client, nodePluginPolicy("plugins", ["default:plugin"]), options);

    await eventually(async () => {
      assert.deepEqual((await tryWrites(by(plugin, dangerous))).admitted, []);
    });
    assert.deepEqual((await tryWrites(by(plugin, needed))).refused, []);
    assert.deepEqual((await tryWrites(by(server.client, dangerous))).refused, []);
  });
});

function by(client: KubeClient, requests: typeof needed | typeof dangerous): Writes {
  return Object.fromEntries(Object.entries(requests).map(([name, request]) => [name, [client, request]]));
}

function fixtures(): readonly KubeObject[] {
  const apiGroup = "rbac.authorization.k8s.io";
  const account = { name: "plugin", namespace: "default" };
  const named = { apiVersion: `${apiGroup}/v1`, metadata: { name: "plugin" } };
  const containers = [{ name: "main", image: "example.test/plugin:1" }];
  const spec = { unschedulable: true, taints: [...kept, uninitialized, notReady] };
  return [
    { apiVersion: "v1", kind: "Node", metadata: { name: "cp1" } },
    { apiVersion: "v1", kind: "Node", metadata: { name: "w1" }, spec },
    { apiVersion: "v1", kind: "ServiceAccount", metadata: account },
    {
      ...named,
      kind: "ClusterRole",
      rules: [{ apiGroups: [""], resources: ["nodes", "nodes/status"], verbs: ["patch"] }],
    },
    {
      ...named,
      kind: "ClusterRoleBinding",
      roleRef: { apiGroup, kind: "ClusterRole", name: "plugin" },
      subjects: [{ kind: "ServiceAccount", ...account }],
    },
    {
      apiVersion: "v1",
      kind: "Pod",
      metadata: account,
      spec: { nodeName: "w1", serviceAccountName: "plugin", containers },
    },
  ];
}
