// The subcommands that change what runs.
import { existsSync } from "node:fs";
import { rm } from "node:fs/promises";
import { resolve } from "node:path";
import type { Offers } from "../../fleet/driver/offer.ts";
import { refuseFleetOverwrites } from "../rollback/overwrites.ts";
import { rollBack } from "../../fleet/driver/release.ts";
import { releaseApps } from "../../fleet/driver/release-apps.ts";
import type { Releases } from "../../fleet/lock/lock.ts";
import { writeLockFile } from "../../fleet/lock/lock-file.ts";
import { recordOffer } from "../../fleet/store/app-offer.ts";
import { pruneReleases } from "../../fleet/store/prune-releases.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { listed } from "../../internal/validation/listed.ts";
import { print } from "../stdio.ts";
import { withOutput } from "./output.ts";
import { prepareUp } from "./prepare-up.ts";
import { lockedSets, releasesIn } from "./pulumi/stack-state.ts";
import { type Session, unknownApps } from "./session.ts";

/** `keelson fleet up`. */
export async function up(session: Session): Promise<number> {
  const { args, fleet, signal } = session;
  const { apps, approve, release: releases, ignoreWindows, allowRemoval } = args;
  const offers = await withLockFile(session, () => prepareUp(session));
  const { stack } = await fleet.rollouts();
  for (const [app, offer] of offers)
    if (offer.store !== undefined) await recordOffer(fleet.store, stack, app, offer);
  const exitCode = await withOutput(args, print, (onEvent) =>
    releaseApps(fleet, offers, { apps, approve, releases, ignoreWindows, allowRemoval, signal, onEvent }),
  );
  await removeUndeclared(session, offers);
  const running = await recordResult(session, offers);
  const unknown = releases.length === 0 ? unknownApps(session) : [];
  if (unknown.length > 0) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot roll out ${listed(unknown)}: a value is unknown in every preview, so its release cannot be rendered`,
      {
        fix: "Run `pulumi preview` to find the resource that changes in every update, or that cannot be created",
      },
    );
  }
  const cleared = exitCode === 0 || exitCode === 4 ? await pruneStore(session, running) : undefined;
  if (cleared !== undefined && !args.json) print(cleared);
  return exitCode;
}

/** `keelson fleet rollback`. */
export async function rollback(session: Session): Promise<number> {
  const { args, fleet, signal } = session;
  const [app, ...others] = args.apps;
  if (app === undefined || others.length > 0) {
    throw new KeelsonError("KEELSON_INVALID_INPUT", "Cannot roll back: exactly one app name is required", {
      fix: "Run `keelson fleet rollback <app>`",
    });
  }
  const { offers, failure } = await fleet.tryRender();
  // A rollback must neither delete anything nor wait for that. Without a preview, nothing tells what an update would delete.
  if (failure !== undefined || fleet.pending.some(({ op }) => op === "delete")) fleet.confine();
  const exitCode = await withOutput(args, print, (onEvent) =>
    rollBack(fleet, app, offers.get(app), {
      signal,
      onEvent,
      check: (planned) => refuseFleetOverwrites(fleet, planned, signal),
    }),
  );
  await recordResult(session, offers);
  return exitCode;
}

/** Any update removes the apps that the program no longer declares, but apps that only wait for approval have started none. */
async function removeUndeclared({ fleet, args }: Session, offers: Offers): Promise<void> {
  const [app] = offers.keys();
  const isDue = fleet.pending.some(({ kind, op }) => kind === "set" && op === "delete");
  if (app !== undefined && isDue && args.release.length === 0) await fleet.update(app, {});
}

/** A program that names a lock file needs one, and only its run tells whether it does. */
async function withLockFile({ args, fleet }: Session, render: () => Promise<Offers>): Promise<Offers> {
  const path = resolve(args.directory, args.lock);
  if (existsSync(path)) return render();
  await writeLockFile(path, fleet.readLock());
  let isUsed = false;
  try {
    const offers = await render();
    isUsed = [...offers.values()].some(({ hasLock }) => hasLock === true) || fleet.unknownApps.length > 0;
    return offers;
  } finally {
    if (!isUsed) await rm(path, { force: true });
  }
}

/** Brings the lock file's copy of the releases up to date, and drops the records of apps that are gone. */
async function recordResult({ fleet, args }: Session, offers: Offers): Promise<Releases> {
  const sets = await fleet.readSets();
  const running = releasesIn(sets);
  const rollouts = await fleet.rollouts();
  const known = (await rollouts.readAll()).map(({ app }) => app);
  for (const app of known) if (!offers.has(app) && !Object.hasOwn(running, app)) await rollouts.forget(app);
  // Other stacks may share the file.
  const lock = fleet.readLock();
  const others = Object.entries(lock.releases).filter(([app]) => !known.includes(app) && !offers.has(app));
  const releases = { ...Object.fromEntries(others), ...releasesIn(lockedSets(sets)) };
  const path = resolve(args.directory, args.lock);
  if (existsSync(path)) await writeLockFile(path, { ...lock, releases });
  return running;
}

/** Prunes unused releases and returns a message about it. A store that a newer keelson shares does not fail the rollout. */
async function pruneStore({ fleet, signal }: Session, running: Releases): Promise<string | undefined> {
  try {
    const removed = await pruneReleases(fleet.store, running, signal);
    return removed === 0
      ? undefined
      : `Pruned ${removed} unused ${removed === 1 ? "release" : "releases"} from the release store`;
  } catch (error) {
    if (!KeelsonError.is(error) || error.code !== "KEELSON_NOT_SUPPORTED") throw error;
    return `Skipped pruning the release store: ${error.message}`;
  }
}
