// Builds the objects of a controller that has no chart.
import type { Chart } from "cdk8s";
import { RawObject } from "../../constructs/index.ts";
import type { Installation } from "./vendor.ts";

/** An API group, and its resources and verbs, separated by spaces. */
export type Rule = readonly [group: string, resources: string, verbs: string];

/** Gives a ServiceAccount permissions in the whole cluster, or in one namespace. */
export function grant(chart: Chart, account: string, rules: readonly Rule[], namespace?: string): void {
  const kind = namespace === undefined ? "ClusterRole" : "Role";
  const name = `${chart.namespace ?? ""}-${account}`;
  const common = {
    apiVersion: "rbac.authorization.k8s.io/v1",
    metadata: { name, ...(namespace !== undefined && { namespace }) },
  };
  add(chart, `${account}-${kind}`, {
    ...common,
    kind,
    rules: rules.map(([group, resources, verbs]) => ({
      apiGroups: [group],
      resources: resources.split(" "),
      verbs: verbs.split(" "),
    })),
  });
  add(chart, `${account}-${kind}Binding`, {
    ...common,
    kind: `${kind}Binding`,
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind, name },
    subjects: [{ kind: "ServiceAccount", name: account, namespace: chart.namespace }],
  });
}

/** Adds a workload and its ServiceAccount. Its pods are in the host's network, where the metadata service answers. */
export function addPods(
  chart: Chart,
  kind: "DaemonSet" | "Deployment",
  name: string,
  annotations: Installation["podAnnotations"],
  pod: object,
): void {
  const labels = { "app.kubernetes.io/name": name };
  const priorityClassName = kind === "DaemonSet" ? "system-node-critical" : "system-cluster-critical";
  const spec = { serviceAccountName: name, hostNetwork: true, priorityClassName, ...pod };
  add(chart, `${name}-account`, { apiVersion: "v1", kind: "ServiceAccount", metadata: { name } });
  add(chart, name, {
    apiVersion: "apps/v1",
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels, annotations }, spec } },
  });
}

function add(
  chart: Chart,
  id: string,
  object: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: { readonly name: string };
  } & Readonly<Record<string, unknown>>,
): void {
  new RawObject(chart, id, object);
}
