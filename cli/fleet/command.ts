import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import type { RolloutWave } from "../../fleet/waves/rollout.ts";
import { describeWindow } from "../../clusters/maintenance-window.ts";
import { formatPreviews } from "../../delivery/preview/format-previews.ts";
import { type DeliveryEvent, preview } from "../../delivery/index.ts";
import { leaving } from "../../delivery/inventory/siblings.ts";
import { pickDefined } from "../../internal/validation/pick-defined.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { lockVariable, runVariable, wavesVariable } from "../../stacks/state/fleet-run.ts";
import { openReleases, storeReference } from "../../stacks/state/releases.ts";
import type { AppliedSetInputs } from "../../stacks/provider/apps/set-properties.ts";
import { bulkVariable, isReserved } from "../../stacks/provider/apps/pending-changes.ts";
import { drivenVariable, watchedVariable } from "../../stacks/provider/backend/watched-clusters.ts";
import { preparePulumi } from "../stack/prepare-pulumi.ts";
import { pruneReleases } from "../../fleet/store/prune-releases.ts";
import { factsFile, gatherFacts } from "../../fleet/clusters/gather-facts.ts";
import type { FleetArguments } from "./options.ts";
import { requireCredentials } from "../../fleet/health/prometheus-probe.ts";
import { PulumiFleetBackend } from "./pulumi/pulumi-backend.ts";
import { exitCodeOfStack } from "./exit-code.ts";
import { withOutput } from "./output.ts";
import { lockAfter, newRollout, release, rollBack } from "../../fleet/driver/release.ts";
import { formatRows, statusRows } from "./status.ts";
import { objectsOfSet } from "../../stacks/state/set-inputs.ts";
import { loadStoreConfig } from "../../stacks/pulumi-cli/store-config.ts";
import { print } from "../stdio.ts";

/** The context of a fleet subcommand. */
export interface Session {
  readonly args: FleetArguments;
  readonly fleet: PulumiFleetBackend;
  readonly signal: AbortSignal;
}

/** A command that works on a stack and its clusters. */
export type FleetCommand = Exclude<FleetArguments["command"], "plan">;

/** Runs a subcommand of `keelson fleet` and returns its exit code. */
export async function runFleet(
  command: FleetCommand,
  args: FleetArguments,
  signal: AbortSignal,
): Promise<number> {
  const fleet = await openFleet(args, signal);
  return exitCodeOfStack(await commands[command]({ args, fleet, signal }), fleet, args.apps);
}

const commands: Readonly<Record<FleetCommand, (session: Session) => Promise<number>>> = {
  up,
  preview: previewFleet,
  status,
  rollback,
  drift,
  facts,
};

const unset = {
  [runVariable]: "",
  [lockVariable]: "",
  [wavesVariable]: "",
  [watchedVariable]: "",
  [bulkVariable]: "",
};

async function openFleet(args: FleetArguments, signal: AbortSignal): Promise<PulumiFleetBackend> {
  const directory = resolve(args.directory);
  const openPulumi = await preparePulumi(directory, signal);
  await loadStoreConfig(openPulumi(), args.stack);
  // The Pulumi program must write its releases to the store that this command reads.
  process.env["KEELSON_STORE"] = args.store ?? storeReference();
  return new PulumiFleetBackend({
    pulumi: (variables) => withVariables({ ...unset, [drivenVariable]: "true", ...variables }, openPulumi),
    store: await openReleases(storeReference(), { signal }),
    lock: resolve(directory, args.lock),
    ...(args.stack !== undefined && { stack: args.stack }),
    run: randomUUID(),
    bulkThreshold: args.bulkThreshold,
    signal,
  });
}

/**
 * A runner copies the environment when it is created. The variables are restored so that the next runner does not get
 * them.
 */
function withVariables<Made>(variables: Readonly<Record<string, string>>, make: () => Made): Made {
  const before = { ...process.env };
  Object.assign(process.env, variables);
  try {
    return make();
  } finally {
    for (const name of Object.keys(variables)) Reflect.deleteProperty(process.env, name);
    Object.assign(process.env, before);
  }
}

async function up({ args, fleet, signal }: Session): Promise<number> {
  const offers = await renderOffers(fleet, args);
  for (const { rules } of offers.values()) requireCredentials(rules.prometheus ?? []);
  const { approve, retry, ignoreWindows, allowRemoval } = args;
  await fleet.checkDeletions(allowRemoval);
  let worst = 0;
  for (const [app, offer] of offers) {
    const exitCode = await withOutput(args, print, (onEvent) =>
      release(fleet, app, offer, { approve, retry, ignoreWindows, allowRemoval, signal, onEvent }),
    );
    await fleet.recordDeletions();
    worst = Math.max(worst, exitCode);
    // Stop at a halted or rolled-back app: the same cause could break the next one.
    if (exitCode === 2 || exitCode === 3) return exitCode;
  }
  const cleared = await pruneStore(fleet, signal);
  if (cleared !== undefined && !args.json) print(cleared);
  return worst;
}

/**
 * Prunes unused releases and returns a message about it. A store that a newer keelson shares does not fail the rollout.
 */
