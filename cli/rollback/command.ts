import { confirm } from "@clack/prompts";
import { defaultTimeoutSeconds } from "../../delivery/health/poll.ts";
import { currentRelease, type LoggedRelease } from "../../delivery/history/release-log.ts";
import { afterRestore } from "../../fleet/driver/next-rollback.ts";
import { withCurrentNames } from "../../fleet/store/saved-rollout.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { listed } from "../../internal/validation/listed.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";
import { openFleet } from "../fleet/open-fleet.ts";
import type { PulumiFleetBackend } from "../fleet/pulumi/pulumi-backend.ts";
import type { Restoration } from "../fleet/pulumi/stack-updates.ts";
import { clusterIdsIn, outcomeOf, releasesIn } from "../fleet/pulumi/stack-state.ts";
import { objectsOfRelease, unlessLost } from "../stack/release-objects.ts";
import { hasTerminal, print, printToStderr } from "../stdio.ts";
import { deletesNothing } from "./deletes-nothing.ts";
import { describeRestores, olderSecrets, SetMessages } from "./describe.ts";
import type { RollbackArguments } from "./options.ts";
import { type Deployment, planRollback, type Restore, type RollbackPlan } from "./plan.ts";

/** A rollback that has a plan. */
interface Rollback extends Restoration {
  readonly fleet: PulumiFleetBackend;
  readonly restores: readonly Restore[];
  readonly messages: SetMessages;
  readonly signal: AbortSignal;
}

/** `keelson rollback`. Returns 0 if all chosen clusters run the release and are healthy, and 2 if only some or none do. */
export async function runRollback(args: RollbackArguments, signal: AbortSignal): Promise<number> {
  const { app } = args;
  requireConfirmable(args);
  const fleet = await openFleet({ ...args, lock: undefined }, signal);
  const plan = await planRollback(await fleet.readSets(), args, signal);
  const { number, restores, obstacles, unverified } = plan;
  reportObstacles(plan);
  if (restores.length === 0) {
    print(`${app} already runs release ${number}. Nothing was changed`);
    return args.preview ? 0 : report(app, plan, await awaitHealth({ fleet, app, signal }, unverified));
  }
  print([`Rolling back ${app} to release ${number}`, ...describeRestores(restores)].join("\n  "));
  for (const { release, objects } of restores) fleet.passRelease(release.release, objects);
  const restoration = {
    app,
    ...turnsOf(restores),
    isPartial: await deletesNothing(fleet, restores, signal),
  };
  const rollback = await preview({ fleet, restores, signal, messages: new SetMessages(), ...restoration });
  if (args.preview) return obstacles.length === 0 ? 0 : 2;
  if (!args.yes && (await confirm({ message: "Roll back?", initialValue: false, signal })) !== true)
    return 130;
  await restore(rollback);
  return report(app, plan, await awaitHealth(rollback, [...restores, ...unverified]));
}

function requireConfirmable({ app, yes, preview: isPreview }: RollbackArguments): void {
  if (yes || isPreview || hasTerminal()) return;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot roll back app "${app}": there is no terminal to ask for confirmation`,
    {
      fix: "Pass --preview to see the changes, or --yes to roll back without confirmation",
    },
  );
}

/** @throws the first of them if no cluster can be rolled back */
function reportObstacles({ restores, obstacles }: RollbackPlan): void {
  const [fatal] = restores.length === 0 ? obstacles : [];
  for (const { error } of obstacles) if (error !== fatal?.error) printToStderr(`Warning: ${error.message}`);
  if (fatal !== undefined) throw fatal.error;
}

/** Prints the result, and returns the exit code. */
function report(
  app: string,
  { number, restores, obstacles }: RollbackPlan,
  failures: ReadonlyMap<string, string>,
): number {
  for (const [cluster, why] of failures) printToStderr(`${cluster}: the rollback has failed: ${why}`);
  const restored = restores.map(({ cluster }) => cluster).filter((cluster) => !failures.has(cluster));
  if (restored.length > 0) {
    print(`${app} runs release ${number} on ${listed(restored)}`);
    print(
      restores.some(({ unrecorded }) => unrecorded === "later")
        ? "The killed update has not recorded its release, so the next one would deliver it again. Fix or revert the program first"
        : "Updates leave it there until the app's objects change in the program, as with `git revert` or a fix",
    );
  }
  const left = [...obstacles.map(({ cluster }) => cluster), ...failures.keys()];
  if (left.length === 0) return 0;
  printToStderr(
    `The rollback is incomplete on ${listed(left)}. Fix the cause, and run \`keelson rollback ${app} --to ${number}\``,
  );
  return 2;
}

function turnsOf(restores: readonly Restore[]): Pick<Restoration, "turns" | "numbers"> {
  const byCluster = <Value>(pick: (release: LoggedRelease) => Value): Record<string, Value> =>
    Object.fromEntries(restores.map(({ cluster, release }) => [cluster, pick(release)]));
  return {
    turns: byCluster(({ release, namespace }) => ({ release, namespace })),
    numbers: byCluster(({ number }) => number),
  };
}

