import { KeelsonError } from "../../internal/errors.ts";
import {
  deployedOf,
  expectedRelease,
  hasFailedOn,
  isConfirmed,
  type SavedRollout,
  withCurrentNames,
} from "../store/saved-rollout.ts";
import type { ExitCode } from "../waves/next-step.ts";
import { exchangeableWaves } from "../waves/prefer-reachable.ts";
import { clustersIn } from "../waves/rollout.ts";
import type { FleetBackend } from "./backend.ts";
import { drive, type DriveOptions, type Driven } from "./drive.ts";
import { canResume, hasChanges, hasSameReleases, nextRollout } from "./next-rollout.ts";
import { nextRollback } from "./next-rollback.ts";
import type { Offer } from "./offer.ts";

export interface ReleaseOptions extends DriveOptions {
  /** An app that this one depends on, and whose release is incomplete. @default - there is none */
  readonly heldBy?: string | undefined;
}

/**
 * Rolls out the rendered releases of an app wave by wave. An interrupted rollback finishes first. Any other unfinished
 * rollout is resumed if the program still asks for it, and superseded if not.
 */
export async function release(
  backend: FleetBackend,
  app: string,
  offer: Offer,
  options: ReleaseOptions = {},
): Promise<Driven> {
  const saved = await lastRollout(backend, app, offer);
  // An approval does not carry over to a release that the user has not seen.
  const unapproved = { ...options, approve: false };
  if (saved?.phase === "backward") {
    const undone = await drive(backend, nextRollback(saved, offer), { ...options, resumed: true });
    if (hasSameReleases(saved, offer)) return undone;
    return start(backend, app, after(undone.rollout, offer), undone.rollout, unapproved);
  }
  if (offer.rejection === undefined) return goForward(backend, app, offer, saved, options);
  // The stack's other changes go ahead.
  await backend.update(app, {});
  options.onEvent?.({ type: "ends", app, exitCode: 4, reason: offer.rejection });
  return { exitCode: 4, rollout: nextRollout(app, offer, saved) };
}

async function goForward(
  backend: FleetBackend,
  app: string,
  offer: Offer,
  saved: SavedRollout | undefined,
  options: ReleaseOptions,
): Promise<Driven> {
  const unapproved = { ...options, approve: false };
  if (saved === undefined || !canResume(saved, offer)) {
    const supersedes = saved?.phase === "forward" && hasChanges(saved);
    return start(backend, app, offer, saved, supersedes ? { ...unapproved, supersedes } : options);
  }
  const resumed = await driveUnlessHeld(backend, saved, { ...options, resumed: true });
  if (resumed.rollout.phase !== "done" || clustersIn(saved, "silent").length === 0) return resumed;
  // The clusters that the earlier run could not reach may be back.
  return start(backend, app, after(resumed.rollout, offer), resumed.rollout, unapproved);
}

/**
 * Rolls an app back to its previous version, starting with the last wave. `offer` has the clusters' current names.
 * `check` may refuse a rollback that has not begun.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if no rollout is recorded
 */
export async function rollBack(
  backend: FleetBackend,
  app: string,
  offer: Offer | undefined,
  { check, ...options }: DriveOptions & { readonly check?: (rollback: SavedRollout) => Promise<void> } = {},
): Promise<ExitCode> {
  const saved = await lastRollout(backend, app, offer);
  if (saved === undefined) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot roll back app "${app}": no rollout of it is recorded for this stack`,
      {
        fix: `Run \`keelson rollback ${app}\`, which needs none, or check the app name, --stack and --store`,
      },
    );
  }
  const rollback = nextRollback(saved, offer);
  if (rollback.phase === "rolledBack" && clustersIn(rollback, "kept").length === 0) {
    const reason =
      "nothing was changed, because the last release is already undone. To go further back, revert the program";
    // It still replaces a rollout that had not begun.
    if (saved.phase !== "rolledBack") await backend.writeRollout(rollback);
    options.onEvent?.({ type: "ends", app, exitCode: 3, reason });
    return 3;
  }
  if (saved.phase !== "backward" && saved.phase !== "rolledBack") await check?.(rollback);
  return (await drive(backend, rollback, { ...options, resumed: saved.phase === "backward" })).exitCode;
}

/** The last rollout of an app, with the names that its clusters have now. */
export async function lastRollout(
  backend: Pick<FleetBackend, "readRollout">,
  app: string,
  offer: Offer | undefined,
): Promise<SavedRollout | undefined> {
  const saved = await backend.readRollout(app);
  const clusters = Object.entries({ ...offer?.running, ...offer?.clusters });
  return (
    saved &&
    withCurrentNames(saved, Object.fromEntries(clusters.map(([name, { clusterId }]) => [name, clusterId])))
  );
}

/** Plans the rollout that a release would start now. */
export async function planRollout(
  backend: Pick<FleetBackend, "unreachable">,
  app: string,
  offer: Offer,
  last: SavedRollout | undefined,
): Promise<SavedRollout> {
  const planned = nextRollout(app, offer, last);
  if (Object.values(planned.targets).every(({ hasPassed }) => hasPassed)) return planned;
  const free = exchangeableWaves(offer.waves, offer.selected).flat();
  const unreachable = await backend.unreachable(
    app,
    // A cluster on which this release has failed keeps its place, and holds up the later waves.
    free.flatMap(({ clusters }) => clusters).filter((name) => !hasFailedOn(planned, name)),
  );
  return nextRollout(app, offer, last, unreachable);
}

async function start(
  backend: FleetBackend,
  app: string,
  offer: Offer,
  last: SavedRollout | undefined,
  options: ReleaseOptions,
): Promise<Driven> {
  const rollout = await planRollout(backend, app, offer, last);
  const isRepeated = last?.phase === "done" && hasSameReleases(last, offer);
  return driveUnlessHeld(backend, rollout, { ...options, isRepeated });
}

/** A rollout that is held up is saved all the same, so that it replaces an outdated one and shows in the status. */
async function driveUnlessHeld(
  backend: FleetBackend,
  rollout: SavedRollout,
  { heldBy, ...options }: ReleaseOptions,
): Promise<Driven> {
  if (heldBy === undefined || !hasChanges(rollout)) return drive(backend, rollout, options);
  await backend.writeRollout(rollout);
  const reason = `it depends on app "${heldBy}", whose release is not complete, so nothing was changed or approved. Release that first, or run \`keelson fleet up ${rollout.app}\` to go ahead without it`;
  options.onEvent?.({ type: "ends", app: rollout.app, exitCode: 4, reason });
  return { exitCode: 4, rollout };
}

/** The offer with what runs once a rollout has ended. */
function after(rollout: SavedRollout, offer: Offer): Offer {
  const running = new Map(Object.entries(offer.running));
  for (const [name, target] of Object.entries(rollout.targets).filter(([, each]) => isConfirmed(each))) {
    const digest = expectedRelease(target);
    const { clusterId } = offer.clusters[name] ?? offer.running[name] ?? {};
    if (digest === null) running.delete(name);
    else running.set(name, { ...deployedOf(rollout, digest), clusterId });
  }
  return { ...offer, running: Object.fromEntries(running) };
}
