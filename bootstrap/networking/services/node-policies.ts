import { KubeApi } from "../../../internal/kube/api.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { itemsAt, valueAt } from "../../../internal/kube/model/fields.ts";
import {
  Node,
  Pod,
  ValidatingAdmissionPolicy,
  ValidatingAdmissionPolicyBinding,
} from "../../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { isRecord } from "../../../internal/validation/is-record.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import type { DeclaredLabels, Operation } from "../../core/host/operation.ts";
import { admissionObjects } from "../../../internal/kube/model/admission-policy.ts";
import { canalPolicies } from "./canal-policies.ts";
import { withManagedMetadata } from "./drift.ts";
import {
  eventPolicy,
  isRefusedLabel,
  kubeletNodePolicy,
  labelsAnnotation,
  mirrorPodPolicy,
  mirrorPolicyName,
  nodePolicyName,
} from "./kubelet-policies.ts";
import { readStates } from "./states.ts";

type Reporter = Pick<Operation, "signal" | "preview" | "onIntent" | "onWarning">;

interface Request {
  readonly cluster: Pick<Cluster, "name" | "network" | "cloudProvider">;
  readonly labels?: DeclaredLabels | undefined;
}

/** The step that a preview shows for a cluster without the policies. */
export const installNodePolicies = "install the admission policies for nodes";

/**
 * Applies the policies that keep a node's credentials to that node. A rule that would refuse what the cluster's kubelets
 * already do is left out, with a warning. Nodes can forge that evidence, so it never lifts a rule that is in force.
 */
export async function reconcileNodePolicies(
  { signal, preview, onIntent, onWarning }: Reporter,
  client: KubeClient,
  { cluster, labels = { nodes: [], components: [] } }: Request,
): Promise<void> {
  const api = new KubeApi(client, signal);
  const [ownLabels, ownPods] = await Promise.all([
    labelsOfKubelets(api, labels.nodes),
    labelledMirrorPods(api, labels.components),
  ]);
  for (const message of [...describeLabels(ownLabels), ...describePods(ownPods)])
    onWarning?.({ host: cluster.name, kind: "policy", message });

  const wanted = [
    kubeletNodePolicy(labels.nodes.filter((key) => !ownLabels.has(key))),
    mirrorPodPolicy(labels.components, ownPods.length > 0),
    eventPolicy,
    // Another CNI plugin may have a service account of the same name.
    ...(cluster.network.cni === "canal" ? canalPolicies(cluster) : []),
  ]
    .flatMap(admissionObjects)
    .map(withManagedMetadata);
  const stateOf = await readStates(client, wanted, signal);
  const changed = wanted.filter((object) => stateOf(object) !== "same");
  if (changed.length === 0) return;
  const isNew = wanted.every((object) => stateOf(object) === "missing");
  const names = [...new Set(changed.map(({ metadata }) => metadata.name))].join(", ");
  const what = isNew ? installNodePolicies : `update the admission policies for nodes: ${names}`;
  onIntent({ host: cluster.name, what });
  if (!preview) await applyObjects(client, changed, { fieldManager: "keelson", signal });
}

/** The declared labels that are not protected yet and that kubelets have set, each with the names of their Nodes. */
async function labelsOfKubelets(
  api: KubeApi,
  declared: readonly string[],
): Promise<ReadonlyMap<string, readonly string[]>> {
  if (declared.length === 0) return new Map();
  const policy = await api.get(ValidatingAdmissionPolicy, nodePolicyName);
  const inForce = policy?.metadata.annotations?.[labelsAnnotation]?.split(",") ?? [];
  const open = declared.filter((key) => !inForce.includes(key));
  const nodes = open.length === 0 ? [] : await api.list(Node, { metadataOnly: true });
  const namesWith = (key: string): readonly string[] =>
    nodes.filter((node) => isSetByKubelet(node, key)).map(({ metadata }) => metadata.name);
  return new Map(open.map((key) => [key, namesWith(key)] as const).filter(([, names]) => names.length > 0));
}

/** By `--node-labels`, or for a CSI driver. */
function isSetByKubelet({ metadata: { managedFields = [] } }: KubeObject, key: string): boolean {
  return managedFields.some(({ manager, fieldsV1 }) => {
    const labels = valueAt(fieldsV1, "f:metadata.f:labels");
    return manager === "kubelet" && isRecord(labels) && `f:${key}` in labels;
  });
}

/** The mirror pods that their policy would refuse, unless it is in force. */
async function labelledMirrorPods(api: KubeApi, componentLabels: readonly string[]): Promise<readonly Pod[]> {
  const binding = await api.get(ValidatingAdmissionPolicyBinding, mirrorPolicyName);
  if (itemsAt(binding, "spec.validationActions").includes("Deny")) return [];
  return (await api.list(Pod, { metadataOnly: true })).filter(
    ({ metadata: { namespace, annotations = {}, labels = {} } }) =>
      "kubernetes.io/config.mirror" in annotations &&
      Object.keys(labels).some((key) => isRefusedLabel(key, namespace, componentLabels)),
  );
}

function describeLabels(labels: ReadonlyMap<string, readonly string[]>): readonly string[] {
  return [...labels].map(
    ([key, nodes]) =>
      `any node can give itself the label "${key}", because the kubelet sets it on ${nodes.join(", ")}. Remove it from the kubelet's --node-labels, run \`kubectl label node ${nodes.join(" ")} ${key}-\`, and update the stack. If a CSI driver sets it, remove it from the program instead`,
  );
}

function describePods(pods: readonly Pod[]): readonly string[] {
  if (pods.length === 0) return [];
  const names = pods.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`).join(", ");
  return [
    `any node can create pods that Services select, because these static pods have labels: ${names}. Remove their labels or replace them with a DaemonSet, and update the stack`,
  ];
}
