// The writes that a node's credentials need, and those that would reach beyond it. All are dry runs.
import type { KubeClient } from "../../../internal/kube/client.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { KubeRequest } from "../../../internal/kube/request.ts";

/** A cluster with Canal's objects, two Nodes and a pod on each. */
export interface Scene {
  readonly admin: KubeClient;
  /** The clients with the credentials of `node`. */
  readonly kubelet: KubeClient;
  readonly canal: KubeClient;
  readonly node: string;
  readonly otherNode: string;
  /** The API paths of a pod on each of them. */
  readonly pod: string;
  readonly otherPod: string;
  /** The key of a label that the program gives to a host. @default - it has none */
  readonly label?: string;
}

/** By what each write does. */
export type Writes = Readonly<Record<string, readonly [KubeClient, KubeRequest]>>;

const calico = "/apis/crd.projectcalico.org/v1";
const labels = (values: object): object => ({ metadata: { labels: values } });
const annotations = (values: object): object => ({ metadata: { annotations: values } });
const finalizer = { metadata: { finalizers: ["example.com/stay"] } };

export function patch(path: string, body: object): KubeRequest {
  return { method: "PATCH", path, body, contentType: "application/merge-patch+json" };
}

/** Sends a dry run. Returns "admitted", or the name of the policy that has refused it, and throws any other refusal. */
export async function verdictOn(client: KubeClient, request: KubeRequest): Promise<string> {
  try {
    await client.request({ ...request, query: { dryRun: "All" } });
    return "admitted";
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    // Admission comes first.
    if (error.reason === "AlreadyExists") return "admitted";
    const [, policy] =
      /ValidatingAdmissionPolicy '(.+?)' .* denied request: (?!expression)/.exec(error.serverMessage) ?? [];
    if (policy === undefined) throw error;
    return policy;
  }
}

/** The names of the writes that a policy refuses, and of the others. */
export async function tryWrites(writes: Writes): Promise<Record<"admitted" | "refused", string[]>> {
  const found = { admitted: [] as string[], refused: [] as string[] };
  for (const [name, [client, request]] of Object.entries(writes))
    found[(await verdictOn(client, request)) === "admitted" ? "admitted" : "refused"].push(name);
  return found;
}

/** From the sources of the kubelet, flannel 0.28, and Calico 3.29 and 3.32. */
export async function neededWrites(scene: Scene): Promise<Writes> {
  const { kubelet, canal, node, pod } = scene;
  const own = `/api/v1/nodes/${node}`;
  const { metadata } = await scene.admin.request<KubeObject>({ path: own });
  const lease = {
    "flannel.alpha.coreos.com/backend-data": '{"VNI":1}',
    "flannel.alpha.coreos.com/public-ip": metadata.annotations!["keelson.dev/address"],
  };
  const condition = { type: "NetworkUnavailable", status: "False", reason: "FlannelIsUp" };
  const defaults = { "kubernetes.io/hostname": node, "kubernetes.io/os": "linux" };
  return {
    "the kubelet registers": [kubelet, register(node, { labels: defaults })],
    "the kubelet reports its addresses": [
      kubelet,
      patch(`${own}/status`, { status: { addresses: [{ type: "Hostname", address: node }] } }),
    ],
    "the kubelet registers a CSI driver": [
      kubelet,
      patch(`${own}/status`, {
        metadata: {
          labels: { "topology.csi.example.com/zone": "a", "topology.kubernetes.io/zone": "a" },
          annotations: { "csi.volume.kubernetes.io/nodeid": "{}" },
        },
      }),
    ],
    "the renewal timer reports the certificate's expiry": [
      kubelet,
      patch(own, annotations({ "keelson.dev/serving-certificate": "2099-01-01T00:00:00.000Z" })),
    ],
    "a shutdown script cordons its node": [kubelet, patch(own, { spec: { unschedulable: true } })],
    "the kubelet mirrors a pod of kubeadm": [
      kubelet,
      await mirrorPod(scene, "kube-system", { component: "etcd", tier: "control-plane" }),
    ],
    "the kubelet mirrors a pod without labels": [kubelet, await mirrorPod(scene, "default", {})],
    "the kubelet writes an Event": [kubelet, event("v1", { source: { component: "kubelet", host: node } })],
    "flannel takes its lease": [canal, patch(`${own}/status`, annotations(lease))],
    "flannel sets its condition": [canal, patch(`${own}/status`, { status: { conditions: [condition] } })],
    "Felix annotates its Node": [
      canal,
      patch(`${own}/status`, annotations({ "projectcalico.org/IPv4IPIPTunnelAddr": "10.244.1.1" })),
    ],
    "the CNI plugin annotates its pod": [
      canal,
      patch(`${pod}/status`, annotations({ "cni.projectcalico.org/podIP": "10.244.1.5/32" })),
    ],
    "Calico records its version": [
      canal,
      await replace(scene, `${calico}/clusterinformations/default`, { calicoVersion: "v9" }),
    ],
    "Calico creates Felix's settings": [canal, createCalico("FelixConfiguration", "default")],
    "Calico creates the BGP settings": [canal, createCalico("BGPConfiguration", "default")],
    "Calico creates a tier": [canal, createCalico("Tier", "kube-admin")],
  };
}

