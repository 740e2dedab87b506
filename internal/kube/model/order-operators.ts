import type { KubeObject } from "./object.ts";
import { includesAny, itemsAt, text, valueAt } from "./fields.ts";
import { isCustomResource, keyOf, kindOf } from "./object-id.ts";
import { backendsOf } from "./order-webhooks.ts";
import { podTemplateIn } from "./pod-template.ts";

/** The objects that must work before a custom resource is applied. */
export interface Operator {
  /** The workloads whose RBAC permissions let them write the resource's status. */
  readonly controllers: readonly KubeObject[];
  /** The admission webhooks for its API group, and the Services and workloads behind them and its conversion webhook. */
  readonly webhooks: readonly KubeObject[];
}

/** Finds the operator of each custom resource whose CRD is among these objects, by the resource's key. */
export function findOperators(objects: readonly KubeObject[]): ReadonlyMap<string, Operator> {
  const byKind = Map.groupBy(objects, kindOf);
  const all: Lookup = (...kinds) => kinds.flatMap((kind) => byKind.get(kind) ?? []);
  return new Map(
    all("apiextensions.k8s.io/CustomResourceDefinition").flatMap((crd) => {
      const resources = all(`${text(crd, "spec.group")}/${text(crd, "spec.names.kind")}`);
      if (resources.length === 0) return [];
      const operator = { controllers: controllersOf(crd, all), webhooks: [...new Set(webhooksOf(crd, all))] };
      return resources.map((resource) => [keyOf(resource), operator] as const);
    }),
  );
}

/** Like `findOperators`, with the keys of each operator's objects. */
export function operatorsOf(objects: readonly KubeObject[]): ReadonlyMap<string, readonly string[]> {
  return new Map(
    [...findOperators(objects)].map(([key, { controllers, webhooks }]) => [
      key,
      [...controllers, ...webhooks].map(keyOf),
    ]),
  );
}

/** Whether an object is of a kind that operators run as. */
export function isOperatorWorkload(object: KubeObject): boolean {
  return workloadKinds.includes(kindOf(object));
}

/**
 * Like `operatorsOf`, for live objects that are being deleted. Nothing says who removes a finalizer, so a custom
 * resource that has one needs every workload.
 */
export function finalizersOf(objects: readonly KubeObject[]): ReadonlyMap<string, readonly string[]> {
  const workloads = objects.filter(isOperatorWorkload).map(keyOf);
  const found = new Map(operatorsOf(objects));
  for (const object of objects) {
    const key = keyOf(object);
    if ((isCustomResource(object) || found.has(key)) && (object.metadata.finalizers ?? []).length > 0)
      found.set(key, [...(found.get(key) ?? []), ...workloads]);
  }
  return found;
}

type Lookup = (...kinds: readonly string[]) => readonly KubeObject[];

const workloadKinds = ["apps/Deployment", "apps/StatefulSet"];
const rbac = "rbac.authorization.k8s.io";

function controllersOf(crd: KubeObject, all: Lookup): readonly KubeObject[] {
  const writesStatus = (rule: unknown): boolean =>
    includesAny(rule, "apiGroups", [text(crd, "spec.group")]) &&
    includesAny(rule, "resources", ["*", "*/status", `${text(crd, "spec.names.plural")}/status`]) &&
    includesAny(rule, "verbs", ["*", "update", "patch"]);
  const roles = all(`${rbac}/Role`, `${rbac}/ClusterRole`).filter((role) =>
    itemsAt(role, "rules").some(writesStatus),
  );
  const accounts = all(`${rbac}/RoleBinding`, `${rbac}/ClusterRoleBinding`)
    .filter((binding) =>
      roles.some(
        ({ kind, metadata }) =>
          text(binding, "roleRef.kind") === kind && text(binding, "roleRef.name") === metadata.name,
      ),
    )
    .flatMap((binding) =>
      itemsAt(binding, "subjects").map(
        (subject) =>
          `${text(subject, "namespace") || text(binding, "metadata.namespace")}/${text(subject, "name")}`,
      ),
    );
  return all(...workloadKinds).filter((workload) =>
    accounts.includes(
      `${text(workload, "metadata.namespace")}/${text(podTemplateIn(workload)?.spec, "serviceAccountName") || "default"}`,
    ),
  );
}

function webhooksOf(crd: KubeObject, all: Lookup): readonly KubeObject[] {
  const configurations = ["Mutating", "Validating"].flatMap((type) =>
    all(`admissionregistration.k8s.io/${type}WebhookConfiguration`),
  );
  const servers = all("Service", ...workloadKinds);
  const admitting = configurations.flatMap((configuration) =>
    itemsAt(configuration, "webhooks")
      .filter((hook) =>
        itemsAt(hook, "rules").some((rule) => includesAny(rule, "apiGroups", [text(crd, "spec.group")])),
      )
      .flatMap((hook) => [configuration, ...backendsOf(valueAt(hook, "clientConfig.service"), servers)]),
  );
  return [...admitting, ...backendsOf(valueAt(crd, "spec.conversion.webhook.clientConfig.service"), servers)];
}
