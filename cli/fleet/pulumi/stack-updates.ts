import { KeelsonError, throwIfAborted } from "../../../internal/errors.ts";
import type { PulumiRunner } from "../../../stacks/pulumi-cli/runner.ts";
import { bulkVariable, isReserved } from "../../../stacks/provider/apps/pending-changes.ts";
import { watchedValue, watchedVariable } from "../../../stacks/provider/backend/watched-clusters.ts";
import { type EngineStep, runForSteps } from "./engine-steps.ts";
import { type SetState, setsIn, setType } from "./stack-state.ts";
import { isBackendFailure } from "../../../stacks/pulumi-internals/backend-errors.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";

/** At about this many changes, the checkpoints of a file backend take as long as another run of the program. */
const defaultBulkThreshold = 128;
/** AppliedSets mostly wait for their clusters, but Pulumi's default parallelism depends on the number of CPUs. */
const bulkParallelism = "32";
const up = ["up", "--yes", "--skip-preview", "--continue-on-error"];

type Variables = Readonly<Record<string, string>>;

/** Creates a Pulumi runner with additional environment variables for the engine, the program and the providers. */
export type OpenPulumi = (variables: Variables) => Pick<PulumiRunner, "read" | "stream">;

export interface UpdateOptions {
  /** An update with at least this many changes runs in bulk. @default 128 */
  readonly bulkThreshold?: number | undefined;
  readonly signal?: AbortSignal;
}

/** The part of a rollout that one update applies. */
export interface WaveUpdate {
  readonly app: string;
  /** The app's digests in the lock, by cluster. */
  readonly releases: Readonly<Record<string, string>>;
  /** The clusters to check for changes. Undefined means all. */
  readonly touched: readonly string[] | undefined;
}

/**
 * Updates a stack to match its lock file. Pulumi writes the whole state before and after each change, so n changes cost
 * O(n²). A bulk update writes it only once. It uses `--target` to touch only resources that survive a killed run:
 * AppliedSets, whose inventory is in their cluster, and components. Ordinary updates change everything else.
 */
export class StackUpdates {
  readonly #pulumi: OpenPulumi;
  readonly #options: UpdateOptions;
  #sets: ReadonlyMap<string, SetState> = new Map();
  /** The stack's pending changes, not counting the next wave. Undefined if they are unknown. */
  #pending: readonly EngineStep[] | undefined;

  constructor(pulumi: OpenPulumi, options: UpdateOptions) {
    this.#pulumi = pulumi;
    this.#options = options;
  }

  /** The stack's AppliedSets when they were last read, by `<cluster>/<app>`. */
  get sets(): ReadonlyMap<string, SetState> {
    return this.#sets;
  }

  async readSets(): Promise<ReadonlyMap<string, SetState>> {
    this.#sets = setsIn(await this.#pulumi({}).read(["stack", "export", "--show-secrets"]));
    return this.#sets;
  }

