import { check, someProperties, integer, show } from "../../core/check.ts";
import type { Context } from "../base/recipe.ts";
import type { Draft } from "../../core/draft.ts";
import type { JobSpec } from "../../kubernetes/types.ts";
import { podProperties } from "../pod/check.ts";
import { podTemplateOf } from "../pod/pod-template.ts";
import type { RunProps } from "./props.ts";

/** The properties shared by Job and ScheduledJob. */
export const runProperties = {
  ...podProperties,
  retries: true,
  timeoutSeconds: true,
  keepSeconds: true,
  completions: true,
  parallelism: true,
  access: true,
} as const satisfies Readonly<Record<keyof RunProps, true>>;

const runSchema = someProperties(
  {},
  {
    retries: integer(0, 1000),
    timeoutSeconds: integer(1, 31_536_000),
    keepSeconds: integer(0, 31_536_000),
    completions: integer(1, 100_000),
    parallelism: integer(1, 100_000),
  },
);

export function checkRun(draft: Draft, props: RunProps): void {
  check(draft, "", props, runSchema);
  const { parallelism = 1, completions = 1 } = props;
  if (parallelism > completions) {
    draft.report("invalid-value", "parallelism", {
      message: `parallelism (${show(parallelism)}) is greater than completions (${show(completions)})`,
      fix: "Raise completions, or lower parallelism",
    });
  }
}

/** Renders a JobSpec. `path` is its field path for `explain()`, such as `job.spec`. */
export function jobSpecOf(
  { draft, identity, pods }: Context,
  props: RunProps,
  path: string,
  keepsOldDefaults = false,
): JobSpec {
  const { timeoutSeconds, completions = 1, parallelism } = props;
  const isDisrupted = [
    { action: "Ignore", onPodConditions: [{ type: "DisruptionTarget", status: "True" }] },
  ] as const;
  return {
    backoffLimit: draft.withDefault(
      "retries",
      props.retries,
      3,
      "a persistent failure is reported instead of retried forever",
    ),
    ttlSecondsAfterFinished: draft.withDefault(
      "keepSeconds",
      props.keepSeconds,
      86_400,
      "keeps the logs available for one day",
    ),
    ...(timeoutSeconds !== undefined && { activeDeadlineSeconds: timeoutSeconds }),
    ...(completions > 1 && { completions, completionMode: "Indexed" }),
    ...(parallelism !== undefined && { parallelism }),
    ...draft.withDefault(
      path,
      undefined,
      { podFailurePolicy: { rules: isDisrupted } },
      "an evicted pod does not count as a failure",
    ),
    template: podTemplateOf(
      {
        draft,
        identity,
        path: `${path}.template.spec`,
        ...pods,
        probes: {},
        drains: false,
        keepsOldDefaults,
        extra: { restartPolicy: "Never" },
      },
      props,
    ),
  };
}
