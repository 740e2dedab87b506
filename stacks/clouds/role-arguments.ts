import { type Problem, ProblemsError } from "../../internal/errors.ts";
import { invalid } from "../../internal/validation/validate.ts";
import type { HostGroup } from "../components/hosts/machines.ts";
import { loadBalancerProblems } from "./load-balancer-problems.ts";
import { servesApi } from "./load-balancer.ts";
import type { MachineArgs } from "./machine-args.ts";

/**
 * Rejects pool-only arguments on a control plane, and control-plane-only arguments on a pool.
 *
 * @throws ProblemsError
 */
export function validateRoleArguments({ cluster, name, schedulable }: HostGroup, args: MachineArgs): void {
  const servesApps = schedulable === true && !servesApi(args);
  const problems =
    name === "controlPlane"
      ? [...validateControlPlane(args), ...loadBalancerProblems(servesApps ? "pool" : "controlPlane", args)]
      : [...validatePool(args), ...loadBalancerProblems("pool", args)];
  if (problems.length > 0) throw new ProblemsError(`declare "${name}" of cluster "${cluster}"`, problems);
}

function validateControlPlane({ spot, next, maxSurge, count }: MachineArgs): readonly Problem[] {
  const problems: Problem[] = [];
  if (spot === true)
    problems.push(
      problem(
        "spot",
        "the cloud can reclaim spot machines at any time, and etcd's data with them",
        "Use spot only in pools",
      ),
    );
  for (const [key, value] of Object.entries({ next, maxSurge })) {
    if (value === undefined) continue;
    const fix = `Remove the \`${key}\` property, which replaces the machines of a pool. To resize control plane machines, change \`size\``;
    problems.push(problem(key, "control plane machines are never replaced", fix));
  }
  if (typeof count === "object")
    problems.push(problem("count", "a control plane is not autoscaled", "Set count to 1, 3 or 5"));
  return problems;
}

function validatePool({ apiFrom }: MachineArgs): readonly Problem[] {
  if (apiFrom === undefined) return [];
  const fix = "Move apiFrom to the control plane's machines";
  return [problem("apiFrom", "only control plane machines serve the API", fix)];
}

function problem(where: string, message: string, fix: string): Problem {
  return { ...invalid(where, message), fix };
}
