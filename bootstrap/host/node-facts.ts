import type { Taint } from "../../clusters/cluster.ts";

/** The parts of a Node that keelson uses. */
export interface NodeFacts {
  readonly ready: boolean;
  /** The message of the Ready condition. */
  readonly reason: string;
  readonly schedulable: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly annotations: Readonly<Record<string, string>>;
  /** The kubelet's last heartbeat, in ISO 8601. */
  readonly heartbeat?: string;
  /** Without `v`. */
  readonly kubeletVersion: string;
  readonly providerId?: string;
  /** Undefined if the Node reports no containerd version. */
  readonly containerd?: string;
}

/** The fields of the API's Node object that are read here. */
export interface RawNode {
  readonly metadata: {
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: {
    readonly unschedulable?: boolean;
    readonly taints?: readonly Taint[];
    readonly providerID?: string;
  };
  readonly status?: {
    readonly conditions?: readonly {
      readonly type: string;
      readonly status: string;
      readonly message?: string;
      readonly lastHeartbeatTime?: string;
    }[];
    readonly nodeInfo?: { readonly kubeletVersion?: string; readonly containerRuntimeVersion?: string };
  };
}

/** Reads a Node. */
export function parseNode({ metadata, spec = {}, status = {} }: RawNode): NodeFacts {
  const condition = status.conditions?.find(({ type }) => type === "Ready");
  return {
    ready: condition?.status === "True",
    reason: condition?.message ?? "the kubelet has not reported its status yet",
    schedulable: spec.unschedulable !== true,
    labels: metadata.labels ?? {},
    taints: (spec.taints ?? []).map(({ key, value, effect }) => ({ key, ...(value && { value }), effect })),
    annotations: metadata.annotations ?? {},
    ...providerIdOf(spec),
    ...heartbeatOf(condition),
    ...containerdOf(status),
    kubeletVersion: (status.nodeInfo?.kubeletVersion ?? "").replace(/^v/, ""),
  };
}

function providerIdOf({ providerID }: NonNullable<RawNode["spec"]>): Pick<NodeFacts, "providerId"> {
  return providerID ? { providerId: providerID } : {};
}

function heartbeatOf(
  condition: { readonly lastHeartbeatTime?: string } | undefined,
): Pick<NodeFacts, "heartbeat"> {
  return condition?.lastHeartbeatTime === undefined ? {} : { heartbeat: condition.lastHeartbeatTime };
}

function containerdOf({ nodeInfo }: NonNullable<RawNode["status"]>): Pick<NodeFacts, "containerd"> {
  const containerd = /^containerd:\/\/v?(\d+\.\d+\.\d+)/.exec(nodeInfo?.containerRuntimeVersion ?? "")?.[1];
  return containerd === undefined ? {} : { containerd };
}
