// Relates webhook configurations and APIServices to the workloads that answer for them.
import { isRecord } from "../../validation/is-record.ts";
import { includesAny, itemsAt, text, valueAt } from "./fields.ts";
import { selects } from "./label-selector.ts";
import { groupOf, kindOf } from "./object-id.ts";
import type { KubeObject } from "./object.ts";
import { anyPodTemplateIn, podTemplateIn } from "./pod-template.ts";

/** The kinds that make the API server call a Service. */
const registrations = new Set([
  "admissionregistration.k8s.io/MutatingWebhookConfiguration",
  "admissionregistration.k8s.io/ValidatingWebhookConfiguration",
  "apiregistration.k8s.io/APIService",
]);
const serverKinds = new Set(["apps/Deployment", "apps/StatefulSet", "apps/DaemonSet"]);

/** The workloads that serve a webhook configuration or an APIService, and their Services. Empty for other kinds. */
export function serversOf(registration: KubeObject, objects: readonly KubeObject[]): readonly KubeObject[] {
  if (!registrations.has(kindOf(registration))) return [];
  const hooks = itemsAt(registration, "webhooks").map((hook) => valueAt(hook, "clientConfig.service"));
  return [...hooks, valueAt(registration, "spec.service")]
    .map((reference) => backendsOf(reference, objects))
    .flatMap((found) => (found.length > 1 ? found : []));
}

/** The Service that a reference such as a webhook's `clientConfig.service` names, followed by the workloads that it selects. */
export function backendsOf(reference: unknown, objects: readonly KubeObject[]): readonly KubeObject[] {
  const local = objects.filter(({ metadata }) => metadata.namespace === text(reference, "namespace"));
  const service = local.find(
    (each) => kindOf(each) === "Service" && each.metadata.name === text(reference, "name"),
  );
  if (service === undefined || !isRecord(valueAt(service, "spec.selector"))) return [];
  return [service, ...selectedWorkloads(service, local)];
}

/** The Deployments, StatefulSets and DaemonSets whose pods a Service selects. */
export function selectedWorkloads(
  service: KubeObject,
  objects: readonly KubeObject[],
): readonly KubeObject[] {
  const matchLabels = valueAt(service, "spec.selector");
  return objects.filter(
    (each) =>
      serverKinds.has(kindOf(each)) &&
      each.metadata.namespace === service.metadata.namespace &&
      selects({ matchLabels }, podTemplateIn(each)?.labels),
  );
}

/**
 * Whether the servers of a webhook configuration or an APIService may become ready only after it exists. Many
 * controllers first write their CA into it, or have another pod do so. That takes RBAC permissions, so this is true if
 * the app grants any on it, or if its permissions cannot be seen.
 */
export function mayAwaitRegistration(registration: KubeObject, objects: readonly KubeObject[]): boolean {
  const servers = serversOf(registration, objects);
  if (servers.length === 0) return false;
  const named = (kind: string, name: string, namespace?: string): boolean =>
    objects.some(
      (each) =>
        each.kind === kind &&
        each.metadata.name === name &&
        (namespace === undefined || each.metadata.namespace === namespace),
    );
  const hasForeignAccount = (server: KubeObject): boolean => {
    const account = text(podTemplateIn(server)?.spec, "serviceAccountName") || "default";
    return account !== "default" && !named("ServiceAccount", account, server.metadata.namespace);
  };
  const bindsForeignRole = (object: KubeObject): boolean => {
    const role = text(object, "roleRef.name");
    // Every extension API server has this role, which only allows it to review tokens and access.
    return (
      object.kind === "ClusterRoleBinding" && role !== "system:auth-delegator" && !named("ClusterRole", role)
    );
  };
  return (
    servers.some(hasForeignAccount) ||
    objects.some((object) => bindsForeignRole(object) || grantsAccess(object, registration))
  );
}

/** Whether an object is a webhook configuration that may change the app's other pods, as a sidecar injector does. */
export function mayInjectInto(configuration: KubeObject, objects: readonly KubeObject[]): boolean {
  if (configuration.kind !== "MutatingWebhookConfiguration") return false;
  const rules = itemsAt(configuration, "webhooks").flatMap((hook) => itemsAt(hook, "rules"));
  const servers = serversOf(configuration, objects);
  return (
    rules.some((rule) => includesAny(rule, "apiGroups", ["*", "", "apps", "batch"])) &&
    objects.some((each) => anyPodTemplateIn(each) !== undefined && !servers.includes(each))
  );
}

function grantsAccess(role: KubeObject, { apiVersion, kind }: KubeObject): boolean {
  const covers = (rule: unknown): boolean =>
    includesAny(rule, "apiGroups", ["*", groupOf(apiVersion)]) &&
    includesAny(rule, "resources", ["*", `${kind.toLowerCase()}s`]);
  return role.kind === "ClusterRole" && ("aggregationRule" in role || itemsAt(role, "rules").some(covers));
}
