import { type FleetLock, withReleases } from "../../../fleet/lock/lock.ts";
import { type AllowedRemoval, removalProblems } from "../../../fleet/lock/removal-guard.ts";
import type { RolloutState } from "../../../fleet/waves/rollout.ts";
import { forManyClusters } from "../../../delivery/api/connect.ts";
import type { ReleaseStore, TargetCluster } from "../../../delivery/index.ts";
import { KeelsonError, ProblemsError } from "../../../internal/errors.ts";
import { type AppOffer, readOffer } from "../../../fleet/store/app-offer.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { parallel } from "../../../internal/waiting/parallel.ts";
import { lockVariable, runVariable } from "../../../stacks/state/fleet-run.ts";
import { assertApiMachineRunning } from "../../../stacks/state/absent-machines.ts";
import { connectRecorded } from "../../../stacks/state/connect-recorded.ts";
import { recordPath } from "../../../fleet/store/stack-records.ts";
import { waitUntilHealthy } from "../../../fleet/health/health-gate.ts";
import { readLockFile, withLockFile, writeLockFile } from "../../../fleet/lock/lock-file.ts";
import { RolloutRecords } from "../../../fleet/store/rollout-records.ts";
import { debug } from "../../debug.ts";
import { outcomeOf, type SetState, withRunning } from "./stack-state.ts";
import { type OpenPulumi, StackUpdates, type UpdateFailure, type UpdateOptions } from "./stack-updates.ts";
import type {
  FleetBackend,
  HealthGateRequest,
  UpdateOutcome,
  HealthResult,
} from "../../../fleet/driver/backend.ts";
import { accessOfSet, type SetSources } from "../../../stacks/state/set-inputs.ts";

const probeMs = 5000;

export interface FleetOptions extends UpdateOptions {
  /** Creates a Pulumi runner for the project, with additional environment variables. */
  readonly pulumi: OpenPulumi;
  readonly store: ReleaseStore;
  /** Path of the lock file. */
  readonly lock: string;
  /** @default - the selected stack */
  readonly stack?: string;
  /** Unique to this run. */
  readonly run: string;
}

/** Connects the rollout driver to a Pulumi project: its lock file, stack, release store and clusters. */
export class PulumiFleetBackend implements FleetBackend {
  readonly #options: FleetOptions;
  readonly #updates: StackUpdates;
  #stack: Promise<string> | undefined;
  /** The locked sets of the apps that this stack has rendered before but not in this run, as `<cluster>/<app>`. */
  #undeclared: readonly string[] = [];

  constructor(options: FleetOptions) {
    this.#options = options;
    this.#updates = new StackUpdates((variables) => this.#pulumi(variables), options);
  }

  get store(): ReleaseStore {
    return this.#options.store;
  }

  /** Set if the last update has failed. */
  get lastFailure(): UpdateFailure | undefined {
    return this.#updates.lastFailure;
  }

