import { mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { connectingMs, forManyClusters } from "../../../delivery/api/connect.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import type { KubeObject, ReleaseStore, TargetCluster } from "../../../delivery/index.ts";
import type {
  FleetBackend,
  HealthGateRequest,
  HealthResult,
  UpdateOutcome,
} from "../../../fleet/driver/backend.ts";
import type { Offer, Offers } from "../../../fleet/driver/offer.ts";
import { waitUntilHealthy } from "../../../fleet/health/health-gate.ts";
import { emptyLock, type FleetLock } from "../../../fleet/lock/lock.ts";
import { readLockFile } from "../../../fleet/lock/lock-file.ts";
import { RolloutRecords } from "../../../fleet/store/rollout-records.ts";
import type { SavedRollout } from "../../../fleet/store/saved-rollout.ts";
import { type RolloutPlaces, StackRollouts } from "../../../fleet/store/stack-rollouts.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { parallel } from "../../../internal/waiting/parallel.ts";
import { isReserved } from "../../../stacks/provider/apps/pending-changes.ts";
import { assertApiMachineRunning } from "../../../stacks/state/absent-machines.ts";
import type { FleetRequest } from "../../../stacks/state/fleet-run.ts";
import { concealedValues, type PackedObjects, unpackManifests } from "../../../stacks/state/manifests.ts";
import { accessOfSet, type SetSources } from "../../../stacks/state/set-inputs.ts";
import { connectRenewing } from "../../stack/renewed-credentials.ts";
import { debug } from "../../debug.ts";
import { printToStderr } from "../../stdio.ts";
import type { EngineRun, EngineStep, SetMessageListener } from "./engine-steps.ts";
import type { ObjectsOf } from "./one-app-update.ts";
import { withRunFolder } from "./run-folder.ts";
import { appsIn, holdersIn } from "../../stack/rollout-places.ts";
import { lockedSets, outcomeOf, releasesIn, releasesInState, type SetState, setsIn } from "./stack-state.ts";
import {
  type OpenPulumi,
  type Restoration,
  StackUpdates,
  type UpdateFailure,
  type UpdateOptions,
} from "./stack-updates.ts";
import { crashReporter } from "../crashes.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";

export interface FleetOptions extends UpdateOptions {
  /** Creates a Pulumi runner for the project, with additional environment variables. */
  readonly pulumi: OpenPulumi;
  readonly store: ReleaseStore;
  /** Path of the lock file. Undefined if the command has no use for it. */
  readonly lock: string | undefined;
  /** @default - the selected stack */
  readonly stack?: string;
}

/** Connects the rollout driver to a Pulumi project: its stack, release store and clusters. */
export class PulumiFleetBackend implements FleetBackend {
  readonly #options: FleetOptions;
  readonly #updates: StackUpdates;
  /** The objects of the releases that no store has. They are only added to, so that a rollback finds what ran when the command began. */
  readonly #releases = new Map<string, PackedObjects>();
  #records: Promise<StackRollouts> | undefined;
  #lockedSets: Promise<ReadonlyMap<string, SetState>> | undefined;
  #offers: Offers = new Map();
  #unknown: readonly string[] = [];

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

  /** What the last preview would change. Any app's update does that, without waves. */
  get pending(): readonly EngineStep[] {
    return this.#updates.pending;
  }

  /** The apps that the last preview could not render, because they use values that only an update knows. */
  get unknownApps(): readonly string[] {
    return this.#unknown;
  }

  /** Limits each further update to the sets of the app that it is for. */
  confine(): void {
    this.#updates.confine();
  }

  readonly now = (): number => performance.now();

  readonly clock = (): number => Date.now();

  readLock(): FleetLock {
    const { lock } = this.#options;
    return lock === undefined ? emptyLock : readLockFile(lock);
  }

  /** The stack's saved rollouts. With `onlyHeld`, the first call leaves out the apps that do not wait for their waves. */
  rollouts({ onlyHeld = false } = {}): Promise<StackRollouts> {
    const places: RolloutPlaces = {
      apps: async () => appsIn(await (onlyHeld ? this.readLockedSets() : this.readSets())),
      holders: (app) => holdersIn(this.#updates.sets, app, (inputs, work) => this.onCluster(inputs, work)),
      hasStore: (app) => (this.#offers.has(app) ? this.#offers.get(app)?.store !== undefined : undefined),
      warn: (message) => {
        printToStderr(`Warning: ${message}`);
      },
    };
    return (this.#records ??= this.#stackId().then(
      (stack) => new StackRollouts(new RolloutRecords(this.store, stack, this.readLock()), places),
    ));
  }

  /** Makes the objects of a release available to the program. */
  passRelease(release: string, objects: PackedObjects): void {
    this.#releases.set(release, objects);
  }

  /** The objects of a release that runs or is rendered; undefined if they are lost, or only in the cluster's history. */
  async objectsOf(release: string): Promise<readonly KubeObject[] | undefined> {
    const packed = this.#releases.get(release);
    if (packed !== undefined) return unpackManifests(packed);
    return (await this.store.has(release)) ? this.store.get(release) : undefined;
  }

  readonly readRollout = async (app: string): Promise<SavedRollout | undefined> =>
    (await this.rollouts()).read(app);

  /** While this run has the stack's lock, another one that has saved a rollout can change nothing. */
  readonly writeRollout = async (rollout: SavedRollout): Promise<void> => {
    const records = await this.rollouts();
    if (!this.#updates.isOpen) await records.assertUnchanged(rollout.app);
    await records.write(rollout);
  };

  readonly render = async (): Promise<Offers> => {
    const { offers, failure } = await this.tryRender();
    if (failure !== undefined) throw failure;
    return offers;
  };

  /** Like `render`, but also returns the apps of a preview that has failed elsewhere. */
  async tryRender(): Promise<{ readonly offers: Offers; readonly failure: KeelsonError | undefined }> {
    // The rollouts are read first, so that whatever another run does from here on is noticed.
    await (await this.rollouts()).readAll();
    for (const set of (await this.readSets()).values())
      for (const [release, objects] of Object.entries(releasesInState(set)))
        this.passRelease(release, objects);
    const shared = await this.#share();
    return withRunFolder(async (folder, send) => {
      const offers = join(folder, "offers");
      await mkdir(offers);
      const failure = await this.#updates.preview(await send({ ...shared, turns: {}, offers }));
      ({ offers: this.#offers, unknown: this.#unknown } = await readOffers(offers));
      for (const { release, objects } of [...this.#offers.values()].flatMap((each) =>
        Object.values(each.clusters),
      ))
        if (objects !== undefined) this.passRelease(release, objects);
      return { offers: this.#offers, failure };
    });
  }

  readonly update: FleetBackend["update"] = async (app, turns, upcoming = {}) => {
    if (!this.#updates.isOpen) await (await this.rollouts()).assertUnchanged(app);
    await this.#share();
    const running = Object.keys(this.#offers.get(app)?.running ?? {});
    const objectsOf: ObjectsOf = (release) => this.objectsOf(release);
    const { failure, ...times } = await this.#updates.update({ app, turns, upcoming, running, objectsOf });
    return {
      ...times,
      of: (cluster) => this.#outcome(app, cluster, { wanted: turns[cluster]?.release, failure }),
    };
  };

  /** Previews or applies the turns of `keelson rollback`. */
  async restore(
    restoration: Restoration,
    command: "preview" | "up",
    onMessage: SetMessageListener,
  ): Promise<EngineRun> {
    await this.#share();
    return this.#updates.restore(restoration, command, onMessage);
  }

  readonly recorded: FleetBackend["recorded"] = (app, cluster, release) =>
    outcomeOf(this.#updates.sets.get(`${cluster}/${app}`), release);

  readonly unreachable: FleetBackend["unreachable"] = async (app, clusters) => {
    const options = { what: "reach the clusters", where: String, limit: 64 };
    const found = await parallel(clusters, options, async (cluster) => {
      const access = this.#offers.get(app)?.clusters[cluster]?.access;
      return access !== undefined && (await this.#isUnreachable({ cluster, access })) ? [cluster] : [];
    });
    return new Set(found.flat());
  };

  readonly deployed: FleetBackend["deployed"] = async (app, clusters) => {
    if (clusters.length === 0) return new Set();
    const read = async (): Promise<readonly string[]> => {
      const own = releasesIn(await this.readSets())[app] ?? {};
      return clusters.filter((cluster) => Object.hasOwn(own, cluster));
    };
    const hasReserved = [...(await this.readSets())].some(
      ([name, { outputs }]) => name.endsWith(`/${app}`) && isReserved(outputs),
    );
    if (hasReserved || (await read()).length < clusters.length) await this.update(app, {});
    return new Set(await read());
  };

  readonly finish = (): Promise<void> => this.#updates.finish();

  async verify(app: string, cluster: string, request: HealthGateRequest): Promise<HealthResult> {
    const { inputs, outputs } = this.#setOf(app, cluster);
    const pods = {
      ...pickDefined(inputs, ["crashingPods"]),
      // While the update runs, it reports only some of the inputs.
      secrets: concealedValues(this.#releases.get(outputs.applied ?? "") ?? inputs),
      onEvent: crashReporter(app, cluster),
    };
    return this.onCluster(inputs, (target) => waitUntilHealthy(target, inputs.inventory, request, pods));
  }

  /** The output of `pulumi preview` as if these turns had come. */
  previewWith(turns: FleetRequest["turns"]): Promise<string> {
    return withRunFolder(async (_, send) =>
      this.#pulumi(await send({ ...(await this.#share()), turns })).read(["preview"]),
    );
  }

  /** The sets of the apps that wait for waves. It needs the key to the state's secrets only if one has no release store. */
  readLockedSets(): Promise<ReadonlyMap<string, SetState>> {
    return (this.#lockedSets ??= this.#pulumi({})
      .read(["stack", "export"])
      .then(async (exported) => {
        const sets = lockedSets(setsIn(exported));
        return [...appsIn(sets).values()].every(Boolean) ? sets : lockedSets(await this.readSets());
      }));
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
    const client = await connectRenewing(access, forManyClusters);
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
        return set !== undefined && (await this.#isUnreachable(set.inputs));
      },
    );
    return answers.every(Boolean);
  }

  /** Brings up to date what the next run of the program is told. */
  async #share(): Promise<StackUpdates["shared"]> {
    const records = await this.rollouts();
    const rollouts = (await records.readAll()).map(
      (rollout) => [rollout.app, { rollout, step: records.stepOf(rollout.app) }] as const,
    );
    return (this.#updates.shared = {
      rollouts: Object.fromEntries(rollouts),
      releases: Object.fromEntries(this.#releases),
    });
  }

  async #outcome(app: string, cluster: string, { wanted, failure }: Expectation): Promise<UpdateOutcome> {
    const set = this.#updates.sets.get(`${cluster}/${app}`);
    if (wanted !== undefined) return outcomeOf(set, wanted, failure);
    if (set === undefined) return { state: "gone" };
    if (await this.#isUnreachable(set.inputs)) return { state: "silent" };
    return { state: "failed", reason: failure ?? "the app was not removed from the cluster" };
  }

  async #isUnreachable(inputs: SetSources): Promise<boolean> {
    try {
      await this.onCluster(inputs, ({ client }) => new KubeApi(client, undefined, connectingMs).ping());
      return false;
    } catch (error) {
      return isUnreachable(error);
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

  /** The project and stack, such as `shop/prod`. */
  async #stackId(): Promise<string> {
    const printed = await this.#pulumi({}).read(["stack", "--show-name", "--fully-qualify-stack-names"]);
    const [stack = "", project] = printed.trim().split("/").toReversed();
    if (project !== undefined) return `${project}/${stack}`;
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      `Cannot determine the project of stack "${stack}": the Pulumi backend does not group stacks by project`,
      { fix: "Run `pulumi state upgrade` to migrate the backend to project-scoped stacks" },
    );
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

async function readOffers(
  folder: string,
): Promise<{ readonly offers: Offers; readonly unknown: readonly string[] }> {
  const files = await Promise.all(
    (await readdir(folder)).map(async (app) => ({ app, text: await readFile(join(folder, app), "utf8") })),
  );
  const offers = files.flatMap(({ app, text }) =>
    text === "" ? [] : [[app, JSON.parse(text) as Offer] as const],
  );
  return {
    offers: new Map(offers.sort(([, left], [, right]) => left.position - right.position)),
    unknown: files.filter(({ text }) => text === "").map(({ app }) => app),
  };
}

/** The release that a cluster should have, and Pulumi's error message if the update failed. */
interface Expectation {
  readonly wanted: string | undefined;
  readonly failure: string | undefined;
}