async function pruneStore(fleet: PulumiFleetBackend, signal: AbortSignal): Promise<string | undefined> {
  try {
    const removed = await pruneReleases(fleet.store, await fleet.readLock(), signal);
    return removed === 0
      ? undefined
      : `Pruned ${removed} unused ${removed === 1 ? "release" : "releases"} from the release store`;
  } catch (error) {
    if (!KeelsonError.is(error) || error.code !== "KEELSON_NOT_SUPPORTED") throw error;
    return `Skipped pruning the release store: ${error.message}`;
  }
}

async function previewFleet({ args, fleet }: Session): Promise<number> {
  const offers = await renderOffers(fleet, args);
  let lock = await fleet.readLock();
  for (const [app, offer] of offers) {
    const rollout = newRollout(app, offer, lock);
    print(`${app}: ${rollout.waves.map(describeWave).join("; ")}`);
    lock = lockAfter(lock, rollout);
  }
  print(await fleet.previewWith(lock));
  return 0;
}

function describeWave({ name, clusters, windows = [] }: RolloutWave): string {
  const when = windows.length === 0 ? "" : ` (${windows.map(describeWindow).join("; ")})`;
  return `${name}${when}: ${clusters.join(", ")}`;
}

async function status({ args, fleet }: Session): Promise<number> {
  const lock = await fleet.readLock();
  const apps = args.apps.length > 0 ? args.apps : await fleet.apps(lock);
  const rows = await Promise.all(
    apps.map(async (app) => statusRows(app, lock, await fleet.readRollout(app))),
  );
  print(args.json ? JSON.stringify(rows.flat()) : formatRows(rows.flat()));
  return 0;
}

async function rollback({ args, fleet, signal }: Session): Promise<number> {
  const [app, ...others] = args.apps;
  if (app === undefined || others.length > 0) {
    throw new KeelsonError("KEELSON_INVALID_INPUT", "Cannot roll back: exactly one app name is required", {
      fix: "Run `keelson fleet rollback <app>`",
    });
  }
  return withOutput(args, print, (onEvent) => rollBack(fleet, app, { signal, onEvent }));
}

/** Prints objects that were changed since they were applied. Returns 2 if there are any. */
async function drift({ args, fleet, signal }: Session): Promise<number> {
  const sets = [...(await fleet.readSets())]
    .filter(([, { outputs }]) => !isReserved(outputs))
    .filter(([name]) => args.apps.length === 0 || args.apps.some((app) => name.endsWith(`/${app}`)));
  const options = {
    what: "detect drift",
    where: ([name]: (typeof sets)[number]) => name,
    limit: 16,
    signal,
  };
  const found = await parallel(sets, options, async ([name, { inputs }]) => ({
    name,
    text: await driftOf(fleet, inputs, signal),
  }));
  const drifted = found.filter(({ text }) => text !== undefined);
  if (args.json) for (const { name, text } of drifted) print(JSON.stringify({ name, drift: text }));
  else
    for (const [text = "", same] of Map.groupBy(drifted, (each) => each.text))
      print(`${same.map(({ name }) => name).join(", ")}: ${text}`);
  if (drifted.length === 0 && !args.json) print("No drift");
  return drifted.length === 0 ? 0 : 2;
}

async function driftOf(
  fleet: PulumiFleetBackend,
  inputs: AppliedSetInputs,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { inventory } = inputs;
  try {
    const objects = await objectsOfSet(inputs, () => Promise.resolve(fleet.store));
    const onEvent = (event: DeliveryEvent): void => {
      if (event.type === "warning")
        process.stderr.write(`${inputs.cluster}: ${event.object}: ${event.message}\n`);
    };
    const rules = { ...pickDefined(inputs, ["addedFields", "ignore"]), inventory, allowRemoval: true };
    const found = await fleet.onCluster(inputs, (target) =>
      preview(target, objects, { ...rules, signal, onEvent }),
    );
    // A member that waits for another Workload has not drifted.
    const previews = found.filter(({ changes }) => !changes.some(({ before }) => before === leaving));
    const isDifferent = previews.some(({ action }) => action !== "unchanged");
    return isDifferent ? formatPreviews(previews) : undefined;
  } catch (error) {
    if (KeelsonError.is(error) && error.code === "KEELSON_API_UNAVAILABLE")
      return "the API server is unreachable";
    throw error;
  }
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
      if (!KeelsonError.is(error) || error.code !== "KEELSON_API_UNAVAILABLE") throw error;
      process.stderr.write(`Skipped cluster "${name}": its API server is unreachable\n`);
      return [];
    }
  });
  const file = factsFile(Object.fromEntries(gathered.flat()), new Date());
  print(JSON.stringify(file, undefined, 2));
  return gathered.flat().length === clusters.size ? 0 : 4;
}

async function renderOffers(
  fleet: PulumiFleetBackend,
  args: FleetArguments,
): Promise<Awaited<ReturnType<PulumiFleetBackend["render"]>>> {
  const offers = await fleet.render();
  const missing = args.apps.filter((app) => !offers.has(app));
  if (offers.size === 0 || missing.length > 0) {
    const what = missing.length === 0 ? "any app" : missing.map((app) => `"${app}"`).join(", ");
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot roll out ${what}: the Pulumi program has no matching Workload that is set up for \`keelson fleet\``,
      {
        fix: 'Check the app name, and that its Workload has engine: "set" and set: { lock: "fleet.lock.json" }. If the Workload uses clusters or outputs that do not exist yet, run `pulumi up` first',
      },
    );
  }
  return args.apps.length === 0 ? offers : new Map([...offers].filter(([app]) => args.apps.includes(app)));
}
