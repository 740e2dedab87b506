import type { DeploymentProps } from "../base/deployment.ts";
import type { Scale } from "../base/scale.ts";
import type { Metrics } from "../base/metrics.ts";
import type { Access } from "../../networking/access.ts";
import type { ServiceResilience } from "../../networking/mesh/props.ts";
import type { Patch } from "../../core/patch/user-patch.ts";
import type {
  Container,
  Deployment,
  HorizontalPodAutoscaler,
  NetworkPolicy,
  PodDisruptionBudget,
  PodSpec,
  Service,
  ServiceAccount,
} from "../../kubernetes/types.ts";
import type { PodMonitor } from "../../kubernetes/types-custom.ts";
import type { MainPort } from "../pod/main-port.ts";
import type { MigrationProps } from "../job/props.ts";
import type { Health } from "../pod/props.ts";
import type { RolloutStrategy } from "../../networking/rollout/rollout.ts";
import type { PortNumber } from "../../networking/ports.ts";

/** Properties of a `WebService`. Only `image` and `port` are required. */
export type WebServiceProps = WebServiceOptions & Scale;

export interface WebServiceOptions extends DeploymentProps, MigrationProps {
  /**
   * The main container port, from 1 to 65535. The Service exposes it as port 80. For protocols other than HTTP, name
   * the port, as in `{ redis: 6379 }`: the Service then uses the same name and number.
   */
  readonly port: MainPort;
  /**
   * Additional container ports by name. The Service exposes them under the same numbers. Write a UDP port as `"53/udp"`.
   *
   * @default - none
   */
  readonly ports?: Readonly<Record<string, PortNumber>>;
  /**
   * Readiness and liveness probes.
   *
   * @default - a TCP readiness probe on the main port, and a `health-undeclared` warning
   */
  readonly health?: Health;
  /**
   * How to expose the Service: only inside the `"cluster"` (ClusterIP), to the `"clusterSet"`, through a
   * `"loadBalancer"`, or on a node port. For HTTP traffic by host name, use a `Route`.
   *
   * @default "cluster"
   * @see https://kubernetes.io/docs/concepts/services-networking/service/#publishing-services-service-types
   */
  readonly expose?: "cluster" | "clusterSet" | "loadBalancer" | NodePort;
  /**
   * The ingress and egress rules of the workload's NetworkPolicy.
   *
   * @default - all ingress is denied and all egress is allowed
   */
  readonly access?: Access;
  /**
   * The Prometheus metrics endpoint. The NetworkPolicy allows the monitoring namespace to reach it.
   *
   * @default - not scraped
   */
  readonly metrics?: Metrics;
  /**
   * A progressive delivery strategy for traffic from a Route: `canary()` or `blueGreen()`.
   *
   * @default - a rolling update without analysis
   */
  readonly rollout?: RolloutStrategy;
  /**
   * Timeouts, retries and circuit breaking for requests from other workloads. It needs a service mesh, or a port in the
   * platform's `gateway.services`. A Route has its own `resilience` for requests from outside.
   *
   * @default - none
   */
  readonly resilience?: ServiceResilience;
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: WebServicePatch;
}

/** Exposes the Service as type NodePort. */
export interface NodePort {
  /** A port from 30000 to 32767, or `"any"` to let Kubernetes allocate one. */
  readonly nodePort: number | "any";
  /** Also exports the Service to the other clusters of the cluster set. @default false */
  readonly clusterSet?: boolean;
}

/** Patches for the rendered objects. They are applied in the order listed here, so later ones win. */
export interface WebServicePatch {
  /** Patches the main container. */
  readonly container?: Patch<Container>;
  /** Patches the pod spec. */
  readonly pod?: Patch<PodSpec>;
  readonly deployment?: Patch<Deployment>;
  readonly service?: Patch<Service>;
  readonly serviceAccount?: Patch<ServiceAccount>;
  readonly networkPolicy?: Patch<NetworkPolicy>;
  readonly podMonitor?: Patch<PodMonitor>;
  readonly podDisruptionBudget?: Patch<PodDisruptionBudget>;
  readonly autoscaler?: Patch<HorizontalPodAutoscaler>;
}
