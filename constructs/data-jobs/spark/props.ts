import type { Patch } from "../../core/patch/user-patch.ts";
import type { PodMonitor } from "../../kubernetes/types-custom.ts";
import type { Container, NetworkPolicy, PodSpec, ServiceAccount } from "../../kubernetes/types.ts";
import type { JvmSize } from "../pods.ts";
import type { DataJobProps, OperatorResource } from "../props.ts";

/** Properties of a `SparkJob`. Only `image` and `main` are required. */
export interface SparkJobProps extends DataJobProps {
  /** The job's JAR, Python or R file: an absolute path in the pods, or a URL such as `s3a://jobs/report.py`. */
  readonly main: `/${string}` | `${string}://${string}`;
  /** The number of executor pods. Spark replaces one that is lost, and repeats its tasks. @default 2 */
  readonly executors?: number;
  /** The resources of each executor pod. Its memory includes Spark's overhead. @default "large" */
  readonly executorSize?: JvmSize;
  /** The resources of the driver pod. Its memory includes Spark's overhead. @default { cpu: "500m", memory: "1Gi" } */
  readonly driverSize?: JvmSize;
  /**
   * How many times to run the whole job again after its driver has failed. `"always"` is for a streaming job: it is
   * restarted whenever it ends, and counts as ready while it runs.
   *
   * @default 3
   */
  readonly retries?: number | "always";
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: SparkJobPatch;
}

/** Patches for the rendered objects. They are applied in the order listed here, so later ones win. */
export interface SparkJobPatch {
  /** Patches the main container of both pod templates. */
  readonly container?: Patch<Container>;
  /** Patches the pod spec of both pod templates. */
  readonly pod?: Patch<PodSpec>;
  readonly sparkApplication?: Patch<OperatorResource>;
  readonly serviceAccount?: Patch<ServiceAccount>;
  readonly networkPolicy?: Patch<NetworkPolicy>;
  readonly podMonitor?: Patch<PodMonitor>;
}
