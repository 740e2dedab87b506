import { setFlagsFromString } from "node:v8";
import * as pulumi from "@pulumi/pulumi";
import { fleetClusterOf } from "../../../../fleet/clusters/fleet.ts";
import { type FleetLock, parseLock } from "../../../../fleet/lock/lock.ts";
import type { AppOffer } from "../../../../fleet/store/app-offer.ts";
import { recordPath } from "../../../../fleet/store/stack-records.ts";
import { resolveWaves } from "../../../../fleet/waves/resolve.ts";
import { safeWaves, type Waves } from "../../../../fleet/waves/waves.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { readInput } from "../../../../internal/toolchain/read-input.ts";
import { sizeLimits } from "../../../../internal/validation/input-limits.ts";
import { renamed } from "../../../../internal/validation/renamed.ts";
import { traitsOf } from "../../../cluster/traits.ts";
import { isDrivenByFleet } from "../../../provider/backend/watched-clusters.ts";
import { isMocked } from "../../../pulumi-internals/current-run.ts";
import { runEnvironment } from "../../../pulumi-internals/workspace.ts";
import { currentStackId } from "../../../sdk/current-stack.ts";
import { mapValues } from "../../../sdk/map-values.ts";
import { addedFieldsSetting, usesRecommendedDefaults } from "../../../sdk/project-settings.ts";
import { lockVariable, runVariable } from "../../../state/fleet-run.ts";
import { openReleases, storeReference } from "../../../state/releases.ts";
import { Members } from "../../rollout/members.ts";
import type { DeployedApps, Deployer, Engine, EngineOptions, RenderedApp } from "../engine.ts";
import type { SetOptions } from "../workload-args.ts";
import { type DeclaredSet, declareSet, type RegisteredSet, type SetRegistration } from "./register-set.ts";
import { type Releases, waveChannelOf, WaveTurns } from "./wave-turns.ts";

// V8 lets a heap grow to four times its live size, which for a large fleet is gigabytes. NODE_OPTIONS cannot have this flag.
if (isDrivenByFleet()) setFlagsFromString("--heap-growing-percent=30");

let declaredApps = 0;

/** The "set" engine: each cluster has one resource for the whole app, which `delivery/` applies. */
export const setEngine: Engine = {
  name: "set",
  toleratesUnreachable: true,
  runsHooksByPhase: true,
  usesClusterProvider: false,
  adoptionArgs: { set: { adopt: "always" } },
  routeTo: (cluster) => ({ kubeconfig: cluster.kubeconfig, ssh: traitsOf(cluster).ssh }),
  open,
};

