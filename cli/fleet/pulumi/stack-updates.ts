import type { Update } from "../../../fleet/driver/backend.ts";
import type { Deployed, Turns } from "../../../fleet/store/saved-rollout.ts";
import { type RunRequest, type Variables, withRunFolder } from "./run-folder.ts";
import { RunningUpdate } from "./running-update.ts";
import { KeelsonError, throwIfAborted } from "../../../internal/errors.ts";
import type { PulumiRunner } from "../../../stacks/pulumi-cli/runner.ts";
import { isReserved } from "../../../stacks/provider/apps/pending-changes.ts";
import { watchedValue, watchedVariable } from "../../../stacks/provider/backend/watched-clusters.ts";
import { defaultBulkThreshold, inBulk, suitsBulk, targetsFor } from "./bulk-update.ts";
import { changesInPlace, type ObjectsOf, unfinishedClusters } from "./one-app-update.ts";
import { type EngineRun, type EngineStep, runForSteps, type SetMessageListener } from "./engine-steps.ts";
import { outcomeOf, type SetState, setsAmong, setType } from "./stack-state.ts";
import { partialRun } from "../../../stacks/state/partial-run.ts";
import { type ExportedResource, parseExport } from "../../../stacks/pulumi-internals/stack-export.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";

/** An older update gets no further wave, because the tokens that its program has fetched expire. Those of EKS last 15 minutes. */
const maxUpdateAgeMs = 600_000;
const up = ["up", "--yes", "--skip-preview"];
const streamedPreview = { PULUMI_ENABLE_STREAMING_JSON_PREVIEW: "true" };

/** Creates a Pulumi runner with additional environment variables for the engine, the program and the providers. */
export type OpenPulumi = (variables: Variables) => Pick<PulumiRunner, "read" | "stream">;

export interface UpdateOptions {
  /** An update with at least this many changes runs in bulk. @default 128 */
  readonly bulkThreshold?: number | undefined;
  readonly signal?: AbortSignal;
}

/** One step of a rollout. */
export interface WaveUpdate {
  readonly app: string;
  /** What the clusters of this step get. */
  readonly turns: Turns;
  /** What later steps are expected to apply. */
  readonly upcoming: Turns;
  /** The clusters on which the program has found the app. @default - those that the state has by their names */
  readonly running?: readonly string[];
  /** @default - the update renders all apps */
  readonly objectsOf?: ObjectsOf;
}

/** The releases to which `keelson rollback` returns, by cluster. */
export interface Restoration {
  readonly app: string;
  readonly turns: Readonly<Record<string, Deployed>>;
  /** Their numbers in the app's history. */
  readonly numbers: Readonly<Record<string, number>>;
  /** Whether the other apps are not rendered. An object that the releases lack then stays, because it may have moved there. */
  readonly isPartial: boolean;
}

/** How a step has ended. */
export interface WaveResult extends Pick<Update, "preparingMs"> {
  /** Pulumi's error message. */
  readonly failure: string | undefined;
}

/** Why an update has failed. */
export interface UpdateFailure {
  /** The app that it was started for. */
  readonly app: string;
  readonly message: string;
  /** The failed sets, as `<cluster>/<app>`. Undefined if anything else has failed. */
  readonly sets: readonly string[] | undefined;
}

/** An update, and the waves that it was started for. */
interface OpenUpdate {
  readonly app: string;
  readonly run: RunningUpdate;
  readonly isBulk: boolean;
  /** Set if it renders and targets only its app: that app's sets before it. */
  readonly before: readonly SetState[] | undefined;
  /** Whether it moves a set to another namespace. */
  readonly isMoving: boolean;
  /** By the wall clock, which also runs while the computer sleeps. */
  readonly startedAt: number;
  /** The digests that it may apply, by cluster. */
  readonly planned: ReadonlyMap<string, string>;
  /** The clusters that have had their turn. */
  readonly served: Set<string>;
  /** All turns that it was given. An update that takes its place gets them too. */
  readonly given: Record<string, Turns[string]>;
}

