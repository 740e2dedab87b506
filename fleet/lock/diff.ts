import { compareStrings } from "../../internal/validation/stable-json.ts";
import type { Cost, Move } from "../placement/decision.ts";
import type { FleetLock } from "./lock.ts";

/** The differences between two locks, by app and cluster, as plain data. */
export interface LockDiff {
  readonly apps: readonly AppDiff[];
  readonly cost: { readonly before: Cost; readonly after: Cost };
}

/** The differences for one app. */
export interface AppDiff {
  readonly app: string;
  /** Set if the app switched between its primary selector (0) and its fallbacks (1 and up). */
  readonly tier?: { readonly from: number; readonly to: number };
  readonly replicas: readonly ReplicaDiff[];
  readonly releases: readonly ReleaseDiff[];
}

/** A change in an app's number of replicas on one cluster. */
export interface ReplicaDiff {
  readonly cluster: string;
  readonly from: number;
  readonly to: number;
  /** The reason for the change. @default - no moves were passed to `diffLocks()` */
  readonly why?: string;
}

/** A change of an app's release on one cluster. */
export interface ReleaseDiff {
  readonly cluster: string;
  /** The previous release digest. @default - the app was not on the cluster */
  readonly from?: string;
  /** The new release digest. @default - the app is removed from the cluster */
  readonly to?: string;
}

/** Compares two locks. Pass the `moves` of the plan between them to include the reason for each change. */
export function diffLocks(before: FleetLock, after: FleetLock, moves: readonly Move[] = []): LockDiff {
  const why = new Map(moves.map((move) => [`${move.app} ${move.cluster}`, move.why]));
  const names = [before, after].flatMap(({ decision, releases }) => [
    ...Object.keys(decision.apps),
    ...Object.keys(releases),
  ]);
  const apps = [...new Set(names)].sort(compareStrings).flatMap((app) => {
    const [was, is] = [lockedApp(before, app), lockedApp(after, app)];
    const replicas = changes(was.clusters, is.clusters).map(({ cluster, from = 0, to = 0 }) => {
      const reason = why.get(`${app} ${cluster}`);
      return { cluster, from, to, ...(reason !== undefined && { why: reason }) };
    });
    const moved = was.tier !== undefined && is.tier !== undefined && was.tier !== is.tier;
    const diff: AppDiff = {
      app,
      ...(moved && { tier: { from: was.tier, to: is.tier } }),
      replicas,
      releases: changes(was.releases, is.releases),
    };
    return moved || diff.replicas.length + diff.releases.length > 0 ? [diff] : [];
  });
  return { apps, cost: { before: before.cost, after: after.cost } };
}

/** Formats a diff as text, with a block for each app and a line with the cost. */
export function formatLockDiff({ apps, cost }: LockDiff): string {
  const blocks = apps.map(({ app, tier, replicas, releases }) =>
    [
      app,
      ...(tier === undefined ? [] : [`  ${tierName(tier.from)} -> ${tierName(tier.to)}`]),
      ...replicas.map(replicaLine),
      ...releases.map(
        ({ cluster, from, to }) => `  ${cluster}: release ${shortDigest(from)} -> ${shortDigest(to)}`,
      ),
    ].join("\n"),
  );
  if (blocks.length === 0) blocks.push("No changes");
  return `${[...blocks, costLine(cost)].join("\n")}\n`;
}

interface LockedApp {
  readonly tier: number | undefined;
  readonly clusters: ReadonlyMap<string, number>;
  readonly releases: ReadonlyMap<string, string>;
}

function lockedApp({ decision, releases }: FleetLock, app: string): LockedApp {
  const placed = Object.hasOwn(decision.apps, app) ? decision.apps[app] : undefined;
  const digests = Object.hasOwn(releases, app) ? releases[app] : undefined;
  return {
    tier: placed?.tier,
    clusters: new Map(Object.entries(placed?.clusters ?? {})),
    releases: new Map(Object.entries(digests ?? {})),
  };
}

interface Changed<T> {
  readonly cluster: string;
  readonly from?: T;
  readonly to?: T;
}

function changes<T>(before: ReadonlyMap<string, T>, after: ReadonlyMap<string, T>): readonly Changed<T>[] {
  return [...new Set([...before.keys(), ...after.keys()])].sort(compareStrings).flatMap((cluster) => {
    const [from, to] = [before.get(cluster), after.get(cluster)];
    if (from === to) return [];
    return [{ cluster, ...(from !== undefined && { from }), ...(to !== undefined && { to }) }];
  });
}

function tierName(tier: number): string {
  return tier === 0 ? "primary selector" : `fallback ${tier}`;
}

function replicaLine({ cluster, from, to, why }: ReplicaDiff): string {
  const sign = from === 0 ? "+" : to === 0 ? "-" : "~";
  const counts = sign === "~" ? `${from} -> ${to}` : String(from + to);
  return `  ${sign} ${cluster}: ${counts} ${from + to === 1 ? "replica" : "replicas"}${why === undefined ? "" : ` (${why})`}`;
}

function costLine({ before, after }: LockDiff["cost"]): string {
  const change = after.perHour - before.perHour;
  const signed = `${change < 0 ? "-" : "+"}${formatAmount(Math.abs(change))}`;
  const unpriced = after.unpriced === 0 ? "" : `; ${after.unpriced} replicas have no price`;
  return `Cost per hour: ${formatAmount(before.perHour)} -> ${formatAmount(after.perHour)} (${signed})${unpriced}`;
}

function formatAmount(amount: number): string {
  return amount.toFixed(2);
}

/** The first digits of a release digest, or `none`. */
export function shortDigest(digest: string | undefined): string {
  return digest === undefined ? "none" : digest.replace("sha256:", "").slice(0, 12);
}
