import assert from "node:assert/strict";
import type {
  FleetBackend,
  HealthGateRequest,
  UpdateOutcome,
  Update,
  HealthResult,
} from "../../../fleet/driver/backend.ts";
import { emptyLock, type FleetLock, parseLock, serializeLock } from "../../../fleet/lock/lock.ts";
import type { RolloutState } from "../../../fleet/waves/rollout.ts";
import type { AppOffer } from "../../../fleet/store/app-offer.ts";

/** Thrown from a backend call to simulate that the driver was killed. */
export class Killed extends Error {}

/** Builds a release digest from one digit. */
export function digestOf(digit: string): string {
  return `sha256:${digit.repeat(64)}`;
}

/** A program's offer of one release to these clusters. Each wave is a list of cluster names. */
export function offerOf(
  digest: string,
  waves: readonly (readonly string[])[],
  rules: Partial<AppOffer["rules"]> = {},
): AppOffer {
  const clusters = waves
    .flat()
    .map((name): [string, AppOffer["clusters"][string]] => [
      name,
      { release: digest, clusterId: `${name}-id`, inventory: { name: "keelson-shop", namespace: "shop" } },
    ]);
  return {
    version: 2,
    run: "",
    clusters: Object.fromEntries(clusters),
    waves: waves.map((members, index) => ({ name: `wave ${index}`, approval: false, clusters: members })),
    rules: { maxFailures: 0, onFailure: "rollback", deadlineSeconds: 600, ...rules },
    locked: [],
  };
}

/** In-memory clusters, fleet files and stack state, which survive a killed driver. */
export class FakeFleet implements FleetBackend {
  /** What each cluster really runs. */
  readonly runs = new Map<string, string>();
  /** What the stack's state records for each cluster. It can be out of date after a killed update. */
  readonly state = new Map<string, string>();
  /** The clusters that each update targeted. Undefined for an update of all clusters. */
  readonly touched: (readonly string[] | undefined)[] = [];
  /** Every change of a cluster in order: `eu1 <digest>`. */
  readonly changes: string[] = [];
  /** Unreachable clusters. */
  readonly unreachable = new Set<string>();
  /** Digests that never become healthy, and where; "everywhere" means on any cluster. */
  readonly broken = new Map<string, string>();
  /** Decides before each backend call whether the driver is killed there. */
  mayKill: () => boolean = () => false;
  /** Whether the driver was killed and can make no more calls. Set it to false to start another one. */
  isDead = false;
  /** Called before a cluster is changed. */
  onChange: (cluster: string, digest: string | undefined) => void = () => undefined;
  /** Called when the health gate checks a cluster. */
  onVerify: (cluster: string) => void = () => undefined;
  offers: ReadonlyMap<string, AppOffer> = new Map();
  updates = 0;
  /** How often a rollout was saved. */
  saves = 0;

  #lock = serializeLock(emptyLock);
  readonly #rollouts = new Map<string, string>();

  get lock(): FleetLock {
    return parseLock(this.#lock);
  }

  readonly now = (): number => 0;

  clock = (): number => 0;

  readonly readLock = (): Promise<FleetLock> => this.#call(() => this.lock);

  readonly writeLock = (lock: FleetLock): Promise<void> =>
    this.#call(() => {
      this.#lock = serializeLock(lock);
    });

  readonly readRollout = (app: string): Promise<RolloutState | undefined> =>
    this.#call(() => {
      const text = this.#rollouts.get(app);
      return text === undefined ? undefined : (JSON.parse(text) as RolloutState);
    });

  writeRollout = (rollout: RolloutState): Promise<void> =>
    this.#call(() => {
      this.saves += 1;
      this.#rollouts.set(rollout.app, JSON.stringify(rollout));
    });

  readonly render = (): Promise<ReadonlyMap<string, AppOffer>> => this.#call(() => this.offers);

  update: FleetBackend["update"] = (app, touched): Promise<Update> =>
    this.#call(() => {
      this.updates += 1;
      this.touched.push(touched);
      const wanted = this.lock.releases[app] ?? {};
      for (const cluster of new Set([...Object.keys(wanted), ...this.state.keys(), ...this.runs.keys()])) {
        const isSeen = touched?.includes(cluster) !== false;
        if (isSeen || this.state.get(cluster) !== wanted[cluster]) this.#change(cluster, wanted[cluster]);
      }
      return { of: (cluster) => this.#call(() => this.#outcome(cluster, wanted[cluster])) };
    });

  readonly finish = (): Promise<void> => this.#call(() => undefined);

  verify(_app: string, cluster: string, { version }: HealthGateRequest): Promise<HealthResult> {
    return this.#call((): HealthResult => {
      this.onVerify(cluster);
      if (this.unreachable.has(cluster)) return { state: "silent" };
      const runs = this.runs.get(cluster) ?? "nothing";
      // The previous release's status says nothing about this one.
      if (`version of ${runs}` !== version) return { state: "failed", reason: "another release" };
      const where = this.broken.get(runs);
      return where === "everywhere" || where === cluster
        ? { state: "failed", reason: "not healthy in time: apps/Deployment shop/web is InProgress" }
        : { state: "verified" };
    });
  }

  #change(cluster: string, digest: string | undefined): void {
    if (this.unreachable.has(cluster)) {
      // The state records the release as pending: an app is never dropped from an unreachable cluster.
      if (digest !== undefined) put(this.state, cluster, digest);
      return;
    }
    if (this.runs.get(cluster) !== digest) {
      this.onChange(cluster, digest);
      this.changes.push(`${cluster} ${digest?.slice(7, 8) ?? "none"}`);
      put(this.runs, cluster, digest);
      this.#dieIfKilled();
    }
    put(this.state, cluster, digest);
  }

  #outcome(cluster: string, wanted: string | undefined): UpdateOutcome {
    if (this.unreachable.has(cluster)) return { state: "silent" };
    return wanted === undefined ? { state: "gone" } : { state: "applied", version: `version of ${wanted}` };
  }

  #call<Result>(work: () => Result): Promise<Result> {
    return new Promise((resolve) => {
      this.#dieIfKilled();
      resolve(work());
    });
  }

  #dieIfKilled(): void {
    this.isDead ||= this.mayKill();
    if (this.isDead) throw new Killed();
  }
}

function put(map: Map<string, string>, cluster: string, digest: string | undefined): void {
  if (digest === undefined) map.delete(cluster);
  else map.set(cluster, digest);
}

/** Restarts the driver after every kill, until it finishes. */
export async function restartUntilDone(fleet: FakeFleet, run: () => Promise<number>): Promise<number> {
  for (let starts = 0; starts < 100; starts += 1) {
    try {
      return await run();
    } catch (error) {
      if (!isKill(error)) throw error;
      // Calls that the killed driver had in flight end with it.
      await new Promise((resolve) => setImmediate(resolve));
      fleet.isDead = false;
    }
  }
  return assert.fail("the driver never ends");
}

function isKill(error: unknown): boolean {
  if (error instanceof Killed) return true;
  const { cause } = error as Error;
  return cause instanceof AggregateError && cause.errors.every((each) => each instanceof Killed);
}
