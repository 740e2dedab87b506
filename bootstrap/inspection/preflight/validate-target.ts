import { errorCodes, type Problem, ProblemsError } from "../../../internal/errors.ts";
import { ofUnhealthyHost } from "../../core/host/defer.ts";
import type { HostWarning, Operation } from "../../core/host/operation.ts";
import type { HostView, Phase } from "../../core/host/view.ts";
import { binaries, binariesFromImages } from "../../phases/runtime/binaries.ts";
import { imageArchives, images } from "../../phases/runtime/images.ts";
import { packages } from "../../phases/os/packages.ts";
import { kubeletVersion } from "../../nodes/upgrade/kubelet-version.ts";
import { checkHost, type HostWork, isJoined } from "./check-host.ts";
import { isUnhealthy } from "./host-health.ts";
import type { PreflightInput } from "./input.ts";

/**
 * Repeats the preflight checks right before a host's first change, since time has passed since `inspectHosts`. On a host
 * that has joined, a failed check is a warning unless one of the steps that are due needs it.
 *
 * @throws ProblemsError listing every failed check that the steps need
 */
export function validateTarget<View extends HostView>(
  { onWarning }: Operation,
  view: View,
  steps: readonly (readonly Phase<View>[])[],
  options: Pick<PreflightInput, "caSha256" | "isRestore" | "isInspected">,
): void {
  const input = { ...view, ...options };
  const all = checkHost(input);
  if (all.length === 0) return;
  // Steps can be planned only for a host that is ours.
  const isNode = isJoined(input) && checkHost(input, "nothing").length === 0 && options.isRestore !== true;
  const refused = isNode ? checkHost(input, workOf(steps.flat(), view)) : all;
  if (refused.length > 0) {
    const error = new ProblemsError(`configure host ${view.host.name}`, refused);
    throw isUnhealthy(view) ? ofUnhealthyHost(error) : error;
  }
  for (const problem of all) onWarning?.(asWarning(problem));
}

/** A failed check that holds up nothing. Pure. */
export function asWarning({ where, code, message, fix = errorCodes[code] }: Problem): HostWarning {
  return { host: where, kind: "preflight", message: `${message}. ${fix}` };
}

const installing = [binaries, binariesFromImages, imageArchives, images, packages, kubeletVersion].map(
  ({ title }) => title,
);

function workOf<View extends HostView>(phases: readonly Phase<View>[], view: View): HostWork {
  const due = phases.filter((phase) => phase.plan(view).length > 0);
  if (due.some(({ title }) => installing.includes(title))) return "installation";
  return due.length > 0 ? "configuration" : "nothing";
}
