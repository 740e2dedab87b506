import type { Access } from "../../networking/access.ts";
import type { Patch } from "../../core/patch/user-patch.ts";
import type { Container, Job, NetworkPolicy, PodSpec, ServiceAccount } from "../../kubernetes/types.ts";
import type { PodProps } from "../pod/props.ts";

/** Properties shared by `Job` and `ScheduledJob`. */
export interface RunProps extends PodProps {
  /**
   * How many times to retry a failed pod (`backoffLimit`). Pods that are evicted or preempted do not count.
   *
   * @default 3
   */
  readonly retries?: number;
  /** The time limit for the whole Job in seconds, including retries (`activeDeadlineSeconds`). @default - no limit */
  readonly timeoutSeconds?: number;
  /**
   * How long to keep a finished Job and its logs, in seconds (`ttlSecondsAfterFinished`).
   *
   * @default - a `Job` stays until it is changed or removed, and a run of a `ScheduledJob` for one day
   */
  readonly keepSeconds?: number;
  /**
   * How many pods must succeed. With more than one, the Job is Indexed and each pod gets its index in
   * `JOB_COMPLETION_INDEX`.
   *
   * @default 1
   */
  readonly completions?: number;
  /** How many pods run at the same time. @default 1 */
  readonly parallelism?: number;
  /** The egress rules of the workload's NetworkPolicy. @default - all egress is allowed */
  readonly access?: Pick<Access, "to">;
}

/** Properties of a `Job`. Only `image` is required. */
export interface JobProps extends RunProps {
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: JobPatch;
}

/**
 * A Job that completes before each new version of a workload starts, such as a database migration. It has the
 * workload's image, user, variables, files, sidecars and egress rules. `env` and `uses` add to the workload's, and other
 * properties replace them.
 *
 * @example
 * migrate: { command: ["bin/rails", "db:migrate"] }
 */
export type Migration = Partial<JobProps> &
  ({ readonly command: readonly string[] } | { readonly args: readonly string[] });

/** The property of the workloads that can have a migration. */
export interface MigrationProps {
  /** A Job that must complete before each new version of the pods starts. @default - none */
  readonly migrate?: Migration;
}

/** Patches for the rendered objects. They are applied in the order listed here, so later ones win. */
export interface JobPatch {
  /** Patches the main container. */
  readonly container?: Patch<Container>;
  /** Patches the pod spec. */
  readonly pod?: Patch<PodSpec>;
  readonly job?: Patch<Job>;
  readonly serviceAccount?: Patch<ServiceAccount>;
  readonly networkPolicy?: Patch<NetworkPolicy>;
}
