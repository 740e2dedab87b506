import { anyText, record, satisfying } from "../../../internal/validation/schema.ts";
import { check } from "../../core/check.ts";
import type { Draft } from "../../core/draft.ts";
import { isLate } from "../../values/late.ts";
import type { PodProps } from "./props.ts";
import { findUnresolvable } from "../../core/late-findings.ts";

const texts = record(
  anyText,
  satisfying("a string", (value) => typeof value === "string" || isLate(value), { secret: true }),
);

/** Validates `podLabels` and `podAnnotations`. The syntax of their keys is checked in the rendered objects. */
export function checkPodMetadata(draft: Draft, { podLabels, podAnnotations }: PodProps): void {
  findUnresolvable(draft, "podAnnotations", podAnnotations);
  findUnresolvable(draft, "podLabels", podLabels);
  if (podAnnotations !== undefined) check(draft, "podAnnotations", podAnnotations, texts);
  if (podLabels === undefined || !check(draft, "podLabels", podLabels, texts)) return;
  for (const key of Object.keys(podLabels)) {
    if (!/^app\.kubernetes\.io\/(name|instance|managed-by)$/.test(key)) continue;
    draft.report("invalid-name", `podLabels.${key}`, {
      message: "keelson sets this label, and uses it to find the workload's pods",
      fix: "Remove the label. To rename the workload, set its name property",
    });
  }
}
