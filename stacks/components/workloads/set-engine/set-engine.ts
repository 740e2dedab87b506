import * as pulumi from "@pulumi/pulumi";
import { fleetClusterOf } from "../../../../fleet/clusters/fleet.ts";
import { type FleetLock, parseLock } from "../../../../fleet/lock/lock.ts";
import type { AppOffer, ClusterOffer } from "../../../../fleet/store/app-offer.ts";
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
import { usesRecommendedDefaults } from "../../../sdk/project-settings.ts";
import { openReleases, storeReference } from "../../../state/releases.ts";
import { Members } from "../../rollout/members.ts";
import type { DeployedApps, Deployer, Engine, RenderedApp } from "../engine.ts";
import type { SetOptions } from "../workload-args.ts";
import { type RegisteredSet, registerSet } from "./register-set.ts";

/** Holds the ID of the `keelson fleet` run that started the program. */
export const runVariable = "KEELSON_FLEET_RUN";
/** Holds the path of a lock file that replaces the program's own, in order to preview it. */
export const lockVariable = "KEELSON_FLEET_LOCK";

/** The "set" engine: each cluster has one resource for the whole app, which `delivery/` applies. */
export const setEngine: Engine = {
  name: "set",
  toleratesUnreachable: true,
  runsHooksByPhase: true,
  usesClusterProvider: false,
  adoptionArgs: { set: { adopt: "always" } },
  routeTo: (cluster) => ({ kubeconfig: cluster.kubeconfig, ssh: traitsOf(cluster).ssh }),
  open(name, { set, allowRemoval, wait, formerNames }) {
    const options = { ...set, ...(allowRemoval === true && { allowRemoval }) };
    return new SetDeployer(name, withSetDefaults(options, wait), formerNames);
  },
};

/** Deploys one Workload with the "set" engine. */
export class SetDeployer implements Deployer {
  readonly lock: FleetLock | undefined;
  readonly #name: string;
  readonly #options: SetOptions;
  readonly #waves: Waves;
  readonly #store: string;
  readonly #isOffered: boolean;
  readonly #offers = new Map<
    string,
    { labels: Readonly<Record<string, string>>; offer: pulumi.Output<ClusterOffer> }
  >();

  /** @throws KeelsonError KEELSON_INVALID_INPUT, or ProblemsError if the lock file is malformed */
  constructor(name: string, options: SetOptions, formerNames: readonly string[] = []) {
    if (!/^[a-z0-9]([-a-z0-9]{0,47}[a-z0-9])?$/u.test(name)) {
      throw new KeelsonError(
        "KEELSON_INVALID_INPUT",
        `Cannot deploy workload "${name}": with engine "set", the name must be a DNS label of at most 49 characters`,
        { fix: 'Use only a-z, 0-9 and "-" in the name, or set engine: "objects"' },
      );
    }
    this.#name = name;
    this.#options = options;
    this.#waves = renamed(options, "rollout", "waves", `deploy workload "${name}"`) ?? safeWaves();
    this.#store = options.store ?? storeReference();
    this.lock =
      options.lock === undefined ? undefined : lockOf(runEnvironment()[lockVariable] || options.lock);
    this.#isOffered = isDrivenByFleet() || (this.lock !== undefined && !isMocked());
    assertRenamedInLock(name, formerNames, this.lock);
  }

  declareProbes(namespace: string): void {
    const { http = [], prometheus = [] } = this.#waves.rules;
    if (http.length + prometheus.length > 0)
      Members.current().probes.push({ app: this.#name, namespace, http, prometheus });
  }

  deploy(apps: readonly RenderedApp[]): DeployedApps {
    const services = Object.fromEntries(apps.map((app) => [app.cluster.name, this.register(app)]));
    return { services, outputs: { offered: this.offer() } };
  }

  /**
   * Registers the app on one cluster and returns its Services. If the app is wanted there, its release is offered to
   * `keelson fleet`.
   */
  register(rendered: RenderedApp): RegisteredSet["services"] {
    const releases = this.lock === undefined ? undefined : (this.lock.releases[this.#name] ?? {});
    const { services, offer } = registerSet(rendered, {
      store: this.#store,
      isOffered: this.#isOffered,
      releases,
      options: this.#options,
    });
    const { name, labels } = rendered.cluster;
    if (rendered.isWanted !== false) this.#offers.set(name, { labels, offer });
    return services;
  }

  /**
   * Records the rendered release of every cluster in the release store. The Output resolves when the record is written.
   */
  offer(): pulumi.Output<boolean> {
    const clusters = [...this.#offers].map(([name, { labels }]) => fleetClusterOf(name, labels));
    const { waves, rules } = this.#waves;
    const resolved = resolveWaves(waves, clusters);
    const run = runEnvironment()[runVariable] ?? "";
    // Only `keelson fleet` reads the offers of a preview.
    if (!this.#isOffered || (pulumi.runtime.isDryRun() && run === "")) return pulumi.output(true);
    const offers = [...this.#offers].map(([name, { offer }]) => [name, offer] as const);
    return pulumi.output(Object.fromEntries(offers)).apply(async (offered) => {
      const record: AppOffer = {
        version: 2,
        run,
        clusters: offered,
        waves: resolved,
        rules,
        locked: Object.values(this.lock?.releases[this.#name] ?? {}),
      };
      const store = await openReleases(this.#store);
      await store.writeRecord(recordPath(currentStackId(), "apps", this.#name), record);
      return true;
    });
  }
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

function lockOf(lock: string | FleetLock): FleetLock {
  return typeof lock === "string" ? readLock(lock) : lock;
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
  const given = { ...options, ...(wait !== undefined && { wait }) };
  if (!usesRecommendedDefaults()) return given;
  const { maxUnreachable = 0, drift = "correct" } = options;
  // With a lock file, the health gate of `keelson fleet up` waits, and rolls back.
  const defaults = { wait: wait ?? options.lock === undefined, maxUnreachable, drift };
  return { ...given, ...defaults };
}