/**
 * Gives the sets of a stack their releases. One update serves a rollout's waves until a set fails, is removed, or needs a
 * second release: Pulumi registers a resource once in an update, and deletes only at its end.
 */
export class StackUpdates {
  readonly #pulumi: OpenPulumi;
  readonly #options: UpdateOptions;
  #sets = new Map<string, SetState>();
  #resources: readonly ExportedResource[] = [];
  /** Whether no update has started since the state was read. */
  #isCurrent = false;
  /** Whether the last preview showed resources besides sets and components. */
  #hasOthers = false;
  #open: OpenUpdate | undefined;
  /** The stack's pending changes, not counting the next wave. Undefined if they are unknown. */
  #pending: readonly EngineStep[] | undefined;
  /** Whether the last update has succeeded, and has left nothing of the program undone but the waves. */
  #isSettled = false;
  #lastFailure: UpdateFailure | undefined;
  #isConfined = false;
  /** What each run of the program is told besides its turns. */
  shared: Pick<RunRequest, "rollouts" | "releases"> = {};

  constructor(pulumi: OpenPulumi, options: UpdateOptions) {
    this.#pulumi = pulumi;
    this.#options = options;
  }

  /** The stack's AppliedSets as the state or the program last reported them, by `<cluster>/<app>`. */
  get sets(): ReadonlyMap<string, SetState> {
    return this.#sets;
  }

  /** What the last preview would change. */
  get pending(): readonly EngineStep[] {
    return this.#pending ?? [];
  }

  /** Limits each further update to the sets of the app that it is for. */
  confine(): void {
    this.#isConfined = true;
  }

  /** Whether an update is running, and so has the stack's lock. */
  get isOpen(): boolean {
    return this.#open?.run.takesWaves === true;
  }

  /** Set if the last update has failed. Each update retries the failures of the one before. */
  get lastFailure(): UpdateFailure | undefined {
    return this.#lastFailure;
  }

  async readSets(): Promise<ReadonlyMap<string, SetState>> {
    if (!this.#isCurrent) {
      const exported = await this.#pulumi({}).read(["stack", "export", "--show-secrets"]);
      this.#resources = parseExport(exported, "reveal").resources;
      this.#sets = new Map(setsAmong(this.#resources));
    }
    this.#isCurrent = true;
    return this.#sets;
  }

  /** Runs the program without changing anything or checking for drift. Returns its failure, if any. */
  async preview(variables: Variables): Promise<KeelsonError | undefined> {
    const pulumi = this.#pulumi({ ...variables, ...watching([]), ...streamedPreview });
    const { steps, failure } = await runForSteps(pulumi, ["preview"]);
    this.#pending = failure === undefined ? steps.filter(({ op }) => op !== "same") : undefined;
    this.#hasOthers = steps.some(({ kind }) => kind === "other");
    return failure;
  }

