// What the change of an object does, beyond its fields. The same rules serve a dry run and a comparison of manifests.
import { holdsSecretsAnnotation } from "../../internal/names/annotations.ts";
import { itemsAt, text, valueAt } from "../../internal/kube/model/fields.ts";
import { isJob } from "../../internal/kube/model/job.ts";
import { keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { allContainers, anyPodTemplateIn } from "../../internal/kube/model/pod-template.ts";
import { diffObjects, type FieldChange, masked, unknownValue } from "../diff.ts";
import { ownMetadataPaths } from "../plan/plan.ts";
import { overwrittenVolumes } from "./overwrites.ts";

/** The change of one object. */
export interface Difference {
  /** The fields that would change. Values of Secrets are masked. */
  readonly changes: readonly FieldChange[];
  /** The ConfigMap or Secret with another hash in its name that this one replaces. `changes` compares the two. @default - none */
  readonly replaces?: string;
  /** Whether its controller replaces its pods. @default false */
  readonly restarts?: boolean;
  /** Whether it is a Job that starts. @default false */
  readonly runs?: boolean;
  /** What it newly opens to clients outside the cluster, such as `node port 30080`. For people to read. @default [] */
  readonly exposes?: readonly string[];
  /** The volumes whose files its pods replace with a backup. @default [] */
  readonly overwrites?: readonly string[];
}

/** Compares two versions of an object. A new ConfigMap or Secret is compared with its predecessor among `dropped`. */
export function differenceOf(
  before: KubeObject | undefined,
  after: KubeObject,
  dropped: readonly KubeObject[] = [],
): Difference {
  const former = before === undefined ? predecessorOf(after, dropped) : undefined;
  const changes = diffObjects(before ?? former, after, { ignore: ownMetadataPaths });
  const open = new Set(before && entrancesOf(before));
  const exposes = [...new Set(entrancesOf(after))].filter((each) => !open.has(each));
  const holdsSecrets = after.metadata.annotations?.[holdsSecretsAnnotation] !== undefined;
  const overwrites = overwrittenVolumes(before, after);
  return {
    changes,
    ...(overwrites.length > 0 && { overwrites }),
    ...(former !== undefined && { replaces: keyOf(former) }),
    ...(restarts(before, after, changes) && { restarts: true }),
    ...(starts(before, after) && { runs: true }),
    ...(exposes.length > 0 && { exposes: holdsSecrets ? [masked] : exposes }),
  };
}

/** The suffixes that keelson's constructs and Kustomize derive from an object's content. */
const contentHash = /-(?:[0-9a-f]{8}|[2456789bcdfghkmt]{10})$/u;

function predecessorOf(object: KubeObject, dropped: readonly KubeObject[]): KubeObject | undefined {
  if (!["ConfigMap", "Secret"].includes(kindOf(object))) return undefined;
  const stemOf = (each: KubeObject): string => keyOf(each).replace(contentHash, "");
  return dropped.find((each) => stemOf(each) === stemOf(object));
}

function starts(before: KubeObject | undefined, after: KubeObject): boolean {
  return isJob(after) && !isSuspended(after) && (before === undefined || isSuspended(before));
}

function isSuspended(job: KubeObject): boolean {
  return valueAt(job, "spec.suspend") === true;
}

function restarts(
  before: KubeObject | undefined,
  after: KubeObject,
  changes: readonly FieldChange[],
): boolean {
  const hasNewTemplate = changes.some(({ path }) => path.startsWith("spec.template."));
  return before !== undefined && rollsOut(before, after) && (hasNewTemplate || resumes(before, after));
}

/** Whether a new pod template replaces running pods. */
function rollsOut(before: KubeObject, after: KubeObject): boolean {
  return (
    anyPodTemplateIn(after) !== undefined &&
    !["batch/Job", "apps/ReplicaSet", "ReplicationController"].includes(kindOf(after)) &&
    [before, after].every((each) => heldPods(after) < countAt(each, "spec.replicas", Infinity))
  );
}

/** Whether pods that were held back get the current template. A manifest has no status to show that they all have it. */
function resumes(before: KubeObject, after: KubeObject): boolean {
  const [updated, all] =
    kindOf(before) === "apps/DaemonSet"
      ? ["status.updatedNumberScheduled", "status.currentNumberScheduled"]
      : ["status.updatedReplicas", "status.replicas"];
  return heldPods(after) < heldPods(before) && countAt(before, updated, 0) < countAt(before, all, Infinity);
}

/** How many pods the controller leaves with an outdated template. */
function heldPods(object: KubeObject): number {
  const holdsAll =
    valueAt(object, "spec.paused") === true || text(object, "spec.updateStrategy.type") === "OnDelete";
  return holdsAll ? Infinity : countAt(object, "spec.updateStrategy.rollingUpdate.partition", 0);
}

function countAt(object: KubeObject, path: string, fallback: number): number {
  const value = valueAt(object, path);
  return typeof value === "number" ? value : fallback;
}

/** The ways in which an object lets clients outside the cluster in. */
function entrancesOf(object: KubeObject): readonly string[] {
  const kind = kindOf(object);
  if (kind === "Service") return serviceEntrances(object);
  if (kind === "networking.k8s.io/Ingress") return ingressEntrances(object);
  if (kind === "networking.k8s.io/NetworkPolicy") return policyEntrances(object);
  if (/^gateway\.networking\.k8s\.io\/\w+Route$/u.test(kind)) return routeEntrances(object);
  if (kind === "gateway.networking.k8s.io/Gateway")
    return itemsAt(object, "spec.listeners").map((each) => `port ${shown(each, "port")} of the gateway`);
  const pod = anyPodTemplateIn(object)?.spec;
  if (pod === undefined) return [];
  if (pod["hostNetwork"] === true) return ["all its ports, on the node's network"];
  return allContainers(pod)
    .flatMap((container) => itemsAt(container, "ports"))
    .filter((port) => valueAt(port, "hostPort"))
    .map((port) => `host port ${shown(port, "hostPort")}`);
}

function serviceEntrances(service: KubeObject): readonly string[] {
  const type = text(service, "spec.type");
  const ranges = itemsAt(service, "spec.loadBalancerSourceRanges");
  const sources = ranges.length === 0 ? [""] : ranges.map((range) => ` from ${String(range)}`);
  return itemsAt(service, "spec.ports").flatMap((each) => {
    const port = `port ${shown(each, "port")}${text(each, "protocol") === "UDP" ? "/UDP" : ""}`;
    return [
      ...(type === "NodePort" ? [`${port} on node port ${shown(each, "nodePort")}`] : []),
      ...(type === "LoadBalancer" ? sources.map((from) => `${port} on a load balancer${from}`) : []),
      ...itemsAt(service, "spec.externalIPs").map((address) => `${port} on ${String(address)}`),
    ];
  });
}

function ingressEntrances(ingress: KubeObject): readonly string[] {
  const rules = itemsAt(ingress, "spec.rules").flatMap((rule) =>
    itemsAt(rule, "http.paths").map((each) => (text(rule, "host") || "*") + text(each, "path")),
  );
  return valueAt(ingress, "spec.defaultBackend") === undefined ? rules : [...rules, "*"];
}

/** A route whose parents are all Services configures a mesh. */
function routeEntrances(route: KubeObject): readonly string[] {
  const gateways = itemsAt(route, "spec.parentRefs").filter((each) => text(each, "kind") !== "Service");
  const hosts = itemsAt(route, "spec.hostnames").map(String);
  const paths = itemsAt(route, "spec.rules").flatMap((rule) =>
    orElse(itemsAt(rule, "matches"), {}).map((match) => text(match, "path.value").replace(/^\/$/u, "")),
  );
  return gateways.flatMap((gateway) =>
    orElse(hosts, "*").flatMap((host) =>
      orElse(paths, "").map((path) => `${host}${path} on gateway ${text(gateway, "name")}`),
    ),
  );
}

function policyEntrances(policy: KubeObject): readonly string[] {
  return itemsAt(policy, "spec.ingress").flatMap((rule) => {
    const peers = itemsAt(rule, "from").map((peer) => text(peer, "ipBlock.cidr"));
    const ports = itemsAt(rule, "ports").map((each) => `port ${shown(each, "port")}`);
    return orElse(peers, "anywhere")
      .filter((source) => source !== "")
      .flatMap((source) => orElse(ports, "all ports").map((port) => `${port} from ${source}`));
  });
}

function shown(part: unknown, path: string): string {
  const value = valueAt(part, path);
  return typeof value === "number" || typeof value === "string" ? String(value) : unknownValue;
}

function orElse<Item>(items: readonly Item[], fallback: Item): readonly Item[] {
  return items.length === 0 ? [fallback] : items;
}
