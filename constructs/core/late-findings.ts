import { findTooDeep } from "../../internal/validation/input-limits.ts";
import { canResolveLate, latesIn } from "../values/late.ts";
import type { Draft } from "./draft.ts";

/** Reports each late value in a property, if the app cannot resolve them. */
export function findUnresolvable(draft: Draft, fieldPath: string, value: unknown): void {
  // The property's own check reports a value that contains itself.
  if (findTooDeep(value) !== undefined) return;
  for (const [path] of latesIn(value, fieldPath)) {
    if (canResolveLate(draft.construct)) return;
    draft.report("late-outside-stack", path, {
      message:
        "this value comes from late() or lateSecret(), so it is known only when Pulumi deploys the app",
      fix: "Pass a plain value, or deploy the construct with a Workload from keelson/stacks",
    });
  }
}
