import type { DeploymentProps } from "../base/deployment.ts";
import type { Scale } from "../base/scale.ts";
import type { Metrics } from "../base/metrics.ts";
import type { Access } from "../../networking/access.ts";
import type { Patch } from "../../core/patch/user-patch.ts";
import type {
  Container,
  Deployment,
  HorizontalPodAutoscaler,
  NetworkPolicy,
  PodDisruptionBudget,
  PodSpec,
  ServiceAccount,
} from "../../kubernetes/types.ts";
import type { PodMonitor } from "../../kubernetes/types-custom.ts";
import type { MigrationProps } from "../job/props.ts";
import type { Health } from "../pod/props.ts";

/** Properties of a `Worker`. Only `image` is required. */
export type WorkerProps = WorkerOptions & Scale;

export interface WorkerOptions extends DeploymentProps, MigrationProps {
  /**
   * Readiness and liveness probes. This workload has no main port, so use `exec` or give each check a port number.
   *
   * @default - no probes
   */
  readonly health?: Health;
  /** The egress rules of the workload's NetworkPolicy. @default - all egress is allowed */
  readonly access?: Pick<Access, "to">;
  /**
   * The Prometheus metrics endpoint. The NetworkPolicy allows the monitoring namespace to reach it.
   *
   * @default - not scraped
   */
  readonly metrics?: Metrics;
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: WorkerPatch;
}

/** Patches for the rendered objects. They are applied in the order listed here, so later ones win. */
export interface WorkerPatch {
  /** Patches the main container. */
  readonly container?: Patch<Container>;
  /** Patches the pod spec. */
  readonly pod?: Patch<PodSpec>;
  readonly deployment?: Patch<Deployment>;
  readonly serviceAccount?: Patch<ServiceAccount>;
  readonly networkPolicy?: Patch<NetworkPolicy>;
  readonly podMonitor?: Patch<PodMonitor>;
  readonly podDisruptionBudget?: Patch<PodDisruptionBudget>;
  readonly autoscaler?: Patch<HorizontalPodAutoscaler>;
}