/**
 * Prints the changes, and returns the rollback that makes them. The update runs the current program, which must still
 * declare each set, or Pulumi would delete that.
 */
async function preview(rollback: Rollback): Promise<Rollback> {
  const { fleet, app, restores, messages, signal } = rollback;
  const { steps, failure } = await fleet.restore(rollback, "preview", messages.add);
  // A set that moves to another namespace is deleted with all its objects.
  if (failure !== undefined && !rollback.isPartial && !signal.aborted && !restores.some(isMoving)) {
    printToStderr(
      `Warning: the preview with all apps has failed, so the rollback renders only ${app}, and leaves the objects that the release lacks. Run \`pulumi preview\` to see the error`,
    );
    return preview({ ...rollback, isPartial: true, messages: new SetMessages() });
  }
  for (const text of messages.take()) print(text);
  if (failure !== undefined)
    throw new KeelsonError("KEELSON_COMMAND_FAILED", failure.message, {
      fix: "A rollback runs the current program, so check out a commit on which that runs, with the provider versions of the last update. To leave out a cluster, name the others with --cluster. Otherwise, run `git revert` and `keelson up`",
    });
  const opsOf = (cluster: string): readonly string[] =>
    steps
      .filter(({ kind, urn }) => kind === "set" && parseUrn(urn).name === `${cluster}/${app}`)
      .map(({ op }) => op);
  const undeclared = restores.filter(
    (each) => !opsOf(each.cluster).includes(isMoving(each) ? "replace" : "update"),
  );
  if (undeclared.length > 0)
    throw new KeelsonError(
      "KEELSON_REMOVAL_REFUSED",
      `Cannot roll back app "${app}": the program no longer declares it on ${listed(undeclared.map(({ cluster }) => cluster))} as the state has it`,
      { fix: "Check out the commit that was last deployed, or name the other clusters with --cluster" },
    );
  const options = {
    what: "compare the secrets",
    where: ({ cluster }: Restore) => cluster,
    limit: 32,
    signal,
  };
  const secrets = await parallel(restores, options, async ({ set, log, objects, unrecorded }) => {
    const current = unrecorded === "later" ? undefined : currentRelease(log);
    const running = current && (await objectsOfRelease(set, current, app, signal).catch(unlessLost));
    return running === undefined ? ["any Secret that has changed"] : olderSecrets(running, objects);
  });
  for (const secret of new Set(secrets.flat())) print(`Warning: this restores an older value of ${secret}`);
  print("The rollback deletes no data and runs no migration. It does not undo those that have run");
  return rollback;
}

function isMoving({ set, release }: Restore): boolean {
  return release.namespace !== set.inputs.inventory.namespace;
}

async function restore(rollback: Rollback): Promise<void> {
  const { fleet, app, turns, messages } = rollback;
  const [before, saved] = await Promise.all([fleet.readSets(), fleet.readRollout(app)]);
  // Otherwise, a rollout that waits for approval would carry on with the rejected release.
  if (saved !== undefined)
    await fleet.writeRollout(
      afterRestore(withCurrentNames(saved, clusterIdsIn(before)), releasesIn(before)[app] ?? {}, turns),
    );
  print(`Updating ${listed(Object.keys(turns))}`);
  const { failure } = await fleet.restore(rollback, "up", (text, severity) => {
    if (severity === "warning") messages.add(text);
  });
  for (const text of messages.take()) printToStderr(`Warning: ${text}`);
  if (failure !== undefined) printToStderr(failure.message);
}

/** Returns why a cluster lacks its release or is not healthy, by cluster. */
async function awaitHealth(
  { fleet, app, signal }: Pick<Rollback, "fleet" | "app" | "signal">,
  clusters: readonly (Deployment & Partial<Restore>)[],
): Promise<ReadonlyMap<string, string>> {
  const sets = await fleet.readSets();
  const options = {
    what: `wait for app "${app}"`,
    where: ({ cluster }: Deployment) => cluster,
    limit: 64,
    signal,
  };
  const results = await parallel(clusters, options, async ({ cluster, set, release }) => {
    const outcome = outcomeOf(sets.get(`${cluster}/${app}`), release?.release ?? set.outputs.applied);
    const deadlineMs = 1000 * (set.inputs.timeoutSeconds ?? defaultTimeoutSeconds);
    const result =
      outcome.state === "applied"
        ? await fleet.verify(app, cluster, { version: outcome.version, deadlineMs, soakMs: 0, signal })
        : outcome;
    if (result.state === "verified") return [];
    return [[cluster, result.state === "failed" ? result.reason : "the cluster is unreachable"] as const];
  });
  return new Map(results.flat());
}
