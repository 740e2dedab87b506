// The program's side of provider/apps/failed-release.ts.
import * as pulumi from "@pulumi/pulumi";
import { itemsAt, text } from "../../../../internal/kube/model/fields.ts";
import { failAfterRun } from "../../../pulumi-internals/after-program.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import { stateBeforeRun } from "../../../sdk/stack-facts.ts";
import type { AppliedSet } from "./applied-set.ts";

/** For each set of a Workload, its name if its release has failed in this run. */
const failures = new WeakMap<pulumi.Resource, Promise<string | undefined>[]>();

/** Fails the run at its end if the provider leaves the set's release failed. */
export function reportFailure(workload: pulumi.Resource, set: AppliedSet, name: string): void {
  if (pulumi.runtime.isDryRun()) return;
  const report = async (): Promise<string | undefined> => {
    if (!(await hasFailed(set))) return undefined;
    await failAfterRun(
      `Cannot complete the release of "${name}": it has failed, as its warning explains [KEELSON_RELEASE_FAILED]\nFix the cause, or deploy the previous version. The stack's other changes go ahead`,
      set,
    );
    return name;
  };
  const known = failures.get(workload) ?? [];
  known.push(report());
  failures.set(workload, known);
}

/** The name of a set among the Workloads of a `dependsOn` whose release has failed, which Pulumi takes for a success. */
export async function failedDependency(
  dependsOn: pulumi.ResourceOptions["dependsOn"],
): Promise<string | undefined> {
  const given: unknown = await promiseOf(pulumi.output<unknown>(dependsOn));
  const resources = [given].flat().filter((each) => pulumi.Resource.isInstance(each));
  const names = await Promise.all(resources.flatMap((each) => failures.get(each) ?? []));
  return names.find((name) => name !== undefined);
}

/** A run that skips the set, as with --target, gets the stored failure, which is not its own. */
async function hasFailed(set: AppliedSet): Promise<boolean> {
  // Pulumi itself reports a step that fails.
  const pending = await promiseOf(set.pending).catch(() => undefined);
  const attempt = pending?.find(({ kind }) => kind === "failed")?.attempt;
  if (attempt === undefined) return false;
  const stored = (await stateBeforeRun()).flatMap(({ outputs }) => itemsAt(outputs, "pending"));
  return !stored.some((change) => text(change, "attempt") === attempt);
}
