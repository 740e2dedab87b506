// What a rollback does on each cluster, from the state and the clusters' histories.
import {
  currentRelease,
  hasRejected,
  type LoggedRelease,
  type ReleaseLog,
} from "../../delivery/history/release-log.ts";
import { previousNumber, releaseAt } from "../../delivery/history/rollback-target.ts";
import { hasOtherRelease, hasRelease } from "../../delivery/inventory/has-release.ts";
import { KeelsonError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { listed } from "../../internal/validation/listed.ts";
import { compareStrings } from "../../internal/validation/stable-json.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { hasFailedAgain } from "../../stacks/provider/apps/failed-release.ts";
import { recordedRelease } from "../../stacks/provider/apps/recorded-release.ts";
import { type PackedObjects, unpackManifests } from "../../stacks/state/manifests.ts";
import { logOf } from "../../stacks/state/set-history.ts";
import type { SetState } from "../fleet/pulumi/stack-state.ts";
import { objectsOfRelease, unlessLost, withSession } from "../stack/release-objects.ts";
import { printToStderr } from "../stdio.ts";
import type { RollbackArguments } from "./options.ts";
import { refuseOverwrites } from "./overwrites.ts";

/** An app on one cluster. */
export interface Deployment {
  readonly cluster: string;
  readonly set: SetState;
  readonly log: ReleaseLog;
  /** Set if a killed command has given the cluster objects that the log does not record: of an earlier release, or of a later one. */
  readonly unrecorded?: "earlier" | "later" | undefined;
}

/** A cluster that returns to an earlier release. */
export interface Restore extends Deployment {
  readonly release: LoggedRelease;
  readonly objects: PackedObjects;
}

/** A cluster that cannot. */
export interface Obstacle {
  readonly cluster: string;
  readonly error: KeelsonError;
}

export interface RollbackPlan {
  readonly number: number;
  readonly restores: readonly Restore[];
  readonly obstacles: readonly Obstacle[];
  /** The clusters that already have the release, and whose health an earlier attempt may have waited for in vain. */
  readonly unverified: readonly Deployment[];
}

/** @throws KeelsonError KEELSON_INVALID_INPUT if the stack lacks the app, a cluster or the release */
export async function planRollback(
  sets: ReadonlyMap<string, SetState>,
  args: RollbackArguments,
  signal: AbortSignal,
): Promise<RollbackPlan> {
  const { app } = args;
  const all = deploymentsOf(sets, app);
  const unknown = args.cluster.filter((name) => all.every(({ cluster }) => cluster !== name));
  if (unknown.length > 0)
    throw refusal(
      app,
      `it does not run on ${listed(unknown)}`,
      `Choose among ${listed(all.map(({ cluster }) => cluster))}`,
    );
  const options = {
    what: `read the history of app "${app}"`,
    where: ({ cluster }: Deployment) => cluster,
    limit: 32,
    signal,
  };
  const named = all.filter(({ cluster }) => args.cluster.length === 0 || args.cluster.includes(cluster));
  const chosen = await parallel(named, options, async (each) => ({
    ...each,
    unrecorded: await findUnrecorded(each, app, signal),
  }));
  const logs = (deployments: readonly Deployment[]): readonly ReleaseLog[] =>
    deployments.map(({ log }) => log);
  const number =
    args.to ??
    unfinishedTarget(chosen) ??
    previousNumber(logs(chosen), logs(chosen.filter((each) => each.unrecorded === "later")));
  if (number === undefined)
    throw refusal(app, "its history has no good release before the one that runs", historyFix(app));
  if (!all.some(({ log }) => log.releases.some((each) => each.number === number)))
    throw refusal(app, `its history has no release ${number}`, historyFix(app));
  const steps = await parallel(chosen, options, (each) => planCluster(each, { app, number, signal }));
  const restores = steps.filter((step) => step !== undefined && "objects" in step);
  const unchanged = chosen.filter(
    ({ log }, index) => steps[index] === undefined && log.current !== undefined,
  );
  return {
    number,
    restores,
    obstacles: steps.filter((step) => step !== undefined && "error" in step),
    unverified: unchanged.filter(({ log }) => restores.length === 0 || hasRejected(log)),
  };
}

function deploymentsOf(sets: ReadonlyMap<string, SetState>, app: string): readonly Deployment[] {
  const all = [...sets].map(([label, set]) => {
    const [cluster = "", name = ""] = label.split("/");
    return { name, cluster, set };
  });
  const own = all.filter(({ name }) => name === app);
  if (own.length === 0) {
    const names = [...new Set(all.map(({ name }) => name))];
    throw refusal(
      app,
      `the stack has no such Workload with the "set" engine${names.length === 0 ? "" : `, only ${listed(names)}`}`,
      'Check the name and --stack. For a Workload with the "objects" engine, run `git revert` and then `keelson up`',
    );
  }
  return own
    .sort((left, right) => compareStrings(left.cluster, right.cluster))
    .map(({ cluster, set }) => {
      const runs = { release: recordedRelease(set.outputs), namespace: set.inputs.inventory.namespace };
      return { cluster, set, log: logOf(set.outputs, runs) };
    });
}

async function findUnrecorded(
  { set, log }: Deployment,
  app: string,
  signal: AbortSignal,
): Promise<Deployment["unrecorded"]> {
  const current = currentRelease(log);
  if (current === undefined || isUnfinished(set)) return undefined;
  const { inventory } = set.inputs;
  const objectsOf = async (release: LoggedRelease): Promise<readonly KubeObject[]> =>
    unpackManifests(await objectsOfRelease(set, release, app, signal));
  try {
    const running = await objectsOf(current);
    return await withSession(set.inputs, signal, async (session) => {
      if (!(await hasOtherRelease(session, inventory, running))) return undefined;
      // A killed rollback must not pass for a newer release, or repeating it would restore the bad one.
      for (const earlier of log.releases.filter((each) => each.number < current.number).toReversed()) {
        const objects = await objectsOf(earlier).catch(unlessLost);
        if (objects !== undefined && (await hasRelease(session, inventory, objects, running)))
          return "earlier";
      }
      return "later";
    });
  } catch (error) {
    if (!KeelsonError.is(error) || signal.aborted) throw error;
    printToStderr(
      `Warning: cannot check which release runs on cluster "${set.inputs.cluster}": ${error.message}`,
    );
    return undefined;
  }
}

/** A rollback that has failed is repeated, instead of going further back. */
function unfinishedTarget(deployments: readonly Deployment[]): number | undefined {
  return deployments.find(({ set, log }) => isUnfinished(set) && hasRejected(log))?.log.current;
}

function isSettled(deployment: Deployment): boolean {
  return deployment.unrecorded === undefined && !isUnfinished(deployment.set);
}

function isUnfinished({ outputs }: SetState): boolean {
  return outputs.unfinished !== undefined || hasFailedAgain(outputs);
}

/** Undefined if the cluster has nothing to do. */
async function planCluster(
  deployment: Deployment,
  { app, number, signal }: { readonly app: string; readonly number: number; readonly signal: AbortSignal },
): Promise<Restore | Obstacle | undefined> {
  const { cluster, set, log } = deployment;
  const [release, current] = [releaseAt(log, number), currentRelease(log)];
  const obstacle = (why: string): Obstacle => ({
    cluster,
    error: new KeelsonError(
      "KEELSON_RELEASE_MISSING",
      `Cannot roll back app "${app}" on cluster "${cluster}": ${why}`,
      { fix: historyFix(app) },
    ),
  });
  if (current === undefined) return undefined;
  if (release === undefined)
    return obstacle(`it has no release up to ${number}, so it keeps release ${current.number}`);
  // A rollback starts no Job, so it would take one that has failed for done.
  if (release.result === "failed") return obstacle(`release ${number} has never been applied in full there`);
  if (release.release === current.release && isSettled(deployment)) return undefined;
  try {
    const objects = await objectsOfRelease(set, release, app, signal);
    await refuseOverwrites({
      app,
      cluster,
      restored: unpackManifests(objects),
      running: () => objectsOfRelease(set, current, app, signal).then(unpackManifests, unlessLost),
    });
    return { ...deployment, release, objects };
  } catch (error) {
    if (!KeelsonError.is(error) || signal.aborted) throw error;
    return { cluster, error };
  }
}

function historyFix(app: string): string {
  return `Choose a release from \`keelson history ${app}\` with --to, or fix the program and update the stack`;
}

function refusal(app: string, why: string, fix: string): KeelsonError {
  return new KeelsonError("KEELSON_INVALID_INPUT", `Cannot roll back app "${app}": ${why}`, { fix });
}
