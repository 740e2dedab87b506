import { isPlainObject } from "./json.ts";

/** An unvalidated object within a manifest. */
export type Part = Readonly<Record<string, unknown>>;

/** Returns the value at a path, or undefined. */
export function at(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce<unknown>((inner, key) => (isPlainObject(inner) ? inner[key] : undefined), value);
}

/** Returns the object at a path, or an empty object. */
export function partAt(value: unknown, ...path: readonly string[]): Part {
  const found = at(value, ...path);
  return isPlainObject(found) ? found : {};
}

/** Returns the objects in the array at a path, or an empty array. */
export function listAt(value: unknown, ...path: readonly string[]): readonly Part[] {
  const list = at(value, ...path);
  return Array.isArray(list) ? (list as readonly unknown[]).filter(isPlainObject) : [];
}

/** Returns the number at a path, or undefined. */
export function numberAt(value: unknown, ...path: readonly string[]): number | undefined {
  const found = at(value, ...path);
  return typeof found === "number" ? found : undefined;
}

/** Returns the string or number at a path as a string, or "". */
export function textAt(value: unknown, ...path: readonly string[]): string {
  return textOf(at(value, ...path));
}

/** Converts a string or number to a string. Other types yield `otherwise`; schema validation reports them. */
export function textOf(value: unknown, otherwise = ""): string {
  return typeof value === "string" || typeof value === "number" ? String(value) : otherwise;
}

interface Written {
  readonly json: Part;
}

export function nameOf({ json }: Written): string {
  return textAt(json, "metadata", "name");
}

/** Returns "" if the namespace is chosen when the manifests are applied. */
export function namespaceOf({ json }: Written): string {
  return textAt(json, "metadata", "namespace");
}

/** An object's pod template. */
export interface PodPart {
  readonly labels: Part;
  readonly spec: Part;
  /** The field path of the pod spec, such as `spec.template.spec`. */
  readonly path: string;
  /** How many pods an operator creates from the template. Undefined for built-in kinds. */
  readonly count?: number;
}

/** Returns the pod template of a workload or Pod, or undefined for other kinds. */
export function podPartOf(json: Part): PodPart | undefined {
  return podPartsOf(json)[0];
}

/** Like `podPartOf`, with both pod templates of a custom resource that `SparkJob` or `FlinkJob` rendered. */
export function podPartsOf(json: Part): readonly PodPart[] {
  const kind = String(json["kind"]);
  const maker = podMakers[kind];
  if (maker !== undefined) return maker.group === groupOf(json) ? [podsAt(json, maker.template)] : [];
  // Other people's templates may be fragments, which the operator completes from other fields.
  return (operatorPods.get(`${groupOf(json)}/${kind}`)?.(json) ?? []).filter(
    ({ labels }) => labels["app.kubernetes.io/managed-by"] === "keelson",
  );
}

function podsAt(json: Part, path: readonly string[]): PodPart {
  const template = at(json, ...path);
  return {
    labels: partAt(template, "metadata", "labels"),
    spec: partAt(template, "spec"),
    path: [...path, "spec"].join("."),
  };
}

const operatorPods = new Map<string, (json: Part) => readonly PodPart[]>([
  [
    "sparkoperator.k8s.io/SparkApplication",
    (json) => [
      { ...podsAt(json, ["spec", "driver", "template"]), count: 1 },
      {
        ...podsAt(json, ["spec", "executor", "template"]),
        count: numberAt(json, "spec", "executor", "instances") ?? 1,
      },
    ],
  ],
  [
    "flink.apache.org/FlinkDeployment",
    (json) => {
      const slots = Number(textAt(json, "spec", "flinkConfiguration", "taskmanager.numberOfTaskSlots")) || 1;
      return [
        {
          ...podsAt(json, ["spec", "jobManager", "podTemplate"]),
          count: numberAt(json, "spec", "jobManager", "replicas") ?? 1,
        },
        {
          ...podsAt(json, ["spec", "taskManager", "podTemplate"]),
          count: Math.ceil((numberAt(json, "spec", "job", "parallelism") ?? 1) / slots),
        },
      ];
    },
  ],
]);

/** The API group of each kind that runs pods, and the path to its pod template. */
const podMakers: Readonly<Record<string, { readonly group: string; readonly template: readonly string[] }>> =
  {
    Pod: { group: "", template: [] },
    Deployment: { group: "apps", template: ["spec", "template"] },
    StatefulSet: { group: "apps", template: ["spec", "template"] },
    DaemonSet: { group: "apps", template: ["spec", "template"] },
    ReplicaSet: { group: "apps", template: ["spec", "template"] },
    Job: { group: "batch", template: ["spec", "template"] },
    CronJob: { group: "batch", template: ["spec", "jobTemplate", "spec", "template"] },
  };

function groupOf(json: Part): string {
  const [group, version] = textOf(json["apiVersion"]).split("/");
  return version === undefined ? "" : (group ?? "");
}
