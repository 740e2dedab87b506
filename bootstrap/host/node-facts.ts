import type { Taint } from "../../clusters/cluster.ts";

/** What the API says of a Node, as far as keelson cares. */
export interface NodeFacts {
  readonly ready: boolean;
  /** Why it is not Ready, in the kubelet's words. */
  readonly reason: string;
  readonly schedulable: boolean;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly annotations: Readonly<Record<string, string>>;
  /** When the kubelet last told how it is, ISO 8601. */
  readonly heartbeat?: string;
  /** Without `v`. */
  readonly kubeletVersion: string;
  /** The version of its containerd; undefined if it has told of none. */
  readonly containerd?: string;
}

/** A Node as the API returns it, as far as it is read here. */
export interface RawNode {
  readonly metadata: {
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
  };
  readonly spec?: { readonly unschedulable?: boolean; readonly taints?: readonly Taint[] };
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
    reason: condition?.message ?? "it has not reported yet",
    schedulable: spec.unschedulable !== true,
    labels: metadata.labels ?? {},
    taints: (spec.taints ?? []).map(({ key, value, effect }) => ({ key, ...(value && { value }), effect })),
    annotations: metadata.annotations ?? {},
    ...heartbeatOf(condition),
    ...containerdOf(status),
    kubeletVersion: (status.nodeInfo?.kubeletVersion ?? "").replace(/^v/, ""),
  };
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