  /** The apps that are in the lock file or have a recorded rollout. */
  async apps(lock: FleetLock): Promise<readonly string[]> {
    const rolledOut = await (await this.#rollouts()).apps(lock);
    return [...new Set([...Object.keys(lock.releases), ...rolledOut])].sort();
  }

  readonly now = (): number => performance.now();

  readonly clock = (): number => Date.now();

  readonly readLock = (): Promise<FleetLock> => Promise.resolve(this.#options.lock).then(readLockFile);

  readonly writeLock = (lock: FleetLock): Promise<void> => writeLockFile(this.#options.lock, lock);

  readonly readRollout = async (app: string): Promise<RolloutState | undefined> =>
    (await this.#rollouts()).read(app, await this.readLock());

  readonly writeRollout = async (rollout: RolloutState): Promise<void> =>
    (await this.#rollouts()).write(rollout);

  readonly render = async (): Promise<ReadonlyMap<string, AppOffer>> => {
    // The program reads the lock file. If there is none yet, it must list the apps that already run, or they would be
    // removed.
    await this.writeLock(await withRunning(await this.readLock(), await this.readSets(), this.store));
    const failure = await this.#updates.preview({ [runVariable]: this.#options.run });
    if (failure !== undefined) throw failure;
    const { store, run } = this.#options;
    const folder = recordPath(await this.#stackId(), "apps", "");
    const names = await store.listRecords(folder);
    const offers = await Promise.all(
      names.map(
        async (name) => [name.slice(folder.length), readOffer(await store.readRecord(name))] as const,
      ),
    );
    const { releases } = await this.readLock();
    // An app whose inputs are still unknown is not rendered either.
    const created = new Set(this.#updates.setsTo("create"));
    this.#undeclared = offers
      .filter(([, offer]) => offer.run !== run)
      .flatMap(([app]) => Object.keys(releases[app] ?? {}).map((cluster) => `${cluster}/${app}`))
      .filter((name) => !created.has(name));
    const own = offers.filter(([, offer]) => offer.run === run);
    return new Map(own.sort(([, left], [, right]) => (left.position ?? 0) - (right.position ?? 0)));
  };

  /**
   * Checks the sets that `render` has found to be no longer declared. Any app's update deletes them, without waves.
   *
   * @throws ProblemsError if that removes an app from too many clusters
   */
  async checkDeletions(allowed: AllowedRemoval): Promise<void> {
    const lock = await this.readLock();
    const problems = removalProblems(lock, withoutSets(lock, this.#updates.setsTo("delete")), allowed);
    if (problems.length > 0) throw new ProblemsError("update the stack", problems);
  }

  /** Drops the sets that are now deleted from the lock file. Otherwise, declaring their app again would deploy it without waves. */
  async recordDeletions(): Promise<void> {
    if (this.#undeclared.length === 0) return;
    const [sets, before] = [await this.readSets(), await this.readLock()];
    const deleted = this.#undeclared.filter((name) => !sets.has(name));
    const after = withoutSets(before, deleted);
    // Resuming or rolling back its last rollout would put an app into the lock file again.
    for (const app of Object.keys(before.releases).filter((name) => !Object.hasOwn(after.releases, name)))
      await this.store.removeRecord(recordPath(await this.#stackId(), "rollouts", app));
    await this.writeLock(after);
  }

  readonly update: FleetBackend["update"] = async (app, touched, upcoming = {}) => {
    const lock = await this.readLock();
    const { failure, ...times } = await this.#updates.update({ app, lock, touched, upcoming });
    const releases = lock.releases[app] ?? {};
    return { ...times, of: (cluster) => this.#outcome(app, cluster, { wanted: releases[cluster], failure }) };
  };

  readonly finish = (): Promise<void> => this.#updates.finish();

  async verify(app: string, cluster: string, request: HealthGateRequest): Promise<HealthResult> {
    const { inputs } = this.#setOf(app, cluster);
    return this.onCluster(inputs, (target) => waitUntilHealthy(target, inputs.inventory, request));
  }

  /** The output of `pulumi preview` when the program reads another lock file. */
  previewWith(lock: FleetLock): Promise<string> {
    return withLockFile(lock, (path) => this.#pulumi({ [lockVariable]: path }).read(["preview"]));
  }

  /** The stack's AppliedSets, by `<cluster>/<app>`. */
  readSets(): Promise<ReadonlyMap<string, SetState>> {
    return this.#updates.readSets();
  }

  /** Runs `work` on the cluster of an AppliedSet. */
  async onCluster<Result>(
    inputs: SetSources,
    work: (target: TargetCluster) => Promise<Result>,
  ): Promise<Result> {
    const access = await accessOfSet(inputs, () => Promise.resolve(this.store));
    await assertApiMachineRunning(access);
    const client = await connectRecorded(access, forManyClusters);
    try {
      return await work({ name: access.name, client });
    } finally {
      client.close();
    }
  }

  /** Whether the clusters of all these sets are unreachable. */
  async areUnreachable(names: readonly string[]): Promise<boolean> {
    const sets = await this.readSets();
    const answers = await parallel(
      names,
      { what: "reach the clusters", where: String, limit: 32 },
      async (name) => {
        const set = sets.get(name);
        return set !== undefined && (await this.#isUnreachable(set));
      },
    );
    return answers.every(Boolean);
  }

  async #outcome(app: string, cluster: string, { wanted, failure }: Expectation): Promise<UpdateOutcome> {
    const set = this.#updates.sets.get(`${cluster}/${app}`);
    if (wanted !== undefined) return outcomeOf(set, wanted, failure);
    if (set === undefined) return { state: "gone" };
    if (await this.#isUnreachable(set)) return { state: "silent" };
    return { state: "failed", reason: failure ?? "the app was not removed from the cluster" };
  }

  async #isUnreachable({ inputs }: SetState): Promise<boolean> {
    try {
      await this.onCluster(inputs, ({ client }) => new KubeApi(client, undefined, probeMs).ping());
      return false;
    } catch (error) {
      return KeelsonError.is(error) && error.code === "KEELSON_API_UNAVAILABLE";
    }
  }

  #setOf(app: string, cluster: string): SetState {
    const set = this.#updates.sets.get(`${cluster}/${app}`);
    if (set !== undefined) return set;
    throw new KeelsonError(
      "KEELSON_INTERNAL",
      `Cannot verify app "${app}" on cluster "${cluster}": the Pulumi state has no record that the app was deployed there (no AppliedSet resource)`,
    );
  }

  async #rollouts(): Promise<RolloutRecords> {
    return new RolloutRecords(this.store, await this.#stackId());
  }

  /** The project and stack, such as `shop/prod`. */
  #stackId(): Promise<string> {
    this.#stack ??= this.#pulumi({})
      .read(["stack", "--show-name", "--fully-qualify-stack-names"])
      .then((printed) => {
        const [stack = "", project] = printed.trim().split("/").toReversed();
        if (project !== undefined) return `${project}/${stack}`;
        throw new KeelsonError(
          "KEELSON_NOT_SUPPORTED",
          `Cannot determine the project of stack "${stack}": the Pulumi backend does not group stacks by project`,
          {
            fix: "Run `pulumi state upgrade` to migrate the backend to project-scoped stacks",
          },
        );
      });
    return this.#stack;
  }

  /** A Pulumi runner with the stack selected. */
  #pulumi(variables: Readonly<Record<string, string>>): ReturnType<OpenPulumi> {
    const { pulumi, stack } = this.#options;
    const stackFlags = ["--non-interactive", ...(stack === undefined ? [] : ["--stack", stack])];
    const open = ([subcommand = ""]: readonly string[]): ReturnType<OpenPulumi> => {
      debug(`running pulumi ${subcommand}`);
      return pulumi(variables);
    };
    return {
      read: (args) => open(args).read([...args, ...stackFlags], { explain: true }),
      stream: (args, onLine) => open(args).stream([...args, ...stackFlags], onLine),
    };
  }
}

function withoutSets(lock: FleetLock, sets: readonly string[]): FleetLock {
  let rest = lock;
  for (const [cluster = "", app = ""] of sets.map((name) => name.split("/")))
    rest = withReleases(rest, app, { [cluster]: null });
  return rest;
}

/** The release that a cluster should have, and Pulumi's error message if the update failed. */
interface Expectation {
  readonly wanted: string | undefined;
  readonly failure: string | undefined;
}
