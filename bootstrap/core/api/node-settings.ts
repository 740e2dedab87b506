import type { Cluster, ClusterHost, Taint } from "../../../clusters/cluster.ts";
import { drainAnnotation } from "../../../internal/kube/drain.ts";
import { controlPlaneLabel, noLoadBalancerLabel } from "../../../internal/names/platform-constants.ts";
import type { ServingFacts } from "../../../clusters/facts.ts";
import type { NodeFacts } from "../host/node-facts.ts";
import { expiresSoon } from "../../security/identity/leaves.ts";

/** The label with the name of a worker's pool. */
export const poolLabel = "keelson.dev/pool";

/** What kubeadm sets on a control plane node to keep apps and load balancer traffic away from it. */
export const dedication = {
  labels: { [noLoadBalancerLabel]: "" },
  taints: [{ key: controlPlaneLabel, effect: "NoSchedule" }],
} as const satisfies Pick<ClusterHost, "labels" | "taints">;

/** The pool to which `maxUnavailable` applies. Undefined for workers without a pool, which count as one pool. Pure. */
export function poolOf({ role, labels }: Pick<ClusterHost, "role" | "labels">): string | undefined {
  return role === "controlPlane" ? controlPlanePool : labels[poolLabel];
}

const controlPlanePool = "control plane";

/** Whether a Node counts towards a pool's `maxUnavailable`. A control plane node does only if it runs apps. Pure. */
export function isInPool({ labels, taints }: NodeFacts, pool: string | undefined): boolean {
  if (!(controlPlaneLabel in labels)) return labels[poolLabel] === pool;
  return pool === controlPlanePool && !taints.some(({ key }) => key === controlPlaneLabel);
}

/** The taint with which a kubelet registers if it expects a cloud controller manager, which then removes it. */
export const uninitializedTaint = "node.cloudprovider.kubernetes.io/uninitialized";

/** A cloud controller sets these in the spelling that its CSI driver and load balancers expect. */
const controllerLabels = ["topology.kubernetes.io/region", "topology.kubernetes.io/zone"];

/** Annotations that keelson keeps on a Node. */
export const ownerAnnotation = "keelson.dev/owner";
export const hostAnnotation = "keelson.dev/host";
/** The host's node address, which is the only one that the node may announce to the pod network. */
export const addressAnnotation = "keelson.dev/address";
export const managedAnnotation = "keelson.dev/managed";
/** Marks a Node that `keelson patch` or `keelson reboot` has not verified yet. Only they return it to service. */
export const maintenanceAnnotation = "keelson.dev/maintenance";
/** Marks a Node that a drain has excluded from load balancers, as opposed to one that a user or kubeadm has. */
export const excludedAnnotation = "keelson.dev/excluded-for-drain";
/**
 * The expiry of the kubelet's serving certificate in ISO 8601, `unread` if the kubelet loads it only at its next start,
 * or `others` if a third party issued it.
 */
export const servingAnnotation = "keelson.dev/serving-certificate";

/** The value of that annotation, or undefined if there is nothing to record. Pure. */
export function servingAnnotationValue(serving: ServingFacts | undefined): string | undefined {
  if (serving === undefined || serving.signer === "kubelet") return undefined;
  if (serving.signer === "others") return serving.signer;
  return serving.isRead ? serving.ends : "unread";
}

/**
 * Records the expiry of the certificate that the kubelet serves. Without one, records that a restart is pending. Pure.
 */
export function servingPatch(ends = "unread"): NodePatch {
  return {
    labels: {},
    annotations: { [servingAnnotation]: ends },
    summary: `annotation ${servingAnnotation}`,
  };
}

/** Whether the kubelet serves a certificate from the cluster CA that is not about to expire. Pure. */
export function hasTrustedServingCertificate({ annotations }: Pick<NodeFacts, "annotations">): boolean {
  const shown = servingCertificateExpiry({ annotations });
  return shown !== undefined && !expiresSoon(shown);
}

/** The expiry of the kubelet's certificate from the cluster CA. Undefined if it has never served one. Pure. */
export function servingCertificateExpiry({
  annotations,
}: Pick<NodeFacts, "annotations">): string | undefined {
  const note = annotations[servingAnnotation] ?? "";
  return /^\d/.test(note) ? note : undefined;
}

/** Whether the host must be visited to issue or renew its serving certificate. Pure. */
export function needsServingCertificate(node: Pick<NodeFacts, "annotations">): boolean {
  return (
    !["others", "unread"].includes(node.annotations[servingAnnotation] ?? "") &&
    !hasTrustedServingCertificate(node)
  );
}

