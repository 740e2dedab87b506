import { advanceRollout, type RolloutEvent } from "../waves/advance-rollout.ts";
import { type ExitCode, nextStep, type Step, type RolloutTargets, withRollout } from "../waves/next-step.ts";
import { type RolloutState, strandedIn } from "../waves/rollout.ts";
import { isOpen, type MaintenanceWindow, nextOpening } from "../../clusters/maintenance-window.ts";
import { throwIfAborted } from "../../internal/errors.ts";
import { Limiter } from "../../internal/waiting/limiter.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import type { FleetEvent } from "./events.ts";
import { type TimedRollout, timesAfter } from "./wave-times.ts";
import { upcomingReleases } from "./upcoming.ts";
import type { FleetBackend, Update, UpdateOutcome, HealthResult } from "./backend.ts";

const maxConcurrentChecks = 64;

export interface DriveOptions {
  /** Whether to approve the next wave that is waiting for approval. @default false */
  readonly approve?: boolean;
  /** Whether to start waves outside of their maintenance windows. @default false */
  readonly ignoreWindows?: boolean;
  readonly onEvent?: (event: FleetEvent) => void;
  readonly signal?: AbortSignal;
}

/**
 * Runs a rollout until it ends, or until a wave has to wait for approval or a maintenance window. The rollout is saved
 * before and after every step, so it can be resumed after the process is killed.
 *
 * @throws KeelsonError KEELSON_ABORTED, and any error of the lock file, the release store or Pulumi
 */
export async function drive(
  backend: FleetBackend,
  rollout: RolloutState,
  options: DriveOptions = {},
): Promise<ExitCode> {
  return new Driver(backend, rollout, options).run();
}

class Driver {
  readonly #backend: FleetBackend;
  readonly #options: DriveOptions;
  /** By cluster, the version that this run applied. */
  readonly #versions = new Map<string, string>();
  readonly #limiter = new Limiter(maxConcurrentChecks);
  #rollout: TimedRollout;
  /** Used only for the report's timeline. */
  #stepBegan = 0;
  #wave = -1;
  #waveBegan = 0;
  #mayApprove: boolean;
  #saved: Promise<void> = Promise.resolve();
  /** The queued save that has not started yet. */
  #nextSave: Promise<void> | undefined;

  constructor(backend: FleetBackend, rollout: RolloutState, options: DriveOptions) {
    this.#backend = backend;
    this.#rollout = rollout;
    this.#options = options;
    this.#mayApprove = options.approve === true;
  }

