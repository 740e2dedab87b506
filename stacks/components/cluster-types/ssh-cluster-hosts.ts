import type * as pulumi from "@pulumi/pulumi";
import type { Hosting, Taint } from "../../../clusters/cluster.ts";
import type { Endpoint, EndpointSpec } from "../../../clusters/endpoint.ts";
import type { ControlPlaneSettings } from "../../../clusters/settings/control-plane.ts";
import { mapValues } from "../../sdk/map-values.ts";
import type {
  ControlPlaneArgs,
  Generation,
  HostArgs,
  HostRecordArgs,
  WorkerRemovalArgs,
} from "../../sdk/resources.ts";
import type { ClusterTraits } from "../../cluster/traits.ts";
import type { GroupBalancer } from "../hosts/cloud-balancers.ts";
import type { CloudIntegration } from "../hosts/cloud-integration.ts";
import type { WavePosition } from "../hosts/pool-waves.ts";

/** The hosts of a cluster, in the form that its resources take. */
export interface SshClusterHosts extends Pick<ClusterTraits, "machine" | "publishPort"> {
  readonly controlPlane: HostRecordArgs;
  /** Settings of the control plane components. @default - keelson's defaults */
  readonly settings?: ControlPlaneSettings<pulumi.Input<string>>;
  /** How and when the control plane's nodes are drained. @default - at any time, and nothing is forced */
  readonly draining?: Pick<ControlPlaneArgs, "drain" | "hostDrains" | "windows">;
  /** The `generation` of the control plane hosts that have one. @default - their hosts cannot have any */
  readonly generations?: Readonly<Record<string, Generation>>;
  readonly workers: Readonly<Record<string, SshWorker>>;
  /** The taints of each pool of cloud machines, which may have none at the moment. @default [] */
  readonly poolTaints?: readonly (readonly Taint[])[];
  /** How nodes reach the API. @default - the node address of a single control plane host, else "nodeLocal" */
  readonly endpoint?: EndpointSpec<pulumi.Input<string>>;
  /** The API servers' ports on loopback, by host. @default - this computer has a route to the hosts */
  readonly published?: pulumi.Output<Endpoint["published"]>;
  /** A range of unused addresses in the nodes' subnet. @default - unknown */
  readonly freeAddresses?: () => readonly pulumi.Output<string>[];
  /** True if the hosts are destroyed together with the cluster. @default false */
  readonly disposable?: boolean;
  /** Set if an add-on uses the API of the hosts' cloud. @default - none */
  readonly integration?: CloudIntegration | undefined;
  /** The cloud load balancer that leads to the gateway. @default - none */
  readonly entrance?: GroupBalancer["entrance"];
  /** Converts the kubeconfig for clients outside the nodes' network. @default - it needs no conversion */
  readonly publish?: (kubeconfig: pulumi.Output<string>) => pulumi.Output<string>;
  /** Set if the control plane runs as pods on another cluster. `controlPlane` is then empty. */
  readonly hosted?: Required<Pick<ControlPlaneArgs, "on" | "pods">> & {
    readonly hosting: Hosting;
    /** The hosts that keep its snapshots. */
    readonly snapshotHosts: HostRecordArgs;
  };
}

export interface SshWorker extends WorkerRemovalArgs, WavePosition {
  readonly host: HostArgs;
  /** Change this value to reset the host and join it again. */
  readonly generation?: Generation;
  /**
   * Whether its machine is created only after other workers serve traffic. Nothing that those wait for may then depend
   * on it: the preflight check, the control plane and the add-ons. @default false
   */
  readonly isLate?: boolean;
}

/** The hosts of a cluster by role. */
export type HostsByRole = Pick<SshClusterHosts, "controlPlane" | "workers">;

export function allHosts({ controlPlane, workers }: HostsByRole): HostRecordArgs {
  return { ...controlPlane, ...mapValues(workers, ({ host }) => host) };
}

export function withoutLateWorkers({ controlPlane, workers }: HostsByRole): HostsByRole {
  const early = Object.entries(workers).filter(([, { isLate }]) => isLate !== true);
  return { controlPlane, workers: Object.fromEntries(early) };
}

export function mapClusterHosts(
  hosts: HostsByRole,
  change: (host: HostArgs, name: string) => HostArgs,
): HostsByRole {
  return {
    controlPlane: mapValues(hosts.controlPlane, change),
    workers: mapValues(hosts.workers, (worker, name) => ({ ...worker, host: change(worker.host, name) })),
  };
}
