import type { Restore } from "../../../bootstrap/core/host/operation.ts";
import type { HostedData } from "../../../bootstrap/control-plane/hosted/context.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import type { MaintenanceWindow } from "../../../clusters/maintenance-window.ts";
import type { DrainPolicy } from "../../../internal/kube/drain-blockers.ts";
import type { Identity } from "../../../clusters/identity.ts";
import type { HostedPods } from "../../../clusters/settings/hosted.ts";
import type { ArtifactRecord } from "../../../internal/toolchain/bundle/bundle.ts";
import type { CertificateExpiry } from "./certificate-expiry.ts";
import type { HostClusterInputs } from "./host-cluster.ts";
import type { HostRecord } from "../hosts/hosts.ts";
import type { Joining } from "./joins.ts";
import type { Drifting, Prior } from "../core/resource.ts";

export interface ControlPlaneInputs {
  readonly cluster: Cluster;
  /** Unknown in the preview of a new cluster. */
  readonly clusterId?: string;
  readonly identity?: Identity;
  readonly hosts: HostRecord;
  /** The `generation` of the hosts that have one. A new value repairs that host. Missing in older states. */
  readonly generations?: Readonly<Record<string, number | string>>;
  /** The workers. While a new control plane starts, they are prepared as far as possible without it. */
  readonly ahead?: HostRecord;
  readonly drain?: DrainPolicy;
  /** What replaces `drain` for some hosts, by name. */
  readonly hostDrains?: Readonly<Record<string, DrainPolicy>>;
  /** The maintenance windows. They protect apps, so an upgrade waits for them only if the hosts run any. */
  readonly windows?: readonly MaintenanceWindow[];
  /** Allows initialising an empty cluster although one was running before. */
  readonly allowNewCluster?: boolean;
  /** Restores the cluster from an etcd snapshot. Without it, the cluster keeps its data. */
  readonly restore?: Restore & { readonly run: string };
  /** Triggers the update for a rotated `identity`, whose changes Diff ignores. */
  readonly keyGeneration?: number;
  /** Likewise. */
  readonly secretGeneration?: number;
  /** For a hosted control plane, which has no `hosts`: the host cluster. */
  readonly on?: HostClusterInputs;
  readonly pods?: HostedPods;
}

export interface ControlPlaneOutputs extends Drifting, Joining {
  readonly kubeconfig: string;
  readonly caCertificate: string;
  /** When the admin certificate expires, in ISO 8601. */
  readonly expires: string;
  /** When the cluster's certificates expire. */
  readonly certificates: CertificateExpiry;
  /** The origin and digests of what the hosts run. */
  readonly artifacts: ArtifactRecord;
  /** For a hosted control plane: its data and volumes, which a restore of the host cluster forgets. */
  readonly data?: HostedData;
}

export type PriorControlPlane = Prior<ControlPlaneInputs, ControlPlaneOutputs>;
