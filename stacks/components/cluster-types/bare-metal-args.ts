import type * as pulumi from "@pulumi/pulumi";
import type { Taint } from "../../../clusters/cluster.ts";
import type { EndpointSpec } from "../../../clusters/endpoint.ts";
import type { ControlPlaneSettings } from "../../../clusters/settings/control-plane.ts";
import type { Hooks } from "../../../clusters/settings/hooks.ts";
import type { HostFiles } from "../../../clusters/settings/host-files.ts";
import type { HostState } from "../../../clusters/settings/host-state.ts";
import type { KubeletSettings } from "../../../clusters/settings/kubelet.ts";
import type { ConnectionArgs, Generation, WorkerRemovalArgs } from "../../sdk/resources.ts";
import type { PoolUpgrades } from "../hosts/pool-waves.ts";
import type { SshClusterArgs } from "./ssh-cluster-args.ts";

export interface BareMetalClusterArgs extends SshClusterArgs {
  /** The SSH settings for all hosts. A host's own `ssh` overrides them. @default - log in as root, with the SSH agent */
  readonly ssh?: Omit<ConnectionArgs, "address">;
  /** The control plane's hosts and settings. */
  readonly controlPlane: ControlPlaneArgs;
  /** The worker node pools, by name. @default {} */
  readonly pools?: Readonly<Record<string, Pool>>;
  /**
   * The order in which pools are upgraded to another Kubernetes version.
   * @default - all pools at once, each limited by its `maxUnavailable`
   */
  readonly upgrades?: PoolUpgrades;
  /** @deprecated Use `upgrades`. */
  readonly rollout?: PoolUpgrades;
}

export interface ControlPlaneArgs
  extends ControlPlaneSettings<pulumi.Input<string>>, HostState<pulumi.Input<string>> {
  /** Labels for all control plane nodes. @default {} */
  readonly labels?: Readonly<Record<string, string>>;
  /** Taints for all control plane nodes, in addition to kubeadm's if they are not `schedulable`. @default [] */
  readonly taints?: readonly Taint[];
  /**
   * How the nodes are drained for an upgrade, a resize or a removal. `force` accepts the loss of their local volumes.
   * @default - pods get five minutes to terminate, and nothing is forced
   */
  readonly drain?: WorkerRemovalArgs["drain"];
  /** KubeletConfiguration fields for the control plane hosts. @default - the cluster's defaults */
  readonly kubelet?: KubeletSettings;
  /** Files that keelson manages on the control plane hosts, by absolute path. @default {} */
  readonly files?: HostFiles<pulumi.Input<string>>;
  /** Hooks for the control plane hosts. One with the name of a cluster hook replaces it. @default {} */
  readonly hooks?: Hooks<pulumi.Input<string>>;
  /**
   * The endpoint at which nodes reach the API.
   * @default - port 6443 at the node address of a single host, or "nodeLocal" for several
   * @example
   * endpoint: { vip: "10.0.0.100" }
   */
  readonly endpoint?: EndpointSpec<pulumi.Input<string>>;
  /**
   * One host, or 3 or 5 for high availability. The key is a host's logical name and its default node name. For cloud
   * machines, pass the result of a function such as `hetzner()`.
   */
  readonly hosts: Readonly<Record<string, BareMetalHost>>;
}

/** A group of workers that share their settings. */
export interface Pool extends Pick<WorkerRemovalArgs, "drain">, HostState<pulumi.Input<string>> {
  /**
   * The maximum number of unavailable workers, as a count or a percentage. Percentages round down, to a minimum of 1.
   * @default 1
   */
  readonly maxUnavailable?: number | `${number}%`;
  /**
   * The pool's hosts. The key is a host's logical name and its default node name, and must be unique in the cluster. For
   * cloud machines, pass the result of a function such as `hetzner()`.
   */
  readonly hosts: Readonly<Record<string, BareMetalHost>>;
  /** Labels for all nodes of the pool. @default {} */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * Taints for all nodes of the pool.
   * @default []
   * @see https://kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration/
   */
  readonly taints?: readonly Taint[];
  /**
   * KubeletConfiguration fields for the pool's hosts.
   * @default - the cluster's defaults
   * @see https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/
   */
  readonly kubelet?: KubeletSettings;
  /** Files that keelson manages on the pool's hosts, by absolute path. @default {} */
  readonly files?: HostFiles<pulumi.Input<string>>;
  /** Hooks for the pool's hosts. One with the name of a cluster hook replaces it. @default {} */
  readonly hooks?: Hooks<pulumi.Input<string>>;
}

/**
 * A machine that keelson reaches over SSH. Its `packages` and `kernelModules` are added to the pool's. Its `sysctls` and
 * `containerd` drop-ins replace the pool's of the same name.
 */
export interface BareMetalHost extends HostState<pulumi.Input<string>> {
  /** The host name or IP address for SSH. */
  readonly address: pulumi.Input<string>;
  /**
   * The resource that creates the host, such as a VM. The preview then passes before the host exists, an update waits
   * for its first boot, and a replaced resource joins again with its new SSH host key.
   * @default - the host must be running
   * @example
   * w1: { address: "10.0.0.21", createdBy: vm }
   */
  readonly createdBy?: pulumi.CustomResource;
  /** The IP address that other nodes use. @default - the SSH address */
  readonly nodeAddress?: pulumi.Input<string>;
  /** The address at which clients outside the cluster reach the node's ports. @default - the node address */
  readonly publicAddress?: pulumi.Input<string>;
  /** The name of the Node in Kubernetes. @default - the host's logical name */
  readonly nodeName?: string;
  /** Overrides the cluster's SSH settings for this host. @default {} */
  readonly ssh?: Partial<ConnectionArgs>;
  /** Node labels in addition to those of the pool. @default {} */
  readonly labels?: Readonly<Record<string, string>>;
  /** Taints in addition to those of the pool. @default [] */
  readonly taints?: readonly Taint[];
  /** Overrides the pool's KubeletConfiguration, field by field. @default {} */
  readonly kubelet?: KubeletSettings;
  /** Files for this host. One with the path of a pool's file replaces it. @default {} */
  readonly files?: HostFiles<pulumi.Input<string>>;
  /** Hooks for this host. One with the name of a pool's hook replaces it. @default {} */
  readonly hooks?: Hooks<pulumi.Input<string>>;
  /** The base URL of an HTTP mirror of the artifacts that this host can reach. @default - no mirror for this host */
  readonly mirror?: pulumi.Input<string>;
  /** Change this value to repair the node: the host is reset and joins again, and keeps its local volumes and snapshots. */
  readonly generation?: Generation;
  /** How the node is drained. @default - the `drain` of its pool or of the control plane */
  readonly drain?: WorkerRemovalArgs["drain"];
}