/** @throws KeelsonError KEELSON_INVALID_INPUT, or ProblemsError if the lock file is malformed */
function open(name: string, { set, allowRemoval, wait, formerNames }: EngineOptions): Deployer {
  const given = { ...set, ...(allowRemoval === true && { allowRemoval }) };
  const options = withSetDefaults(given, wait);
  if (!/^[a-z0-9]([-a-z0-9]{0,47}[a-z0-9])?$/u.test(name)) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot deploy workload "${name}": with engine "set", the name must be a DNS label of at most 49 characters`,
      { fix: 'Use only a-z, 0-9 and "-" in the name, or set engine: "objects"' },
    );
  }
  const waves = renamed(options, "rollout", "waves", `deploy workload "${name}"`) ?? safeWaves();
  const store = options.store ?? storeReference();
  const source = options.lock === undefined ? undefined : runEnvironment()[lockVariable] || options.lock;
  const lock = typeof source === "string" ? readLock(source) : source;
  const isOffered = isDrivenByFleet() || (lock !== undefined && !isMocked());
  assertRenamedInLock(name, formerNames, lock);
  const releases = lock === undefined ? undefined : (lock.releases[name] ?? {});
  declaredApps += 1;
  const settings = { store, isOffered, releases, options, position: declaredApps };
  return {
    lock,
    declareProbes(namespace) {
      const { http = [], prometheus = [] } = waves.rules;
      if (http.length + prometheus.length > 0)
        Members.current().probes.push({ app: name, namespace, http, prometheus });
    },
    deploy(apps) {
      const sets = apps.map((app) => ({ ...app, ...declareSet(app, settings) }));
      const channel = waveChannelOf(name);
      const wanted = sets.filter(({ isWanted }) => isWanted !== false);
      // The releases of the waves are in the store already, from the preview that `keelson fleet` has run.
      if (channel !== undefined && typeof source === "string") {
        const readLocked = (): Releases => readLock(source).releases[name] ?? {};
        return deployInTurns(sets, true, (turns) => turns.follow(channel, releases ?? {}, readLocked));
      }
      const offered = recordOffers(name, wanted, waves, settings);
      if (releases !== undefined && isDrivenByFleet() && pulumi.runtime.isDryRun())
        return deployInTurns(sets, offered, (turns) => turns.registerRest(releases));
      const registered = sets.map(({ cluster, register }) => ({
        cluster,
        ...register(releases?.[cluster.name]),
      }));
      return {
        services: Object.fromEntries(registered.map(({ cluster, services }) => [cluster.name, services])),
        outputs: outputsOf(registered, offered),
      };
    },
  };
}

/** Registers the sets when `giveTurns` says so, and only a limited number at a time. */
function deployInTurns(
  sets: readonly (RenderedApp & DeclaredSet)[],
  offered: pulumi.Input<boolean>,
  giveTurns: (turns: WaveTurns) => Promise<void>,
): DeployedApps {
  const turns = new WaveTurns();
  const registered = Object.fromEntries(
    sets.map(({ cluster: { name }, register }) => [name, turns.inTurn(name, register)]),
  );
  return {
    services: mapValues(registered, async (set) => (await set).services),
    outputs: giveTurns(turns).then(async () =>
      outputsOf(await Promise.all(Object.values(registered)), offered),
    ),
  };
}

function outputsOf(sets: readonly RegisteredSet[], offered: pulumi.Input<boolean>): pulumi.Inputs {
  // A refused change of the engine must not replace the outputs in which the other engine records its Jobs.
  const accepted = Promise.all(sets.flatMap(({ compared }) => compared ?? []));
  const locations = sets.flatMap((each) => (each.locations ? [each.locations] : []));
  return {
    offered: accepted.then(() => offered),
    ...(locations.length > 0 && { backupLocations: pulumi.all(locations).apply((all) => all.flat()) }),
  };
}

/** Records each cluster's rendered release in the store, for `keelson fleet`. Resolves once the record is written. */
function recordOffers(
  name: string,
  sets: readonly (RenderedApp & DeclaredSet)[],
  { waves, rules }: Waves,
  { store, isOffered, releases = {}, position }: SetRegistration & { readonly position: number },
): pulumi.Output<boolean> {
  const clusters = sets.map(({ cluster }) => fleetClusterOf(cluster.name, cluster.labels));
  const resolved = resolveWaves(waves, clusters);
  const run = runEnvironment()[runVariable] ?? "";
  if (!isOffered) return pulumi.output(true);
  const offers = sets.map(({ cluster, offer }) => [cluster.name, offer()] as const);
  // Only `keelson fleet` reads the offers of a preview.
  if (pulumi.runtime.isDryRun() && run === "") return pulumi.output(true);
  return pulumi.output(Object.fromEntries(offers)).apply(async (offered) => {
    const locked = Object.values(releases);
    const record: AppOffer = { version: 2, run, position, clusters: offered, waves: resolved, rules, locked };
    await (await openReleases(store)).writeRecord(recordPath(currentStackId(), "apps", name), record);
    return true;
  });
}

/** An app that the lock file does not list is removed from all clusters. */
function assertRenamedInLock(
  name: string,
  formerNames: readonly string[],
  lock: FleetLock | undefined,
): void {
  const former = formerNames.find((each) => lock?.releases[each] !== undefined);
  if (former === undefined || lock?.releases[name] !== undefined) return;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot deploy workload "${name}": the lock file still lists it as "${former}"`,
    { fix: `Replace the app name "${former}" with "${name}" in the lock file` },
  );
}

function readLock(path: string): FleetLock {
  let content: Uint8Array;
  try {
    content = readInput(path, sizeLimits.fleet, `the fleet's lock file "${path}"`);
  } catch (cause) {
    if (KeelsonError.is(cause)) throw cause;
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot read the fleet's lock file "${path}": ${String(cause)}`,
      {
        fix: "Correct the path in set.lock, or create the file with `keelson fleet plan --write`",
        cause,
      },
    );
  }
  return parseLock(content);
}

/** Completes the options of the "set" engine with the Workload's `wait` and the project's defaults. */
function withSetDefaults(options: SetOptions, wait: boolean | undefined): SetOptions {
  const { addedFields = addedFieldsSetting() } = options;
  const given = { ...options, ...(wait !== undefined && { wait }), ...(addedFields && { addedFields }) };
  if (!usesRecommendedDefaults()) return given;
  const { maxUnreachable = 0, drift = "correct" } = options;
  // With a lock file, the health gate of `keelson fleet up` waits, and rolls back.
  const defaults = { wait: wait ?? options.lock === undefined, maxUnreachable, drift };
  return { ...given, ...defaults };
}
