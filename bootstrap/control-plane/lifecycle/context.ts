import type { HostFacts } from "../../../clusters/facts.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import type { ClusterApi } from "../../core/api/cluster-api.ts";
import type { FoundSnapshot } from "../backup/find-snapshot.ts";
import { controlPlaneHostState, type ControlPlaneHostState, type Lineage } from "../etcd/host-state.ts";
import type { DeclaredMember } from "../etcd/membership.ts";
import type { ApplyControlPlane, Operation, ReachableHost } from "../../core/host/operation.ts";
import type { ControlPlaneView } from "../../core/host/view.ts";
import type { NodeView } from "../../phases/node/node.ts";
import type { PlanTarget } from "../../phases/plan/run-plan.ts";
import type { LeavingHost } from "./leaving-hosts.ts";

export type ControlPlaneRequest = Parameters<ApplyControlPlane>[1];
export type ControlPlaneHostView = ControlPlaneView & NodeView;

/** The observed state of a control plane: its declared hosts, and whether the cluster already exists. */
export interface ControlPlaneContext {
  readonly operation: Operation;
  readonly request: ControlPlaneRequest;
  readonly client: KubeClient;
  readonly api: ClusterApi;
  readonly hosts: readonly ControlPlaneHost[];
  /** Hosts that are being removed. They are still queried while they hold the cluster. */
  readonly leaving: readonly LeavingHost[];
  /** Identifies which etcd data on the hosts is current. */
  readonly lineage: Lineage;
  /** The host on which `kubeadm init` runs; undefined if the cluster exists. */
  readonly initHost: string | undefined;
  /** Whether any API server of the cluster is ready. */
  readonly isApiAvailable: boolean;
  /** The snapshot to restore; undefined unless this run is a restore. */
  readonly snapshot: FoundSnapshot | undefined;
}

export interface ControlPlaneHost {
  readonly host: ReachableHost;
  readonly runner: Runner | undefined;
  readonly target: PlanTarget<ControlPlaneHostView>;
  /** The observed state of the host, or the one after the reset of its repair; undefined if it is unreachable or skipped. */
  readonly view: ControlPlaneHostView | undefined;
  /** The observed state of a host that this run resets for its repair. @default - it is not reset */
  readonly beforeRepair?: ControlPlaneHostView;
  /** The error that explains a missing `view`. */
  readonly connectionError: unknown;
}

/** How much of the control plane a host holds. */
export function hostStateOf(
  { lineage }: ControlPlaneContext,
  facts: HostFacts | undefined,
): ControlPlaneHostState | "unreachable" {
  return facts === undefined ? "unreachable" : controlPlaneHostState(facts, lineage);
}

/** The declared hosts as input for planning the etcd membership. */
export function declaredMembers(context: ControlPlaneContext): readonly DeclaredMember[] {
  return context.hosts.map(({ host: { name, nodeName, nodeAddress }, view }) => {
    const state = name === context.initHost ? "complete" : hostStateOf(context, view?.facts);
    return { name, nodeName, address: nodeAddress, state };
  });
}
