import type { Metrics } from "../base/metrics.ts";
import type { Access } from "../../networking/access.ts";
import type { Patch } from "../../core/patch/user-patch.ts";
import type {
  Container,
  NetworkPolicy,
  PodDisruptionBudget,
  PodSpec,
  Service,
  ServiceAccount,
  StatefulSet,
} from "../../kubernetes/types.ts";
import type { PodMonitor } from "../../kubernetes/types-custom.ts";
import type { MainPort } from "../pod/main-port.ts";
import type { MigrationProps } from "../job/props.ts";
import type { VolumeBackupProps } from "../volume-backup/props.ts";
import type { ContainerProps, Health, PodProps, Spread } from "../pod/props.ts";
import type { MountedVolume, PodVolume, WhenDeleted } from "../../storage/props.ts";
import type { PortNumber } from "../../networking/ports.ts";

/** Properties of a `StatefulService`. Only `image`, `port` and `volumes` are required. */
export interface StatefulServiceProps
  extends PodProps, MigrationProps, VolumeBackupProps<Partial<ContainerProps>> {
  /**
   * The main container port, from 1 to 65535. The Service uses the same number. The port is named `main`, unless you
   * name it: `{ postgres: 5432 }`.
   */
  readonly port: MainPort;
  /** Additional container ports by name. Write a UDP port as `"53/udp"`. @default - none */
  readonly ports?: Readonly<Record<string, PortNumber>>;
  /**
   * Persistent volumes by name. An inline volume becomes a `volumeClaimTemplate`, so each pod gets its own claim. A
   * `Volume` is mounted by all pods.
   */
  readonly volumes: Readonly<Record<string, PodVolume | MountedVolume>>;
  /**
   * When to delete the pods' claims and their data (`persistentVolumeClaimRetentionPolicy`).
   *
   * @default - claims are always retained
   */
  readonly retention?: Retention;
  /**
   * The number of pods. Each has a stable name and its own volumes, and the NetworkPolicy lets them connect to each
   * other.
   *
   * @default 1
   */
  readonly replicas?: number;
  /**
   * How to spread the pods across nodes and zones.
   *
   * @default "preferred"
   * @see https://kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints/
   */
  readonly spread?: Spread;
  /**
   * Readiness and liveness probes.
   *
   * @default - a TCP readiness probe on the main port, and a `health-undeclared` warning
   */
  readonly health?: Health;
  /**
   * `"clusterSet"` exports the Service to the other clusters of the cluster set.
   *
   * @default "cluster" - reachable only inside the cluster
   */
  readonly expose?: "cluster" | "clusterSet";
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
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: StatefulServicePatch;
}

/**
 * The StatefulSet's PersistentVolumeClaim retention policy.
 *
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#persistentvolumeclaim-retention
 */
export interface Retention {
  /** What happens to the claims when the StatefulSet is deleted. @default "Retain" */
  readonly whenDeleted?: WhenDeleted;
  /** What happens to the claims of removed pods when the StatefulSet is scaled down. @default "Retain" */
  readonly whenScaled?: WhenDeleted;
}

/** Patches for the rendered objects. They are applied in the order listed here, so later ones win. */
export interface StatefulServicePatch {
  /** Patches the main container. */
  readonly container?: Patch<Container>;
  /** Patches the pod spec. */
  readonly pod?: Patch<PodSpec>;
  readonly statefulSet?: Patch<StatefulSet>;
  readonly service?: Patch<Service>;
  /** Patches the headless Service. */
  readonly peers?: Patch<Service>;
  readonly serviceAccount?: Patch<ServiceAccount>;
  readonly networkPolicy?: Patch<NetworkPolicy>;
  readonly podMonitor?: Patch<PodMonitor>;
  readonly podDisruptionBudget?: Patch<PodDisruptionBudget>;
}
