import { removalProblems, type AllowedRemoval } from "../lock/removal-guard.ts";
import { type ExitCode, nextStep, withRollout } from "../waves/next-step.ts";
import { advanceRollout } from "../waves/advance-rollout.ts";
import { type RolloutState, startRollout, type Target } from "../waves/rollout.ts";
import type { FleetLock } from "../lock/lock.ts";
import { KeelsonError, ProblemsError } from "../../internal/errors.ts";
import type { AppOffer } from "../store/app-offer.ts";
import { drive, type DriveOptions } from "./drive.ts";
import type { FleetBackend } from "./backend.ts";

export interface ReleaseOptions extends DriveOptions {
  /** The apps that may be removed from many clusters at once. @default [] */
  readonly allowRemoval?: AllowedRemoval;
  /** Whether to resume a halted rollout and retry its failed clusters. @default false */
  readonly retry?: boolean;
}

/**
 * Rolls out the rendered releases of an app wave by wave. An unfinished rollout is resumed first, with its original
 * clusters and releases, unless it waits for approval or a maintenance window. Then other releases supersede it.
 *
 * @throws ProblemsError if the rollout would remove the app from too many clusters
 */
export async function release(
  backend: FleetBackend,
  app: string,
  offer: AppOffer,
  options: ReleaseOptions = {},
): Promise<ExitCode> {
  const saved = await backend.readRollout(app);
  const open = saved && resumableRollout(saved, offer, options);
  const resumedWith = open && (await runRollout(backend, open, { ...options, resumed: true }));
  const last = open === undefined ? saved : await backend.readRollout(app);
  if (resumedWith !== undefined && holdsUp(last, resumedWith, offer)) return resumedWith;
  const supersedes = last?.phase === "forward";
  const lock = await backend.readLock();
  const rollout = newRollout(app, offer, lock);
  if (Object.values(rollout.targets).every(({ from, to }) => from === to)) {
    await withdraw(backend, last);
    return converge(backend, rollout, options, resumedWith);
  }
  refuseMassRemoval(lock, rollout, options.allowRemoval);
  // An approval for the unfinished rollout does not carry over to this one, which the user has not seen.
  const approve = options.approve === true && open === undefined && !supersedes;
  return runRollout(backend, rollout, { ...options, approve, resumed: false, supersedes });
}

/**
 * Rolls back the last rollout of an app, starting with its last wave.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if no rollout is recorded
 */
export async function rollBack(
  backend: FleetBackend,
  app: string,
  options: DriveOptions = {},
): Promise<ExitCode> {
  const saved = await backend.readRollout(app);
  if (saved === undefined) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot roll back app "${app}": the release store has no rollout of it for this stack`,
      { fix: "Check the app name, --stack and --store. `keelson fleet status` lists the apps" },
    );
  }
  return runRollout(backend, advanceRollout(saved, { type: "rollback" }), {
    ...options,
    resumed: saved.phase === "backward",
  });
}

/** The lock as it would be after a successful rollout. */
export function lockAfter(lock: FleetLock, rollout: RolloutState): FleetLock {
  const done = Object.entries(rollout.targets).map(([name, target]): [string, Target] => [
    name,
    { ...target, state: "applied" },
  ]);
  return withRollout(lock, { ...rollout, targets: Object.fromEntries(done) });
}

/** Plans a rollout from the releases in the lock to the rendered ones. */
export function newRollout(app: string, { clusters, waves, rules }: AppOffer, lock: FleetLock): RolloutState {
  const to = Object.entries(clusters).map(([name, offer]) => [name, offer.release] as const);
  const from = Object.hasOwn(lock.releases, app) ? (lock.releases[app] ?? {}) : {};
  return startRollout({ app, rules, waves, from, to: Object.fromEntries(to) });
}

function resumableRollout(
  saved: RolloutState,
  offer: AppOffer,
  { retry = false, approve = false }: ReleaseOptions,
): RolloutState | undefined {
  if (isSuperseded(saved, offer)) return approve && nextStep(saved).do === "approve" ? saved : undefined;
  if (saved.phase === "forward" || saved.phase === "backward") return saved;
  return saved.phase === "halted" && retry ? advanceRollout(saved, { type: "resume" }) : undefined;
}

/** Whether a resumed rollout has failed or is still waiting, so that the program's releases do not start. */
function holdsUp(resumed: RolloutState | undefined, exitCode: ExitCode, offer: AppOffer): boolean {
  return resumed?.phase === "forward" ? !isSuperseded(resumed, offer) : exitCode === 2 || exitCode === 3;
}

/** Halts a waiting rollout whose release the program no longer has, so that no later approval resumes it. */
async function withdraw(backend: FleetBackend, saved: RolloutState | undefined): Promise<void> {
  if (saved?.phase === "forward")
    await backend.writeRollout(advanceRollout(saved, { type: "halt", reason: "it was superseded" }));
}

/** Whether a rollout waits before a wave, while the program has rendered other releases. */
function isSuperseded(rollout: RolloutState, { clusters }: AppOffer): boolean {
  if (!["approve", "open"].includes(nextStep(rollout).do)) return false;
  const names = Object.keys({ ...rollout.targets, ...clusters });
  return names.some((name) => (rollout.targets[name]?.to ?? undefined) !== clusters[name]?.release);
}

/** Without a new release, an ordinary update catches up clusters that were unreachable and repairs drift. */
async function converge(
  backend: FleetBackend,
  rollout: RolloutState,
  { onEvent }: ReleaseOptions,
  reported: ExitCode | undefined,
): Promise<ExitCode> {
  const { app } = rollout;
  const update = await backend.update(app);
  const outcomes = await Promise.all(Object.keys(rollout.targets).map((cluster) => update.of(cluster)));
  const failed = outcomes.find(({ state }) => state === "failed");
  const isServed = outcomes.every(({ state }) => state === "applied" || state === "gone");
  const exitCode = failed !== undefined ? 2 : isServed ? 0 : 4;
  // A resumed rollout has just printed the same ending.
  if (exitCode === reported && failed === undefined) return exitCode;
  onEvent?.({ type: "ends", app, exitCode, ...(failed?.state === "failed" && { reason: failed.reason }) });
  return exitCode;
}

async function runRollout(
  backend: FleetBackend,
  rollout: RolloutState,
  {
    resumed,
    supersedes,
    ...options
  }: DriveOptions & { readonly resumed: boolean; readonly supersedes?: boolean },
): Promise<ExitCode> {
  const states = Object.entries(rollout.targets).map(([cluster, { state }]) => [cluster, state] as const);
  options.onEvent?.({
    type: "begins",
    app: rollout.app,
    waves: rollout.waves.map(({ clusters }) => clusters),
    names: rollout.waves.map(({ name }) => name),
    states: Object.fromEntries(states),
    resumed,
    ...(supersedes === true && { supersedes }),
  });
  return drive(backend, rollout, options);
}

function refuseMassRemoval(
  lock: FleetLock,
  rollout: RolloutState,
  allowed: AllowedRemoval | undefined,
): void {
  const problems = removalProblems(lock, lockAfter(lock, rollout), allowed);
  if (problems.length > 0) throw new ProblemsError(`roll out "${rollout.app}"`, problems);
}
