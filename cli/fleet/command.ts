import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { factsFile, gatherFacts } from "../../fleet/members/gather-facts.ts";
import { emptyLock } from "../../fleet/lock/lock.ts";
import { writeLockFile } from "../../fleet/lock/lock-file.ts";
import { withCurrentNames } from "../../fleet/store/saved-rollout.ts";
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { withTemporaryFolder } from "../../internal/toolchain/with-temporary-folder.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import type { AppliedSetInputs } from "../../stacks/provider/apps/set-properties.ts";
import { retryReleases } from "../stack/retry-releases.ts";
import { print } from "../stdio.ts";
import { drift } from "./drift.ts";
import { exitCodeOfStack } from "./exit-code.ts";
import { openFleet } from "./open-fleet.ts";
import type { FleetArguments } from "./options.ts";
import { previewFleet } from "./preview.ts";
import { clusterIdsIn, releasesIn } from "./pulumi/stack-state.ts";
import type { Session } from "./session.ts";
import { formatRows, statusRows } from "./status.ts";
import { rollback, up } from "./up.ts";

/** A command that works on a stack and its clusters. */
export type FleetCommand = Exclude<FleetArguments["command"], "plan">;

/** Runs a subcommand of `keelson fleet` and returns its exit code. */
export async function runFleet(
  command: FleetCommand,
  args: FleetArguments,
  signal: AbortSignal,
): Promise<number> {
  retryReleases(args.retryRelease);
  const run = async (standIn: string): Promise<number> => {
    const fleet = await openFleet(args, signal, standIn);
    return exitCodeOfStack(await commands[command]({ args, fleet, signal }), fleet, answersFor(args));
  };
  if (command !== "preview" || existsSync(resolve(args.directory, args.lock))) return run("");
  return withTemporaryFolder("lock", async (folder) => {
    const path = join(folder, "fleet.lock.json");
    await writeLockFile(path, emptyLock);
    return run(path);
  });
}

/** The apps whose failure fails the command: those that it names, also for their removal. Empty means all. */
function answersFor({ apps, allowRemoval }: FleetArguments): readonly string[] {
  return apps.length === 0 || allowRemoval === true ? [] : [...apps, ...allowRemoval];
}

const commands: Readonly<Record<FleetCommand, (session: Session) => Promise<number>>> = {
  up,
  preview: previewFleet,
  status,
  rollback,
  drift,
  facts,
};

async function status({ args, fleet }: Session): Promise<number> {
  const [sets, records] = await Promise.all([fleet.readLockedSets(), fleet.rollouts({ onlyHeld: true })]);
  const [releases, ids] = [releasesIn(sets), clusterIdsIn(sets)];
  const rollouts = new Map((await records.readAll()).map((each) => [each.app, withCurrentNames(each, ids)]));
  const apps =
    args.apps.length > 0 ? args.apps : [...new Set([...Object.keys(releases), ...rollouts.keys()])].sort();
  const rows = apps.map((app) => statusRows(app, releases, rollouts.get(app)));
  print(args.json ? JSON.stringify(rows.flat()) : formatRows(rows.flat()));
  return 0;
}

async function facts({ fleet, signal }: Session): Promise<number> {
  const sets = [...(await fleet.readSets()).values()];
  const clusters = new Map(sets.map(({ inputs }) => [inputs.cluster, inputs]));
  const where = ([name]: [string, AppliedSetInputs]): string => name;
  const options = { what: "gather facts", where, limit: 16, signal };
  const gathered = await parallel([...clusters], options, async ([name, inputs]) => {
    try {
      return [[name, await fleet.onCluster(inputs, gatherFacts)] as const];
    } catch (error) {
      if (!isUnreachable(error)) throw error;
      process.stderr.write(`Skipped cluster "${name}": its API server is unreachable\n`);
      return [];
    }
  });
  const file = factsFile(Object.fromEntries(gathered.flat()), new Date());
  print(JSON.stringify(file, undefined, 2));
  return gathered.flat().length === clusters.size ? 0 : 4;
}