  async run(): Promise<ExitCode> {
    const { app } = this.#rollout;
    await this.#save();
    const exitCode = await this.#performAll();
    const reason = reasonOf(this.#rollout);
    this.#emit({ type: "ends", app, exitCode, ...(reason !== undefined && exitCode !== 0 && { reason }) });
    return exitCode;
  }

  async #performAll(): Promise<ExitCode> {
    try {
      for (;;) {
        const { app, phase } = this.#rollout;
        throwIfAborted(this.#options.signal, `roll out "${app}"`);
        const step = nextStep(this.#rollout);
        const exitCode = step.do === "stop" ? step.exitCode : await this.#perform(step);
        if (exitCode !== undefined) return exitCode;
        // An update serves one direction, and must end before a rollback changes the lock.
        if (this.#rollout.phase !== phase) await this.#backend.finish();
      }
    } finally {
      await this.#backend.finish();
    }
  }

  /** Performs one step. Returns an exit code if the run ends with it. */
  async #perform(step: Exclude<Step, { do: "stop" }>): Promise<ExitCode | undefined> {
    this.#stepBegan = Date.now();
    if (step.wave !== this.#wave) {
      this.#wave = step.wave;
      this.#waveBegan = this.#backend.now();
    }
    if (step.do === "approve") return this.#approve(step.wave);
    if (step.do === "open") return this.#open(step.wave, step.windows);
    const clusters = step.do === "verify" ? step.clusters : Object.keys(step.releases);
    this.#emit({ type: "wave", app: this.#rollout.app, wave: this.#waveName(), do: step.do, clusters });
    if (step.do === "verify") await this.#verify(step.clusters);
    else await this.#update(step.do, step.releases);
    return undefined;
  }

  async #approve(wave: number): Promise<ExitCode | undefined> {
    if (!this.#mayApprove) {
      this.#emit({ type: "approval", app: this.#rollout.app, wave: this.#waveName() });
      return 2;
    }
    // One --approve covers one wave.
    this.#mayApprove = false;
    await this.#dispatch({ type: "approved", wave });
    return undefined;
  }

  async #open(wave: number, windows: readonly MaintenanceWindow[]): Promise<ExitCode | undefined> {
    const at = this.#backend.clock();
    const ignored = this.#options.ignoreWindows === true;
    if (!isOpen(windows, at)) {
      const opens = nextOpening(windows, at);
      this.#emit({
        type: "window",
        app: this.#rollout.app,
        wave: this.#waveName(),
        ignored,
        ...(opens !== undefined && { opens: new Date(opens).toISOString() }),
      });
      // Not a failure: the release is pending until the window opens.
      if (!ignored) return 4;
    }
    await this.#dispatch({ type: "opened", wave });
    return undefined;
  }

  async #update(kind: "advance" | "revert", releases: RolloutTargets): Promise<void> {
    const clusters = Object.keys(releases);
    await this.#dispatch({ type: kind === "advance" ? "touching" : "reverting", clusters });
    const update = await this.#updateStack(clusters);
    const outcomes = await parallel(clusters, this.#parallelOptions("check"), async (cluster) => ({
      cluster,
      outcome: await update.of(cluster),
    }));
    await parallel(
      outcomes,
      { ...this.#parallelOptions("wait for"), where: ({ cluster }) => cluster, limit: outcomes.length },
      ({ cluster, outcome }) => this.#report(kind, cluster, outcome),
    );
  }

  async #updateStack(clusters: readonly string[]): Promise<Update> {
    const upcoming = upcomingReleases(this.#rollout, {
      approvals: this.#mayApprove ? 1 : 0,
      isOpen: (windows) => this.#options.ignoreWindows === true || isOpen(windows, this.#backend.clock()),
    });
    const update = await this.#backend.update(this.#rollout.app, clusters, upcoming);
    this.#waveBegan += update.preparingMs ?? 0;
    return update;
  }

  async #report(kind: "advance" | "revert", cluster: string, outcome: UpdateOutcome): Promise<void> {
    if (outcome.state === "failed") {
      await this.#dispatch({ type: "failed", cluster, reason: outcome.reason });
    } else if (outcome.state === "silent") await this.#dispatch({ type: "silent", cluster });
    else if (kind === "revert" && outcome.state === "applied")
      await this.#verifyRollback(cluster, outcome.version);
    else {
      if (outcome.state === "applied") this.#versions.set(cluster, outcome.version);
      await this.#dispatch({ type: kind === "advance" ? "applied" : "reverted", cluster });
    }
  }

  /** The probes and the soak time are left out: they were written for the new release, and metrics still show its errors. */
  async #verifyRollback(cluster: string, version: string): Promise<void> {
    const { app, rules } = this.#rollout;
    const { signal = new AbortController().signal } = this.#options;
    const request = {
      version,
      deadlineMs: rules.deadlineSeconds * 1000,
      soakMs: 0,
      limiter: this.#limiter,
      signal,
    };
    const health = await this.#backend.verify(app, cluster, request);
    if (health.state === "verified") await this.#dispatch({ type: "reverted", cluster });
    else await this.#report("revert", cluster, health);
  }

  async #verify(clusters: readonly string[]): Promise<void> {
    await this.#learnVersions(clusters);
    const decided = new AbortController();
    // All clusters soak at the same time, because the deadline is for the whole wave. The limiter bounds each check.
    await parallel(
      clusters,
      { ...this.#parallelOptions("wait for"), limit: clusters.length },
      async (cluster) => {
        const health = await this.#healthOf(cluster, decided.signal);
        if (health === undefined) return;
        if (health.state === "failed")
          await this.#dispatch({ type: "failed", cluster, reason: health.reason });
        else await this.#dispatch({ type: health.state, cluster });
        // Once the rollout halts or rolls back, the rest of the wave no longer matters.
        if (this.#rollout.phase !== "forward") decided.abort();
      },
    );
  }

  async #healthOf(cluster: string, decided: AbortSignal): Promise<HealthResult | undefined> {
    const version = this.#versions.get(cluster);
    // The app was removed from this cluster, so there is nothing to verify.
    if (version === undefined) return { state: "verified" };
    const { signal = decided } = this.#options;
    const { app, rules } = this.#rollout;
    try {
      return await this.#backend.verify(app, cluster, {
        version,
        deadlineMs: this.#remainingMs(),
        soakMs: (rules.soakSeconds ?? 0) * 1000,
        http: rules.http ?? [],
        prometheus: rules.prometheus ?? [],
        limiter: this.#limiter,
        signal: AbortSignal.any([signal, decided]),
      });
    } catch (error) {
      if (decided.aborted) return undefined;
      throw error;
    }
  }

  /** A resumed run does not know which versions the earlier run applied. */
  async #learnVersions(clusters: readonly string[]): Promise<void> {
    if (clusters.every((cluster) => this.#isKnown(cluster))) return;
    const update = await this.#updateStack(clusters);
    for (const cluster of clusters.filter((name) => !this.#isKnown(name))) {
      const outcome = await update.of(cluster);
      if (outcome.state === "applied") this.#versions.set(cluster, outcome.version);
      else if (outcome.state !== "gone") await this.#report("advance", cluster, outcome);
    }
  }

  #isKnown(cluster: string): boolean {
    return this.#versions.has(cluster) || this.#rollout.targets[cluster]?.to === null;
  }

  #parallelOptions(verb: string): Parameters<typeof parallel<string, unknown>>[1] {
    const { signal } = this.#options;
    const what = `${verb} the clusters of app "${this.#rollout.app}"`;
    return { what, where: (cluster) => cluster, limit: maxConcurrentChecks, ...(signal && { signal }) };
  }

  #remainingMs(): number {
    const spent = this.#backend.now() - this.#waveBegan;
    return Math.max(this.#rollout.rules.deadlineSeconds * 1000 - spent, 0);
  }

  #waveName(): string {
    return this.#rollout.waves[this.#wave]?.name ?? "";
  }

  async #dispatch(event: RolloutEvent): Promise<void> {
    const before = this.#rollout;
    this.#rollout = advanceRollout(before, event);
    const { targets } = this.#rollout;
    for (const cluster of "cluster" in event ? [event.cluster] : Object.keys(targets)) {
      const state = targets[cluster]?.state;
      if (state === undefined || state === before.targets[cluster]?.state) continue;
      const reason = event.type === "failed" ? event.reason : undefined;
      this.#emit({
        type: "cluster",
        app: before.app,
        cluster,
        state,
        ...(reason !== undefined && { reason }),
      });
    }
    if (this.#rollout === before) return;
    this.#rollout = { ...this.#rollout, times: timesAfter(before, this.#stepBegan, Date.now()) };
    await this.#save();
  }

  /** Saves run one at a time, so that the newest state wins. Changes made during a save share the next one. */
  #save(): Promise<void> {
    this.#nextSave ??= this.#saved.then(() => {
      this.#nextSave = undefined;
      return this.#write(this.#rollout);
    });
    this.#saved = this.#nextSave;
    return this.#saved;
  }

  /** Writes the rollout first, because the lock can be derived from it. */
  async #write(rollout: RolloutState): Promise<void> {
    await this.#backend.writeRollout(rollout);
    await this.#backend.writeLock(withRollout(await this.#backend.readLock(), rollout));
  }

  #emit(event: FleetEvent): void {
    this.#options.onEvent?.(event);
  }
}

function reasonOf(rollout: RolloutState): string | undefined {
  const { app, reason } = rollout;
  if (nextStep(rollout).do === "approve") return "the next wave needs approval";
  const stranded = strandedIn(rollout);
  if (stranded.length === 0) return reason;
  const failure = `the rollback has failed on ${stranded.join(", ")}. Run \`keelson fleet rollback ${app}\` to retry it`;
  return reason === undefined ? failure : `${failure}. Why the release failed: ${reason}`;
}
