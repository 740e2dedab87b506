import { ProblemsError } from "../../errors.ts";
import { judgeHost } from "./judge.ts";
import type { HostView } from "../host/view.ts";

/**
 * Judges a host right before its first change: time has passed since the fleet was inspected.
 *
 * @throws ProblemsError with everything that is wrong
 */
export function judgeTarget(
  { cluster, clusterId, owner, host, facts }: HostView,
  caSha256: readonly string[],
  isRestore = false,
): void {
  const problems = judgeHost({ cluster, clusterId, owner, caSha256, host, facts, isRestore });
  if (problems.length > 0) throw new ProblemsError(`change ${host.name}`, problems);
}
