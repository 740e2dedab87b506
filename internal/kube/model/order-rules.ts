// The one table of which kinds come before which. Stages follow its ranks, and Pulumi's `dependsOn` follows its rules.
import { itemsAt, valueAt } from "./fields.ts";
import { selects } from "./label-selector.ts";
import { groupOf, kindOf } from "./object-id.ts";
import type { KubeObject } from "./object.ts";
import { serversOf } from "./order-webhooks.ts";
import { anyPodTemplateIn, type PodTemplate } from "./pod-template.ts";

/** An object that may need another one. */
interface Dependent {
  readonly object: KubeObject;
  readonly pod: PodTemplate | undefined;
  /** All strings in its pod spec. Charts also name Secrets and ConfigMaps in arguments and variables. */
  readonly words: ReadonlySet<string>;
}

/** Whether a dependent needs an object of the kind that the rule belongs to. */
type Rule = (needed: KubeObject, dependent: Dependent) => boolean;

const [rbac, admission] = ["rbac.authorization.k8s.io", "admissionregistration.k8s.io"];

/** For a kind whose dependents catch up by themselves, and which may become ready only through them. */
const none: Rule = () => false;

/** The kinds in the order in which they are applied. A kind is needed only by kinds of later ranks. */
const ranks: readonly Readonly<Record<string, Rule>>[] = [
  { "apiextensions.k8s.io/CustomResourceDefinition": definesGroup },
  { Namespace: ({ metadata }, { object }) => object.metadata.namespace === metadata.name },
  {
    ResourceQuota: limitsResources,
    LimitRange: limitsResources,
    ServiceAccount: (account, dependent) => isNamedInPod(account, dependent) || hasToken(account, dependent),
    // A default class is assigned when an object is created, so it is needed without being named.
    "scheduling.k8s.io/PriorityClass": anyPod,
    "storage.k8s.io/StorageClass": providesVolumes,
    "networking.k8s.io/IngressClass": (_, { object }) => kindOf(object) === "networking.k8s.io/Ingress",
    "node.k8s.io/RuntimeClass": ({ metadata }, { words }) => words.has(metadata.name),
    "networking.k8s.io/NetworkPolicy": selectsPod,
  },
  {
    Secret: isNamedInPod,
    ConfigMap: isNamedInPod,
    PersistentVolume: none,
    PersistentVolumeClaim: none,
    [`${rbac}/ClusterRole`]: anyPod,
    [`${rbac}/Role`]: anyPod,
  },
  { [`${rbac}/ClusterRoleBinding`]: anyPod, [`${rbac}/RoleBinding`]: anyPod },
  { Service: none, "policy/PodDisruptionBudget": none },
  // All other kinds.
  {},
  // keelson waits for a Canary, which only becomes ready once its autoscaler exists.
  {
    "networking.k8s.io/Ingress": none,
    "autoscaling/HorizontalPodAutoscaler": none,
    "flagger.app/Canary": none,
  },
  { "apiregistration.k8s.io/APIService": none },
  // These could reject everything else, including the pods that serve them.
  {
    [`${admission}/MutatingWebhookConfiguration`]: none,
    [`${admission}/ValidatingWebhookConfiguration`]: none,
    [`${admission}/ValidatingAdmissionPolicy`]: none,
    [`${admission}/ValidatingAdmissionPolicyBinding`]: none,
  },
];
const otherKinds = { rank: ranks.findIndex((kinds) => Object.keys(kinds).length === 0), rule: none };
const byKind = new Map(
  ranks.flatMap((kinds, rank) =>
    Object.entries(kinds).map(([kind, rule]) => [kind, { rank, rule }] as const),
  ),
);

/** The position of an object's kind in the apply order, from 0. */
export function rankOf(object: KubeObject): number {
  return (byKind.get(kindOf(object)) ?? otherKinds).rank;
}

/** Whether an object is a CRD. */
export function isCrd(object: KubeObject): boolean {
  return rankOf(object) === 0;
}

/** Whether an object is a CRD or a Namespace, without which others cannot exist. */
export function isFoundation(object: KubeObject): boolean {
  return rankOf(object) <= 1;
}

/** For each object, the indexes of the objects that its contents need. All of them have a lower rank. */
export function impliedDependencies(objects: readonly KubeObject[]): readonly (readonly number[])[] {
  const kinds = objects.map((needed) => ({ needed, ...(byKind.get(kindOf(needed)) ?? otherKinds) }));
  return objects.map((object) => {
    const pod = anyPodTemplateIn(object);
    const dependent = { object, pod, words: new Set(stringsIn(pod?.spec)) };
    const [own, servers] = [rankOf(object), serversOf(object, objects)];
    return kinds.flatMap(({ needed, rank, rule }, index) =>
      rank < own && (rule(needed, dependent) || servers.includes(needed)) ? [index] : [],
    );
  });
}

function definesGroup(crd: KubeObject, { object }: Dependent): boolean {
  return groupOf(object.apiVersion) === valueAt(crd, "spec.group");
}

function anyPod(_: KubeObject, { pod }: Dependent): boolean {
  return pod !== undefined;
}

function limitsResources(limit: KubeObject, { object, pod }: Dependent): boolean {
  return isBeside(limit, object) && (pod !== undefined || claimsOf(object).length > 0);
}

function isNamedInPod(needed: KubeObject, { object, words }: Dependent): boolean {
  return isBeside(needed, object) && words.has(needed.metadata.name);
}

/** Kubernetes deletes the Secret of a token whose ServiceAccount does not exist. */
function hasToken(account: KubeObject, { object }: Dependent): boolean {
  const owner = object.metadata.annotations?.["kubernetes.io/service-account.name"];
  return isBeside(account, object) && owner === account.metadata.name;
}

/** A NetworkPolicy without a podSelector applies to all pods. */
function selectsPod(policy: KubeObject, { object, pod }: Dependent): boolean {
  const selector = valueAt(policy, "spec.podSelector") ?? {};
  return pod !== undefined && isBeside(policy, object) && selects(selector, pod.labels);
}

function providesVolumes({ metadata: { name, annotations } }: KubeObject, { object }: Dependent): boolean {
  const isDefault = annotations?.["storageclass.kubernetes.io/is-default-class"] === "true";
  const named = claimsOf(object).map((claim) => valueAt(claim, "spec.storageClassName"));
  return named.includes(name) || (isDefault && named.includes(undefined));
}

function claimsOf(object: KubeObject): readonly unknown[] {
  return object.kind === "PersistentVolumeClaim" ? [object] : itemsAt(object, "spec.volumeClaimTemplates");
}

function isBeside(one: KubeObject, other: KubeObject): boolean {
  return one.metadata.namespace === other.metadata.namespace;
}

function stringsIn(value: unknown): readonly string[] {
  if (typeof value === "string") return [value];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}
