import { parseQuantity } from "../../internal/validation/quantity.ts";
import type { Draft } from "../core/draft.ts";
import { checkSize, resourcesOf, type Size, type SizeName } from "../core/size.ts";
import type { Container, PodTemplateSpec } from "../kubernetes/types.ts";
import type { Context } from "../workloads/base/recipe.ts";
import { podTemplateOf } from "../workloads/pod/pod-template.ts";
import type { DataJobProps } from "./props.ts";
import { sharedDirectories } from "../workloads/pod/scratch.ts";

/** The size of a pod that runs a JVM. It needs at least 1Gi of memory, so the smaller presets do not apply. */
export type JvmSize = "large" | Size;

/** One of the two kinds of pod of a job. */
export interface Role {
  /** The field path of the pod spec, for `explain()`. */
  readonly path: string;
  readonly size: JvmSize;
  /** Fields of the main container. The engine finds it by its name. */
  readonly container: Partial<Container> & Pick<Container, "name">;
  readonly hasToken: boolean;
  readonly hasMetrics: boolean;
  /** One of the `shared` directories that, like /tmp, has no size limit. @default - none */
  readonly unlimited?: string;
}

/** Renders a pod template that meets the *restricted* Pod Security Standard. The engine adds its command to it. */
export function dataPodOf(context: Context, props: DataJobProps, role: Role): PodTemplateSpec {
  const { draft, identity, pods } = context;
  const annotations = Object.entries(pods.annotations).filter(
    ([name]) => role.hasMetrics || !name.startsWith("prometheus.io/"),
  );
  const { metadata, spec } = podTemplateOf(
    {
      draft,
      identity,
      path: role.path,
      ports: role.hasMetrics ? pods.ports : {},
      annotations: Object.fromEntries(annotations),
      env: pods.env,
      labels: pods.labels,
      probes: {},
      drains: false,
      // The operators run a job again when its template changes.
      keepsOldDefaults: true,
      extra: { automountServiceAccountToken: role.hasToken },
    },
    { ...props, size: role.size },
  );
  const [main, ...others] = spec?.containers ?? [];
  // `args` are those of the job's program, which the custom resource passes on.
  const kept = Object.entries(main ?? {}).filter(([field]) => field !== "args");
  const sized: readonly string[] = [{ ...props.tmp, path: "/tmp" }, ...sharedDirectories(props)]
    .filter(({ size, medium }) => size !== undefined || medium === "Memory")
    .map(({ path }) => path);
  // Both engines spill data and keep logs, and the kubelet would evict a pod that exceeds the usual limit.
  const unlimited = (main?.volumeMounts ?? [])
    .filter(
      ({ mountPath }) => (mountPath === "/tmp" || mountPath === role.unlimited) && !sized.includes(mountPath),
    )
    .map(({ name }) => name);
  return {
    ...(metadata && { metadata }),
    spec: {
      ...spec,
      containers: [{ ...Object.fromEntries(kept), ...role.container }, ...others],
      volumes: (spec?.volumes ?? []).map((each) =>
        unlimited.includes(each.name) && each.emptyDir ? { name: each.name, emptyDir: {} } : each,
      ),
    },
  };
}

/** The CPU request in cores and the memory in MiB. */
export function amountsOf(size: SizeName | Size): { readonly cores: number; readonly mebibytes: number } {
  const { requests = {} } = resourcesOf(size);
  return {
    cores: parseQuantity(requests["cpu"]) ?? 0,
    mebibytes: Math.floor((parseQuantity(requests["memory"]) ?? 0) / 2 ** 20),
  };
}

/** Validates a size, which must leave the engine room for a heap next to its fixed overheads. */
export function checkJvmSize(draft: Draft, fieldPath: string, size: JvmSize | undefined): void {
  if (size === undefined) return;
  const before = draft.findings.length;
  checkSize(draft, fieldPath, size);
  if (draft.findings.length > before || amountsOf(size).mebibytes >= 1024) return;
  draft.report("invalid-value", fieldPath, {
    message: "the pod needs at least 1Gi of memory, or its JVM does not start",
    fix: 'Use "large", or quantities such as { cpu: "500m", memory: "1Gi" }',
  });
}

/** The size of the pod that coordinates a job, and of those that process its data. */
export function sizeOf(
  draft: Draft,
  fieldPath: string,
  given: JvmSize | undefined,
  isWorker: boolean,
): JvmSize {
  const standard: JvmSize = isWorker ? "large" : { cpu: "500m", memory: "1Gi" };
  return draft.withDefault<JvmSize>(fieldPath, given, standard, "enough for a small job");
}