/** The changes that give a Node its desired labels, taints and owner. */
export interface NodePatch {
  readonly labels: Readonly<Record<string, string | null>>;
  readonly taints?: readonly Taint[];
  readonly annotations: Readonly<Record<string, string | null>>;
  /** True if an interrupted drain left the Node cordoned. A cordon that keelson did not set stays. */
  readonly uncordon?: true;
  /** For a Node that registered without one. */
  readonly providerId?: string;
  /** For previews: `labels tier, -zone; taints dedicated`. */
  readonly summary: string;
}

/** The settings of a host and its cluster that show on its Node. */
export type WantedNode = Pick<ClusterHost, "name" | "labels" | "taints" | "providerId"> &
  Partial<Pick<ClusterHost, "nodeAddress">> &
  Pick<Cluster, "cloudProvider"> & {
    /** For a control plane host: `controlPlane.schedulable`, if the program sets it. */
    readonly schedulable?: boolean;
  };

export function wantedNode({
  host,
  cluster: { cloudProvider, controlPlane },
}: {
  readonly host: ClusterHost;
  readonly cluster: Cluster;
}): WantedNode {
  const schedulable = host.role === "controlPlane" ? controlPlane?.schedulable : undefined;
  return {
    ...host,
    ...(cloudProvider && { cloudProvider }),
    ...(schedulable !== undefined && { schedulable }),
  };
}

/**
 * Compares a Node with its desired state, and returns undefined if they match. Only labels and taints that keelson set
 * are ever removed, and kubeadm's from a schedulable control plane; an annotation records their keys. Pure.
 *
 * @param serving the value of the serving certificate annotation, or undefined to leave it unchanged
 */
export function nodePatch(
  host: WantedNode,
  clusterId: string,
  node: NodeFacts,
  serving?: string,
): NodePatch | undefined {
  const before = parseManaged(node.annotations[managedAnnotation]);
  const isExternal = host.cloudProvider === "external";
  const { set, removed } = withDedication(host, before);
  const isExcluded = isLeftOver(node, excludedAnnotation);
  const owned = [...removed.labels, ...(isExcluded ? [noLoadBalancerLabel] : [])];
  const labels = labelChanges(set.labels, node.labels, owned, isExternal ? controllerLabels : []);
  const taints = taintChanges(set.taints, node.taints, [...removed.taints, ...leftoverTaints(host, before)]);
  const providerId = node.providerId === undefined ? host.providerId : undefined;
  const wanted = {
    [ownerAnnotation]: clusterId,
    [hostAnnotation]: host.name,
    ...(host.nodeAddress !== undefined && { [addressAnnotation]: host.nodeAddress }),
    [managedAnnotation]: JSON.stringify(managedOf(host)),
    ...(serving !== undefined && { [servingAnnotation]: serving }),
  };
  const uncordon = isLeftOver(node, drainAnnotation);
  const annotations = {
    ...Object.fromEntries(Object.entries(wanted).filter(([key, value]) => node.annotations[key] !== value)),
    ...(uncordon && { [drainAnnotation]: null }),
    ...(isExcluded && { [excludedAnnotation]: null }),
  };
  const spec = {
    ...(taints && { taints }),
    ...(uncordon && { uncordon }),
    ...(providerId && { providerId }),
  };
  if (Object.keys({ ...labels, ...annotations, ...spec }).length === 0) return undefined;
  return { labels, ...spec, annotations, summary: summarise({ labels, ...spec, annotations }) };
}

/** Whether a Node has an annotation from an interrupted drain that no other command will finish. */
function isLeftOver({ annotations }: NodeFacts, annotation: string): boolean {
  return annotation in annotations && !(maintenanceAnnotation in annotations);
}

interface Managed {
  readonly labels: readonly string[];
  readonly taints: readonly string[];
  readonly cloudProvider?: string | undefined;
  readonly schedulable?: boolean | undefined;
}

/** Whether keelson has made a control plane's Node schedulable. Pure. */
export function wasMadeSchedulable({ annotations }: NodeFacts): boolean {
  return parseManaged(annotations[managedAnnotation]).schedulable === true;
}

/** Nothing else removes the cloud controller's taint once it is turned off. */
function leftoverTaints({ cloudProvider }: WantedNode, before: Managed): readonly string[] {
  return before.cloudProvider !== undefined && cloudProvider === undefined
    ? [`${uninitializedTaint}:NoSchedule`]
    : [];
}