/** Without keelson's policies, Kubernetes admits each of these. */
export async function dangerousWrites(scene: Scene): Promise<Writes> {
  const { kubelet, canal, node, otherNode, pod, otherPod, label } = scene;
  const [own, other] = [`/api/v1/nodes/${node}`, `/api/v1/nodes/${otherNode}`];
  const ownerReferences = [{ apiVersion: "v1", kind: "Namespace", name: "gone", uid: "1" }];
  const foreign = { component: "kubelet", host: otherNode };
  // The workers of a LocalCluster are in none.
  const isInPool =
    "keelson.dev/pool" in ((await scene.admin.request<KubeObject>({ path: own })).metadata.labels ?? {});
  const ofOwnNode = {
    "changes its pool": labels({ "keelson.dev/pool": "other" }),
    ...(isInPool && { "leaves its pool": labels({ "keelson.dev/pool": null }) }),
    "takes another node's hostname": labels({ "kubernetes.io/hostname": otherNode }),
    "drops its hostname": labels({ "kubernetes.io/hostname": null }),
    "forges a record of keelson": annotations({ "keelson.dev/draining": "true" }),
    "removes a record of keelson": annotations({ "keelson.dev/owner": null }),
    "announces another address": annotations({ "flannel.alpha.coreos.com/public-ip": "192.0.2.99" }),
    "overrides its address": annotations({ "flannel.alpha.coreos.com/public-ip-overwrite": "192.0.2.99" }),
    "blocks its Node's deletion": finalizer,
    ...(label !== undefined && { "takes a declared label": labels({ [label]: "forged" }) }),
  };
  const senders = [
    ["the kubelet", kubelet, own],
    ["the kubelet, through the status,", kubelet, `${own}/status`],
    ["Canal", canal, `${own}/status`],
  ] as const;
  const generated = senders.flatMap(([who, client, path]) =>
    Object.entries(ofOwnNode).map(([what, body]) => [`${who} ${what}`, [client, patch(path, body)]] as const),
  );
  return {
    ...Object.fromEntries(generated),
    "the kubelet registers in a pool": [kubelet, register(node, { labels: { "keelson.dev/pool": "other" } })],
    "the kubelet registers with a pod CIDR": [kubelet, register(node, {}, { podCIDR: "10.244.0.0/24" })],
    "the kubelet mirrors an app's pod": [kubelet, await mirrorPod(scene, "default", { tier: "web" })],
    "the kubelet mirrors CoreDNS": [
      kubelet,
      await mirrorPod(scene, "kube-system", { "k8s-app": "kube-dns" }),
    ],
    "the kubelet writes another kubelet's Event": [kubelet, event("v1", { source: foreign })],
    "Canal annotates another Node": [
      canal,
      patch(`${other}/status`, annotations({ "flannel.alpha.coreos.com/public-ip": "192.0.2.1" })),
    ],
    "Canal makes its node a control plane": [
      canal,
      patch(`${own}/status`, labels({ "node-role.kubernetes.io/control-plane": "" })),
    ],
    "Canal gives its Node an owner": [canal, patch(`${own}/status`, { metadata: { ownerReferences } })],
    "Canal annotates another node's pod": [
      canal,
      patch(`${otherPod}/status`, annotations({ "cni.projectcalico.org/podIP": "" })),
    ],
    "Canal relabels its pod": [canal, patch(`${pod}/status`, labels({ app: "other" }))],
    "Canal changes Felix on all nodes": [
      canal,
      await replace(scene, `${calico}/felixconfigurations/default`, { interfacePrefix: "none" }),
    ],
    "Canal changes Felix on another node": [canal, createCalico("FelixConfiguration", `node.${otherNode}`)],
    "Canal adds a tier": [canal, createCalico("Tier", "first")],
    "Canal pauses the pod network": [
      canal,
      await replace(scene, `${calico}/clusterinformations/default`, { datastoreReady: false }),
    ],
  };
}

/** The request with which a kubelet creates its Node. */
export function register(name: string, metadata: object, spec: object = {}): KubeRequest {
  return { method: "POST", path: "/api/v1/nodes", body: { metadata: { name, ...metadata }, spec } };
}

/** The request with which a kubelet shows a static pod in the API. */
export async function mirrorPod(
  { admin, node }: Pick<Scene, "admin" | "node">,
  namespace: string,
  podLabels: object,
): Promise<KubeRequest> {
  const { uid } = (await admin.request<KubeObject>({ path: `/api/v1/nodes/${node}` })).metadata;
  const metadata = {
    name: `static-${node}`,
    labels: podLabels,
    annotations: { "kubernetes.io/config.mirror": "1" },
    ownerReferences: [{ apiVersion: "v1", kind: "Node", name: node, uid, controller: true }],
  };
  const spec = { nodeName: node, containers: [{ name: "main", image: "example.test/app:1" }] };
  return { method: "POST", path: `/api/v1/namespaces/${namespace}/pods`, body: { metadata, spec } };
}

/** The request that creates the Event "failed-mount", in either of its API groups. */
export function event(apiVersion: "v1" | "events.k8s.io/v1", fields: object): KubeRequest {
  const about = { kind: "Pod", namespace: "default", name: "etcd-0" };
  const [root, subject] = apiVersion === "v1" ? ["api", "involvedObject"] : ["apis", "regarding"];
  const body = { metadata: { name: "failed-mount" }, reason: "FailedMount", [subject]: about, ...fields };
  return { method: "POST", path: `/${root}/${apiVersion}/namespaces/default/events`, body };
}

function createCalico(kind: string, name: string): KubeRequest {
  const body = { apiVersion: "crd.projectcalico.org/v1", kind, metadata: { name }, spec: {} };
  return { method: "POST", path: `${calico}/${kind.toLowerCase()}s`, body };
}

/** The request that replaces an object with one that has these fields in its `spec`. */
export async function replace(
  { admin }: Pick<Scene, "admin">,
  path: string,
  spec: object,
): Promise<KubeRequest> {
  const live = await admin.request<{ readonly spec: object }>({ path });
  return { method: "PUT", path, body: { ...live, spec: { ...live.spec, ...spec } } };
}
