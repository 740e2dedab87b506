import type { FleetLock } from "../lock/lock.ts";
import type { HttpProbe, PrometheusProbe } from "../waves/probes.ts";
import type { RolloutState } from "../waves/rollout.ts";
import type { Limiter } from "../../internal/waiting/limiter.ts";
import type { AppOffer } from "../store/app-offer.ts";

/** The state of an app on one cluster after a stack update. */
export type UpdateOutcome =
  /** The cluster has the release in the lock. `version` is the version that its objects are marked with. */
  | { readonly state: "applied"; readonly version: string }
  /** The app is absent, as the lock requires. */
  | { readonly state: "gone" }
  | { readonly state: "silent" }
  | { readonly state: "failed"; readonly reason: string };

/** The health gate that a cluster must pass before the next wave starts. */
export interface HealthVerifier {
  /** Resolves when the app is healthy, has failed or is unreachable, and at the deadline at the latest. */
  verify(app: string, cluster: string, request: HealthGateRequest): Promise<HealthResult>;
}

export interface HealthGateRequest {
  /** The version that the app's objects must be marked with. */
  readonly version: string;
  readonly deadlineMs: number;
  /** How long the app must stay healthy. */
  readonly soakMs: number;
  /** HTTP probes that must also succeed. @default [] */
  readonly http?: readonly HttpProbe[];
  /** Prometheus probes that must also pass. @default [] */
  readonly prometheus?: readonly PrometheusProbe[];
  /** Limits how many clusters are checked at once. @default - no limit */
  readonly limiter?: Limiter;
  /** Cancels the wait when its result no longer matters. */
  readonly signal: AbortSignal;
}

export type HealthResult =
  | { readonly state: "verified" }
  | { readonly state: "silent" }
  | { readonly state: "failed"; readonly reason: string };

/**
 * The driver's access to the lock file, the release store, Pulumi and the clusters. The CLI implements it; tests use a
 * fake.
 */
export interface FleetBackend extends HealthVerifier {
  readonly readLock: () => Promise<FleetLock>;
  readonly writeLock: (lock: FleetLock) => Promise<void>;
  /** Reads the last saved rollout of an app. */
  readonly readRollout: (app: string) => Promise<RolloutState | undefined>;
  readonly writeRollout: (rollout: RolloutState) => Promise<void>;
  /** Runs the program and returns the releases that it renders, by app. */
  readonly render: () => Promise<ReadonlyMap<string, AppOffer>>;
  /**
   * Updates the stack to match the lock. Of the clusters whose release does not change, only those in `touched` are
   * checked, or all of them if it is omitted. `upcoming` has the digests that the next calls are expected to apply, by
   * cluster. The update may stay open for those.
   */
  readonly update: (
    app: string,
    touched?: readonly string[],
    upcoming?: Readonly<Record<string, string>>,
  ) => Promise<Update>;
  /** Ends an update that is still open. The clusters that it has not reached keep their releases. */
  readonly finish: () => Promise<void>;
  /** A monotonic clock in milliseconds, for deadlines. */
  readonly now: () => number;
  /** The wall clock in milliseconds since the epoch, for maintenance windows. */
  readonly clock: () => number;
}

/** The result of a stack update for one app. */
export interface Update {
  /** The time before the update started, as for reserving later waves' sets. It extends the deadline. @default 0 */
  readonly preparingMs?: number;
  /** The outcome on a cluster, whether or not the lock lists it. */
  readonly of: (cluster: string) => Promise<UpdateOutcome>;
}
