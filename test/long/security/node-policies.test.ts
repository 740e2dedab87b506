import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { DeclaredLabels } from "../../../bootstrap/core/host/operation.ts";
import { clusterServicesOf } from "../../../bootstrap/networking/services/index.ts";
import { reconcileNodePolicies } from "../../../bootstrap/networking/services/node-policies.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import { type KubeClient, kubeClient } from "../../../internal/kube/client.ts";
import {
  Node,
  Pod,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from "../../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { KubeRequest } from "../../../internal/kube/request.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { apiServerVersions } from "../../tools/checkers.ts";
import { bundle, cluster } from "../../support/bootstrap/bootstrap.ts";
import { kubeconfigFor } from "../../support/kube/api-server.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import {
  dangerousWrites,
  event,
  mirrorPod,
  neededWrites,
  patch,
  register,
  replace,
  type Scene,
  tryWrites,
  verdictOn,
} from "../../support/workers/node-writes.ts";

const felix = "/apis/crd.projectcalico.org/v1/felixconfigurations/default";
const w1 = "/api/v1/nodes/w1";

for (const version of apiServerVersions) {
  describe(`the admission policies for nodes, on a real API server ${version}`, function () {
    this.timeout(900_000);
    const clients: KubeClient[] = [];
    let server: RealApiServer;
    let api: KubeApi;
    let scene: Scene;
    let kubeProxy: KubeClient;

    before(async () => {
      const kubelet = randomUUID();
      server = await startRealApiServer({
        version,
        isOneOfMany: true,
        users: [`${kubelet},system:node:w1,w1,system:nodes`],
        flags: ["--authorization-mode=Node", "--enable-admission-plugins=NodeRestriction"],
      });
      const { client } = server;
      api = new KubeApi(client);
      await applyObjects(
        client,
        [...clusterServicesOf(cluster, bundle).flatMap(({ objects }) => objects), ...fixtures()],
        { fieldManager: "test" },
      );
      kubeProxy = await clientWith(await tokenOf("kube-proxy"));
      scene = {
        admin: client,
        kubelet: await clientWith(kubelet),
        canal: await clientWith(await tokenOf("canal")),
        node: "w1",
        otherNode: "w2",
        pod: "/api/v1/namespaces/default/pods/here",
        otherPod: "/api/v1/namespaces/default/pods/there",
        label: "disk",
      };
    });

    beforeEach(async () => {
      for (const kind of [ValidatingAdmissionPolicyBinding, ValidatingAdmissionPolicy])
        for (const { metadata } of await api.list(kind)) await api.delete(kind, metadata);
      await until(scene.kubelet, patch(w1, { metadata: { finalizers: ["a.example/b"] } }), "admitted");
      await until(scene.kubelet, await mirrorPod(scene, "default", { app: "web" }), "admitted");
    });

    after(async () => {
      for (const client of clients) client.close();
      await server.stop();
    });

    it("refuse each write beyond the node that Kubernetes alone admits, and none that the node needs", async () => {
      const [needed, dangerous] = [await neededWrites(scene), await dangerousWrites(scene)];
      assert.deepEqual((await tryWrites(dangerous)).refused, []);

      await enforce();

      assert.deepEqual((await tryWrites(dangerous)).admitted, []);
      assert.deepEqual((await tryWrites(needed)).refused, []);
    });

    it("refuse nothing to an administrator, who repairs and restores", async () => {
      await enforce();

      const writes = Object.entries(await dangerousWrites(scene));
      const ofAdmin = writes.map(([name, [, request]]) => [name, [scene.admin, request]] as const);

      assert.deepEqual((await tryWrites(Object.fromEntries(ofAdmin))).refused, []);
    });

    it("change nothing in a preview or a second run, and repair a policy that was edited", async () => {
      assert.deepEqual(await reconcile({ preview: true }), ["install the admission policies for nodes"]);
      assert.deepEqual(await api.list(ValidatingAdmissionPolicy), []);
      await enforce();
      assert.deepEqual(await reconcile(), []);

      await api.patch(ValidatingAdmissionPolicy, "keelson-canal-pods", {
        spec: { validations: [{ expression: "false" }] },
      });

      assert.deepEqual(await reconcile(), ["update the admission policies for nodes: keelson-canal-pods"]);
      assert.deepEqual(await reconcile(), []);
    });

    it("leave the service account of another CNI plugin alone", async () => {
      await reconcile({ network: { cni: "none" } });

      const names = (await api.list(ValidatingAdmissionPolicy)).map(({ metadata }) => metadata.name);
      assert.deepEqual(names, [
        "keelson-kubelet-events",
        "keelson-kubelet-mirror-pods",
        "keelson-kubelet-nodes",
      ]);
    });

    it("keep a node cordoned, and without a pod CIDR of its own choice", async () => {
      await enforce();
      await api.patch(Node, "w1", { spec: { unschedulable: true } });

      for (const spec of [{ unschedulable: null }, { podCIDR: "10.244.0.0/24" }])
        assert.equal(await verdictOn(scene.kubelet, patch(w1, { spec })), "keelson-kubelet-nodes");

      await api.patch(Node, "w1", { spec: { unschedulable: null } });
    });

    it("let flannel announce an address that an administrator has chosen, or that keelson cannot know", async () => {
      const flannel = "flannel.alpha.coreos.com";
      const annotate = (key: string, value: string | null) => ({
        metadata: { annotations: { [key]: value } },
      });
      const announce = patch(`${w1}/status`, annotate(`${flannel}/public-ip`, "198.51.100.1"));
      await enforce();

      for (const [key, value, original] of [
        [`${flannel}/public-ip-overwrite`, "198.51.100.1", null],
        [`${flannel}/node-public-ip`, "198.51.100.1", null],
        ["keelson.dev/address", null, "192.0.2.1"],
      ] as const) {
        assert.equal(await verdictOn(scene.canal, announce), "keelson-canal-addresses");
        await api.patch(Node, "w1", annotate(key, value));
        assert.equal(await verdictOn(scene.canal, announce), "admitted", key);
        await api.patch(Node, "w1", annotate(key, original));
      }

      await reconcile({ network: { interface: "eth1" } });
      await until(scene.canal, announce, "admitted");
    });

    it("keep a pod's token from writing or editing another kubelet's Event, in both API groups", async () => {
      await enforce();
      const source = { component: "kubelet", host: "w2" };
      await scene.admin.request(event("v1", { source }));
      const path = "namespaces/default/events/failed-mount";
      const own = {
        eventTime: "2030-01-01T00:00:00.000000Z",
        type: "Normal",
        action: "Start",
        reportingController: "kube-proxy",
        reportingInstance: "kube-proxy-w1",
      };

      const verdicts = await tryWrites({
        "kube-proxy's own": [kubeProxy, event("events.k8s.io/v1", own)],
        created: [kubeProxy, event("v1", { source })],
        edited: [kubeProxy, patch(`/api/v1/${path}`, { message: "forged" })],
        "taken over": [scene.kubelet, patch(`/api/v1/${path}`, { source: { host: "w1" } })],
        "edited in the new group": [
          kubeProxy,
          patch(`/apis/events.k8s.io/v1/${path}`, { metadata: { labels: { a: "b" } } }),
        ],
      });

      assert.deepEqual(verdicts.admitted, ["kube-proxy's own"]);
    });

    it("let Calico complete the settings of Felix that a user has replaced", async () => {
      await enforce();
      await scene.admin.request(patch(felix, { spec: { reportingInterval: null } }));

      await scene.canal.request(await replace(scene, felix, { reportingInterval: "0s" }));

      assert.equal(
        await verdictOn(scene.canal, await replace(scene, felix, { logSeverityScreen: "Debug" })),
        "keelson-canal-settings",
      );
    });

    it("admit the labels that the program adds to the control plane's pods", async () => {
      await enforce({ nodes: [], components: ["team"] });

      assert.equal(
        await verdictOn(
          scene.kubelet,
          await mirrorPod(scene, "kube-system", { component: "etcd", team: "a" }),
        ),
        "admitted",
      );
    });

    it("only warn about mirror pods while the cluster has one with labels, and never go back to that", async () => {
      const own = await mirrorPod(scene, "default", { app: "web" });
      await scene.kubelet.request(own);

      const [warning] = await enforce();

      assert.match(warning!, /^policy: .* these static pods have labels: default\/static-w1\./);
      assert.equal(await verdictOn(scene.kubelet, own), "admitted");

      await api.delete(Pod, { namespace: "default", name: "static-w1" }, { gracePeriodSeconds: 0 });
      assert.deepEqual(await reconcile(), [
        "update the admission policies for nodes: keelson-kubelet-mirror-pods",
      ]);
      await until(scene.kubelet, own, "keelson-kubelet-mirror-pods");

      await scene.admin.request(own);
      assert.deepEqual(await reconcile(), []);
      await api.delete(Pod, { namespace: "default", name: "static-w1" }, { gracePeriodSeconds: 0 });
    });

    it("leave out a declared label while a kubelet sets it, and never go back to that", async () => {
      const labels = { nodes: ["disk", "rack"], components: [] };
      const setRack = {
        ...patch(w1, { metadata: { labels: { rack: "1" } } }),
        query: { fieldManager: "kubelet" },
      };
      const withRack = register("w1", { labels: { rack: "1" } });
      await scene.kubelet.request(setRack);

      const [warning] = await enforce(labels);

      assert.match(
        warning!,
        /^policy: any node can give itself the label "rack", because the kubelet sets it on w1\./,
      );
      assert.equal(await verdictOn(scene.kubelet, withRack), "admitted");
      assert.equal(
        await verdictOn(scene.kubelet, register("w1", { labels: { disk: "ssd" } })),
        "keelson-kubelet-nodes",
      );

      await api.patch(Node, "w1", { metadata: { labels: { rack: null } } });
      assert.deepEqual(await reconcile({ labels }), [
        "update the admission policies for nodes: keelson-kubelet-nodes",
      ]);
      await until(scene.kubelet, withRack, "keelson-kubelet-nodes");

      await scene.admin.request(setRack);
      assert.deepEqual(await reconcile({ labels }), []);
    });

    /** Returns its warnings, and then its steps. */
    async function reconcile({
      preview = false,
      network = {},
      labels = { nodes: ["disk"], components: [] },
    }: { preview?: boolean; network?: object; labels?: DeclaredLabels | undefined } = {}): Promise<
      readonly string[]
    > {
      const said: string[] = [];
      await reconcileNodePolicies(
        {
          preview,
          signal: new AbortController().signal,
          onIntent: ({ what }) => said.push(what),
          onWarning: ({ kind, message }) => said.push(`${kind}: ${message}`),
        },
        server.client,
        { cluster: { ...cluster, network: { ...cluster.network, ...network } }, labels },
      );
      return said;
    }

    /** Also waits until the API server has loaded the last policy. */
    async function enforce(labels?: DeclaredLabels): Promise<readonly string[]> {
      const said = await reconcile({ labels });
      await until(
        scene.canal,
        await replace(scene, felix, { interfacePrefix: "none" }),
        "keelson-canal-settings",
      );
      return said;
    }

    async function until(client: KubeClient, request: KubeRequest, verdict: string): Promise<void> {
      const probe = async () => (await verdictOn(client, request)) === verdict || undefined;
      await waitFor({ what: `the verdict "${verdict}"`, deadlineMs: 60_000, longestPauseMs: 200, probe });
    }

    async function clientWith(token: string): Promise<KubeClient> {
      const { url, certificate } = server.access;
      const client = await kubeClient({ kubeconfig: kubeconfigFor(url, certificate, token) });
      clients.push(client);
      return client;
    }

    /** The token that the kubelet of w1 would mount into that system pod. */
    async function tokenOf(name: string): Promise<string> {
      const { status } = await server.client.request<{ status: { token: string } }>({
        method: "POST",
        path: `/api/v1/namespaces/kube-system/serviceaccounts/${name}/token`,
        body: { spec: { boundObjectRef: { apiVersion: "v1", kind: "Pod", name } } },
      });
      return status.token;
    }
  });
}

function fixtures(): readonly KubeObject[] {
  const containers = [{ name: "main", image: "example.test/app:1" }];
  const pod = (namespace: string, name: string, nodeName: string, serviceAccountName = "default") => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { namespace, name },
    spec: { nodeName, serviceAccountName, containers },
  });
  const node = (name: string) => {
    const labels = { "keelson.dev/pool": "general", "kubernetes.io/hostname": name };
    const annotations = { "keelson.dev/owner": "id", "keelson.dev/address": `192.0.2.${name.at(-1)}` };
    return {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name, labels, annotations },
    };
  };
  const calico = (kind: string, spec: object) => ({
    apiVersion: "crd.projectcalico.org/v1",
    kind,
    metadata: { name: "default" },
    spec,
  });
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { namespace: "default", name: "default" } },
    ...["w1", "w2"].map(node),
    ...["canal", "kube-proxy"].map((name) => pod("kube-system", name, "w1", name)),
    pod("default", "here", "w1"),
    pod("default", "there", "w2"),
    calico("FelixConfiguration", { logSeverityScreen: "Info", reportingInterval: "0s" }),
    calico("ClusterInformation", { calicoVersion: "v1", datastoreReady: true }),
  ];
}