function managedOf({ labels, taints, cloudProvider, schedulable }: WantedNode): Managed {
  return {
    labels: Object.keys(labels).sort(),
    taints: taints.map(taintId).sort(),
    ...(cloudProvider && { cloudProvider }),
    ...(schedulable === true && { schedulable }),
  };
}

/**
 * The labels and taints to set, and the keys of those to remove unless they are set. If the program says nothing about
 * `schedulable`, kubeadm's come back only where keelson removed them: an admin may have done so to run apps there.
 */
function withDedication(
  { labels, taints, schedulable }: WantedNode,
  before: Managed,
): { readonly set: Pick<ClusterHost, "labels" | "taints">; readonly removed: Managed } {
  if (schedulable === true) {
    const removed = {
      labels: [...before.labels, ...Object.keys(dedication.labels)],
      taints: [...before.taints, ...dedication.taints.map(taintId)],
    };
    return { set: { labels, taints }, removed };
  }
  if (schedulable === undefined && before.schedulable !== true)
    return { set: { labels, taints }, removed: before };
  const missing = dedication.taints.filter((taint) => !taints.map(taintId).includes(taintId(taint)));
  return {
    set: { labels: { ...dedication.labels, ...labels }, taints: [...missing, ...taints] },
    removed: before,
  };
}

/** Workers could write the annotation before the cluster had its admission policies, so it never takes a control plane node's role or taint away. */
function parseManaged(text: string | undefined): Managed {
  const removable = (keys: readonly string[] = []): readonly string[] =>
    keys.filter(
      (key) =>
        key !== controlPlaneLabel && !dedication.taints.map(taintId).includes(key) && typeof key === "string",
    );
  try {
    const { labels, taints, cloudProvider, schedulable } = JSON.parse(text ?? "{}") as Partial<Managed>;
    return { labels: removable(labels), taints: removable(taints), cloudProvider, schedulable };
  } catch {
    return { labels: [], taints: [] };
  }
}

/** The `shared` labels are set only if they are missing. */
function labelChanges(
  wanted: Readonly<Record<string, string>>,
  has: Readonly<Record<string, string>>,
  owned: readonly string[],
  shared: readonly string[],
): Record<string, string | null> {
  const set = Object.entries(wanted).filter(
    ([key, value]) => has[key] !== value && !(key in has && shared.includes(key)),
  );
  const gone = owned.filter((key) => !(key in wanted) && key in has);
  return Object.fromEntries([...set, ...gone.map((key) => [key, null] as const)]);
}

/** A patch replaces the whole list of taints, so it must include those that others set. */
function taintChanges(
  wanted: readonly Taint[],
  has: readonly Taint[],
  owned: readonly string[],
): readonly Taint[] | undefined {
  const ids = new Set(wanted.map(taintId));
  const kept = has.filter((taint) => !ids.has(taintId(taint)) && !owned.includes(taintId(taint)));
  const next = [...kept, ...wanted];
  const serialize = (taints: readonly Taint[]): string => taints.map(formatTaint).sort().join();
  return serialize(next) === serialize(has) ? undefined : next;
}

function taintId({ key, effect }: Taint): string {
  return `${key}:${effect}`;
}

function formatTaint(taint: Taint): string {
  return `${taintId(taint)}=${taint.value ?? ""}`;
}

function summarise({ labels, taints, annotations, providerId }: Omit<NodePatch, "summary">): string {
  const keys = Object.entries(labels).map(([key, value]) => (value === null ? `-${key}` : key));
  // Kubernetes sets and removes its own taints while a node starts, so a preview cannot predict them.
  const lasting = taints?.map(({ key }) => key).filter((key) => !key.startsWith("node.kubernetes.io/"));
  return (
    [
      ...(ownerAnnotation in annotations || hostAnnotation in annotations ? ["owner annotations"] : []),
      ...(keys.length > 0 ? [`labels ${keys.join(", ")}`] : []),
      ...(lasting ? [`taints ${lasting.join(", ") || "none"}`] : []),
      ...(providerId === undefined ? [] : [`providerID ${providerId}`]),
      ...(drainAnnotation in annotations ? ["uncordon"] : []),
    ].join("; ") ||
    `annotation ${[servingAnnotation, addressAnnotation].find((key) => key in annotations) ?? managedAnnotation}`
  );
}