  /** Runs the program without changing anything or checking for drift. */
  async preview(variables: Variables = {}): Promise<void> {
    const pulumi = this.#pulumi({
      ...variables,
      ...watching([]),
      PULUMI_ENABLE_STREAMING_JSON_PREVIEW: "true",
    });
    const { steps, failure } = await runForSteps(pulumi, ["preview"]);
    if (failure !== undefined) throw failure;
    this.#pending = steps.filter(({ op }) => op !== "same");
  }

  /** Updates the stack and rereads its AppliedSets. Returns Pulumi's error message if the update failed. */
  async update(wave: WaveUpdate): Promise<string | undefined> {
    const { bulkThreshold = defaultBulkThreshold } = this.#options;
    const changes = Math.max(wave.touched?.length ?? 0, this.#pending?.length ?? 0);
    if (changes < bulkThreshold) return this.#ordinary(wave.touched);
    if (this.#pending === undefined) {
      await this.readSets();
      await this.preview().catch(failureMessage);
    }
    const pending = this.#pending;
    // AppliedSets may depend on other resources, and only an ordinary update preserves that order.
    if (pending?.every((step) => suitsBulk(step, wave.app)) !== true) return this.#ordinary(wave.touched);
    return this.#inBulk(wave, pending);
  }

  async #inBulk(
    { app, releases, touched }: WaveUpdate,
    pending: readonly EngineStep[],
  ): Promise<string | undefined> {
    // Clusters that get a different release are checked anyway. The others may be ahead of the state if a killed run
    // did not save it.
    const doubtful = touched?.filter(
      (name) => this.#sets.get(`${name}/${app}`)?.inputs.release === releases[name],
    );
    // An AppliedSet that is only reserved has no addresses yet, and other apps may depend on those, so this app goes
    // first.
    const goesFirst =
      Object.keys(releases).some((name) => !this.#sets.has(`${name}/${app}`)) &&
      [...this.#sets.keys()].some((name) => !name.endsWith(`/${app}`));
    let pass = await this.#pass(targetsFor(pending, goesFirst ? `**/${app}` : "**"), doubtful);
    if (pass.hasReserved || goesFirst) pass = await this.#pass(targetsFor(pending, "**"), doubtful);
    const { message, steps, hasReserved } = pass;
    // If no AppliedSet failed, the --target options may have caused the failure.
    if (message !== undefined && !steps.some(({ hasFailed }) => hasFailed)) return this.#ordinary(touched);
    // Other resources may depend on the outputs of the AppliedSets.
    if (hasReserved || steps.some(({ kind }) => kind === "other")) return this.#ordinary([]);
    this.#pending = [];
    return message;
  }

  async #pass(targets: readonly string[], watched: WaveUpdate["touched"]): Promise<Pass> {
    const before = this.#sets;
    const pulumi = this.#toUpdate({
      ...watching(watched),
      [bulkVariable]: "true",
      PULUMI_SKIP_CHECKPOINTS: "true",
      PULUMI_PARALLEL: process.env["PULUMI_PARALLEL"] || bulkParallelism,
    });
    const { steps, failure } = await runForSteps(pulumi, [...up, ...targets]);
    const message = failure && failureMessage(failure);
    const hasReserved = [...(await this.readSets())].some(
      ([name, { outputs }]) => isReserved(outputs) && !isReserved(before.get(name)?.outputs ?? {}),
    );
    return { message, steps, hasReserved };
  }

  async #ordinary(watched: WaveUpdate["touched"]): Promise<string | undefined> {
    const message = await this.#toUpdate(watching(watched))
      .read(up)
      .then(() => undefined, failureMessage);
    await this.readSets();
    this.#pending = message === undefined ? [] : undefined;
    return message;
  }

  /** Refuses to start another update after an interrupt. */
  #toUpdate(variables: Variables): ReturnType<OpenPulumi> {
    throwIfAborted(this.#options.signal, "update the stack");
    return this.#pulumi(variables);
  }
}

/** One run of Pulumi without checkpoints. */
interface Pass {
  readonly message: string | undefined;
  readonly steps: readonly EngineStep[];
  /** Whether it added AppliedSets to the state that still have to be applied. */
  readonly hasReserved: boolean;
}

/**
 * A new AppliedSet is applied one run later, which is too late if it replaces another or if the app may depend on it.
 */
function suitsBulk({ kind, op, urn }: EngineStep, app: string): boolean {
  if (kind !== "set") return kind === "component";
  return op === "update" || (urn.endsWith(`/${app}`) && (op === "create" || op === "delete"));
}

/** Targets the AppliedSets whose names match, and all components of the types that change. */
function targetsFor(pending: readonly EngineStep[], sets: string): readonly string[] {
  const components = pending.filter(({ kind }) => kind === "component");
  const types = new Set(
    components.map(({ urn }) => parseUrn(urn)).map(({ scope, type }) => `${scope}${type}`),
  );
  return [`--target=**$${setType}::${sets}`, ...[...types].map((type) => `--target=${type}::**`)];
}

function watching(clusters: WaveUpdate["touched"]): Variables {
  return clusters === undefined ? {} : { [watchedVariable]: watchedValue(clusters) };
}

function failureMessage(error: unknown): string {
  if (!KeelsonError.is(error) || error.code !== "KEELSON_COMMAND_FAILED") throw error;
  // A concurrent update, an expired login or an outage of the backend must not roll the release back.
  if (isBackendFailure(error.message)) throw error;
  return error.message;
}
