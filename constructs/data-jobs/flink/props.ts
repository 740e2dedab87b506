import type { ConfigSource } from "../../config/source.ts";
import type { Patch } from "../../core/patch/user-patch.ts";
import type { PodMonitor } from "../../kubernetes/types-custom.ts";
import type { Container, NetworkPolicy, PodSpec, ServiceAccount } from "../../kubernetes/types.ts";
import type { JvmSize } from "../pods.ts";
import type { DataJobProps, OperatorResource } from "../props.ts";

/** Properties of a `FlinkJob`. `image`, `version` and `jar` are required. */
export interface FlinkJobProps extends DataJobProps {
  /** The minor version of Flink in the image, such as `"1.20"`. The operator must support it. The minimum is 1.17. */
  readonly version: `${number}.${number}`;
  /** The absolute path of the job's JAR in the pods. */
  readonly jar: `/${string}`;
  /** The job's parallelism. Flink starts as many TaskManagers as it needs for it. @default 1 */
  readonly parallelism?: number;
  /** The number of task slots of each TaskManager. @default 1 */
  readonly slots?: number;
  /** The resources of each TaskManager pod. @default "large" */
  readonly taskManagerSize?: JvmSize;
  /** The resources of the JobManager pod. @default { cpu: "500m", memory: "1Gi" } */
  readonly jobManagerSize?: JvmSize;
  /**
   * Where the job keeps its checkpoints, savepoints and high-availability data.
   *
   * @default - the job loses its state whenever a pod fails
   */
  readonly state?: FlinkState;
  /**
   * What a changed job starts from: a savepoint that is taken when the old one stops, the latest checkpoint
   * (`"last-state"`), or nothing (`"stateless"`).
   *
   * @default - "savepoint" with `state`, and otherwise "stateless"
   */
  readonly upgrade?: "savepoint" | "last-state" | "stateless";
  /** The URL of a savepoint or checkpoint from which the job starts when it is first created. @default - empty state */
  readonly restoreFrom?: `${string}:/${string}`;
  /** Stops the job and its pods. It resumes as `upgrade` says. @default false */
  readonly suspend?: boolean;
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: FlinkJobPatch;
}

/** The storage of a Flink job's state. */
export interface FlinkState {
  /**
   * A folder that only this job uses, such as `s3://state/clicks`. A `file://` URL must be on one of the job's
   * `volumes`. For any other scheme, the image needs Flink's file system plugin.
   */
  readonly url: `${string}://${string}`;
  /** The URL of an S3-compatible server. @default - Amazon S3 */
  readonly endpoint?: `http${"" | "s"}://${string}`;
  /**
   * A secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`.
   *
   * @default - the credentials that the plugin finds itself
   */
  readonly credentials?: ConfigSource;
  /** The interval between checkpoints, in seconds. @default 60 */
  readonly checkpointSeconds?: number;
}

/** Patches for the rendered objects. They are applied in the order listed here, so later ones win. */
export interface FlinkJobPatch {
  /** Patches the main container of both pod templates. */
  readonly container?: Patch<Container>;
  /** Patches the pod spec of both pod templates. */
  readonly pod?: Patch<PodSpec>;
  readonly flinkDeployment?: Patch<OperatorResource>;
  readonly serviceAccount?: Patch<ServiceAccount>;
  readonly networkPolicy?: Patch<NetworkPolicy>;
  readonly podMonitor?: Patch<PodMonitor>;
}