  /** Previews or applies the turns of `keelson rollback`, and touches no other resource. */
  restore(
    { app, turns, numbers, isPartial }: Restoration,
    command: "preview" | "up",
    onMessage: SetMessageListener,
  ): Promise<EngineRun> {
    const clusters = Object.keys(turns);
    const targets = clusters.map((cluster) => `--target=**$${setType}::${cluster}/${app}`);
    const args = command === "preview" ? [command] : [...up, ...this.#onError(app, turns)];
    this.#isCurrent &&= command === "preview";
    return withRunFolder(async (_, send) => {
      const only = isPartial ? partialRun(this.#resources, [app]) : undefined;
      const request = await send({
        ...this.shared,
        turns: { [app]: turns },
        rollbacks: { [app]: numbers },
        only,
      });
      const pulumi = this.#pulumi({ ...request, ...watching(clusters), ...streamedPreview });
      return runForSteps(pulumi, [...args, ...targets], onMessage);
    });
  }

  /** Applies a wave. The update stays open for the upcoming ones, until `finish`. */
  async update(wave: WaveUpdate): Promise<WaveResult> {
    if (this.#open !== undefined && canServe(this.#open, wave))
      return { failure: await this.#apply(this.#open, wave) };
    const began = performance.now();
    // The next update repeats whatever this one has left out or has failed at.
    await this.#open?.run.end();
    this.#open = undefined;
    const sets = await this.readSets();
    // The gate of a new set may need a resource that is made from the app's addresses, such as a DNS record.
    const endsUpdate =
      this.#hasOthers &&
      Object.keys(wave.turns).some((name) => sets.get(`${name}/${wave.app}`)?.outputs.applied === undefined);
    const alone = { ...wave, upcoming: {} };
    this.#open = this.#moves(wave.app, { ...wave.upcoming, ...wave.turns })
      ? this.#start(alone, plannedReleases(alone), { isBulk: false, isPartial: false })
      : await this.#prepare(endsUpdate ? alone : wave);
    const preparingMs = performance.now() - began;
    return { failure: await this.#apply(this.#open, wave), preparingMs };
  }

  /** Whether one of these turns replaces a set with one in another namespace. */
  #moves(app: string, turns: Turns): boolean {
    return Object.entries(turns).some(([cluster, turn]) => {
      const set = turn?.namespace === undefined ? undefined : this.#sets.get(`${cluster}/${app}`);
      return set !== undefined && set.inputs.inventory.namespace !== turn?.namespace;
    });
  }

  /** Chooses between a bulk update and an ordinary one, and starts it. */
  async #prepare(wave: WaveUpdate): Promise<OpenUpdate> {
    const isLarge = this.#countChanges(wave) >= (this.#options.bulkThreshold ?? defaultBulkThreshold);
    if (isLarge && this.#pending === undefined)
      await withRunFolder(async (_, send) => this.preview(await send({ ...this.shared, turns: {} })));
    // AppliedSets may depend on other resources, and only an ordinary update preserves that order.
    // A set that the state has under a former name would look new, and reserving it would apply its release.
    const isRenamed = wave.running?.some((cluster) => !this.#sets.has(`${cluster}/${wave.app}`)) === true;
    const isBulk =
      isLarge && !isRenamed && this.#pending?.every((step) => suitsBulk(step, wave.app)) === true;
    // After one ordinary wave, the rest of a large rollout can run in bulk.
    const planned = plannedReleases(isLarge && !isBulk ? { ...wave, upcoming: {} } : wave);
    if (isBulk) await this.#reserve(wave, planned);
    return this.#start(wave, planned, { isBulk, isPartial: await this.#needsOnlyApp(wave) });
  }

  /** A command's first update brings the whole stack up to date. After it, most releases need only their own app. */
  async #needsOnlyApp({ app, turns, upcoming, objectsOf }: WaveUpdate): Promise<boolean> {
    const hasOtherWork = !this.#isSettled || this.#pending?.length !== 0;
    if (hasOtherWork || objectsOf === undefined || Object.keys(turns).length === 0) return false;
    return changesInPlace(this.#setsOf(app), { ...upcoming, ...turns }, objectsOf);
  }

  #setsOf(app: string): readonly SetState[] {
    return [...this.#sets].flatMap(([name, set]) => (name.endsWith(`/${app}`) ? [set] : []));
  }

  /**
   * Ends the open update, if there is one. The sets that have had no wave keep their releases.
   *
   * @throws KeelsonError KEELSON_COMMAND_FAILED if the state lacks what the waves have applied
   */
  async finish(): Promise<void> {
    const open = this.#open;
    if (open === undefined) return;
    const failure = await this.#end(open, []);
    if (failure === undefined) return;
    await this.readSets();
    if (![...open.served].every((cluster) => this.#hasRelease(open, cluster)))
      throw new KeelsonError("KEELSON_COMMAND_FAILED", failure);
  }

  #countChanges({ app, turns, upcoming }: WaveUpdate): number {
    // The sets that a failed release has reserved for its later waves are deleted.
    const reserved = this.#setsOf(app)
      .filter(({ outputs }) => isReserved(outputs))
      .map(({ inputs }) => inputs.cluster);
    return Math.max(
      new Set([...Object.keys({ ...turns, ...upcoming }), ...reserved]).size,
      this.#pending?.length ?? 0,
    );
  }

  /** Adds the new sets of all planned waves to the state. One that cannot be reserved is tried again in its wave. */
  async #reserve({ app, turns, upcoming }: WaveUpdate, planned: OpenUpdate["planned"]): Promise<void> {
    const setOf = (cluster: string): SetState | undefined => this.#sets.get(`${cluster}/${app}`);
    if ([...planned.keys()].every(setOf)) return;
    const added = Object.entries({ ...upcoming, ...turns }).filter(
      ([cluster]) => planned.has(cluster) && (isReserved(setOf(cluster)?.outputs ?? {}) || !setOf(cluster)),
    );
    const variables = { ...watching([]), ...inBulk("reserve") };
    // A reserved set has no addresses yet, so the apps that may depend on those are left alone.
    const targets = targetsFor(this.#pending, `**/${app}`);
    await this.#up(app, Object.fromEntries(added), variables, { targets }).end();
  }

  #start(
    { app, turns }: WaveUpdate,
    planned: OpenUpdate["planned"],
    { isBulk, isPartial }: { readonly isBulk: boolean; readonly isPartial: boolean },
  ): OpenUpdate {
    // Clusters that get a different release are checked anyway. The others may be ahead of the state if a killed run
    // did not save it.
    const doubtful = [...planned.keys()].filter(
      (cluster) => this.#sets.get(`${cluster}/${app}`)?.inputs.release === planned.get(cluster),
    );
    const variables = { ...watching(doubtful), ...(isBulk && inBulk("true")) };
    const targets = isBulk ? targetsFor(this.#pending, "**") : [];
    const run = this.#up(app, turns, variables, { targets, isPartial });
    const kind = {
      isBulk,
      isMoving: this.#moves(app, turns),
      before: isPartial ? this.#setsOf(app) : undefined,
    };
    return { app, run, ...kind, startedAt: Date.now(), planned, served: new Set(), given: {} };
  }

  /** Returns Pulumi's error message if the wave may have failed. */
  async #apply(open: OpenUpdate, { app, turns }: WaveUpdate): Promise<string | undefined> {
    const unserved = Object.fromEntries(
      Object.entries(turns).filter(([cluster]) => !open.served.has(cluster)),
    );
    const due = Object.keys(unserved);
    Object.assign(open.given, unserved);
    const answered = await open.run.apply(unserved);
    for (const [cluster, set] of Object.entries(answered)) this.#sets.set(`${cluster}/${app}`, set);
    if (due.every((cluster) => Object.hasOwn(answered, cluster) && this.#hasRelease(open, cluster))) {
      for (const cluster of due) open.served.add(cluster);
      if (open.served.size === open.planned.size) await this.finish();
      return undefined;
    }
    // Only the saved state tells what has become of a set that failed or was removed.
    const failure = await this.#end(open, due);
    await this.readSets();
    return failure;
  }

  /** Ends an update, and lets an ordinary one do what it has left out. Returns Pulumi's error message. */
  async #end(open: OpenUpdate, due: readonly string[]): Promise<string | undefined> {
    const { app, given } = open;
    this.#open = undefined;
    let ended = await open.run.end();
    const failed = failedSets(ended);
    const again = Object.entries(given).filter(
      ([cluster]) => !open.isMoving || !failed.has(`${cluster}/${app}`),
    );
    if (await this.#needsRetry(open, due, ended))
      ended = await this.#up(app, Object.fromEntries(again), watching(due)).end();
    else {
      const clusters = await this.#leftOut(open, ended);
      if (clusters) ended = await this.#up(app, open.isMoving ? {} : given, watching(clusters)).end();
    }
    throwIfAborted(this.#options.signal, "update the stack");
    this.#pending = ended.failure === undefined ? [] : undefined;
    this.#isSettled = ended.failure === undefined && !this.#isConfined;
    this.#lastFailure = failureOf(app, ended);
    return ended.failure?.message;
  }

  /** The clusters that a whole update must check, if one is needed. Other resources may depend on the outputs of the sets. */
  async #leftOut(
    { app, isMoving, isBulk, before }: OpenUpdate,
    ended: EngineRun,
  ): Promise<readonly string[] | undefined> {
    if (isMoving) return ended.failure === undefined ? [] : undefined;
    if (before === undefined)
      return isBulk && ended.steps.some(({ kind }) => kind === "other") ? [] : undefined;
    await this.readSets();
    const clusters = unfinishedClusters(before, this.#setsOf(app), ended.steps);
    return clusters.length === 0 ? undefined : clusters;
  }

  /** A release is not to blame for the --target options, for a set that is only reserved, or for a program that has died. */
  async #needsRetry(open: OpenUpdate, due: readonly string[], ended: EngineRun): Promise<boolean> {
    const { failure } = ended;
    const failed = failedSets(ended);
    const hasTargets = open.isBulk || open.before !== undefined;
    if (hasTargets && failure !== undefined && failed.size === 0) return true;
    if (due.length === 0 || (!open.isBulk && !open.isMoving && open.served.size === 0)) return false;
    await this.readSets();
    return due.some(
      (cluster) =>
        open.planned.has(cluster) &&
        !failed.has(`${cluster}/${open.app}`) &&
        !this.#hasRelease(open, cluster),
    );
  }

  /** Whether a cluster has its planned release, or gets it once it is reachable. */
  #hasRelease({ app, planned }: OpenUpdate, cluster: string): boolean {
    return outcomeOf(this.#sets.get(`${cluster}/${app}`), planned.get(cluster)).state !== "failed";
  }

  /** With --continue-on-error, Pulumi never ends if a deletion fails that comes before its replacement. */
  #onError(app: string, turns: Turns): readonly string[] {
    return this.#moves(app, turns) ? [] : ["--continue-on-error"];
  }

  /** Starts an update, unless the command was interrupted. */
  #up(
    app: string,
    turns: Turns,
    variables: Variables,
    {
      targets = [],
      isPartial = false,
    }: { readonly targets?: readonly string[]; readonly isPartial?: boolean } = {},
  ): RunningUpdate {
    this.#isCurrent = false;
    this.#isSettled = false;
    // Another resource's failure would stop a move, so that gets an update of its own.
    const scope =
      isPartial || this.#isConfined || this.#moves(app, turns) ? targetsFor([], `**/${app}`) : targets;
    const args = [...up, ...this.#onError(app, turns), ...scope];
    const only = isPartial ? partialRun(this.#resources, [app]) : undefined;
    return new RunningUpdate(app, { ...this.shared, turns: { [app]: turns }, only }, (request) => {
      throwIfAborted(this.#options.signal, "update the stack");
      return runForSteps(this.#pulumi({ ...variables, ...request }), args);
    });
  }
}

function failedSets({ steps }: EngineRun): ReadonlySet<string> {
  return new Set(steps.filter(({ hasFailed }) => hasFailed).map(({ urn }) => parseUrn(urn).name));
}

function failureOf(app: string, { steps, failure }: EngineRun): UpdateFailure | undefined {
  const failed = steps.filter(({ hasFailed }) => hasFailed);
  const isOnlySets = failed.length > 0 && failed.every(({ kind }) => kind === "set");
  const sets = isOnlySets ? failed.map(({ urn }) => parseUrn(urn).name) : undefined;
  return failure && { app, message: failure.message, sets };
}

function canServe({ app, run, planned, startedAt }: OpenUpdate, wave: WaveUpdate): boolean {
  const isUsable = run.takesWaves && Date.now() - startedAt < maxUpdateAgeMs;
  const isPlanned = Object.entries(wave.turns).every(
    ([cluster, turn]) => turn !== null && planned.get(cluster) === turn.release,
  );
  return isUsable && app === wave.app && isPlanned;
}

/** The digests that one update can apply, starting with this wave. A removal ends the update. */
function plannedReleases({ turns, upcoming }: WaveUpdate): OpenUpdate["planned"] {
  const all = Object.values(turns).includes(null) ? turns : { ...upcoming, ...turns };
  return new Map(Object.entries(all).flatMap(([cluster, turn]) => (turn ? [[cluster, turn.release]] : [])));
}

function watching(clusters: readonly string[]): Variables {
  return { [watchedVariable]: watchedValue(clusters) };
}
