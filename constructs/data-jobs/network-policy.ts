import type { NetworkPolicy } from "../kubernetes/types.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { isHost, type Peer } from "../networking/access.ts";
import { apiServerPeer } from "../workloads/rbac/api-server-egress.ts";
import { ingressRules } from "../networking/network-policy-rules.ts";

/** Where an operator runs, and the port of a job's pods to which it connects. */
export interface OperatorAccess {
  readonly namespace: string;
  readonly port: number;
}

/** Adds the operator, and the traffic between the job's own pods. Both engines choose some of their ports at random. */
export function dataJobPolicy(policy: NetworkPolicy, operator: OperatorAccess | undefined): NetworkPolicy {
  const { podSelector = {}, ingress = [], egress = [] } = policy.spec ?? {};
  const ownPods = [{ podSelector }];
  const fromOperator =
    operator === undefined
      ? []
      : ingressRules([{ peer: { namespace: operator.namespace } }], [operator.port], undefined);
  const isOpen = egress.some((rule) => Object.keys(rule).length === 0);
  return {
    ...policy,
    spec: {
      ...policy.spec,
      ingress: [{ from: ownPods }, ...fromOperator, ...ingress],
      egress: isOpen ? egress : [...egress, { to: ownPods }],
    },
  };
}

/**
 * Keeps the API server among the allowed peers. Other workloads take a peer on port 443 for the API server, but for a
 * data job that is usually object storage.
 */
export function withApiServer(to: readonly Peer[]): readonly Peer[] {
  // The workload reports a malformed list.
  if (!isPeerList(to)) return to;
  const api = apiServerPeer([], []);
  const isAddedLater = apiServerPeer([], to) !== undefined;
  return api === undefined || isAddedLater || to.some(allowsApiPort) ? to : [...to, api];
}

function isPeerList(to: unknown): boolean {
  return Array.isArray(to) && to.every((peer) => typeof peer === "string" || isRecord(peer));
}

function allowsApiPort(peer: Peer): boolean {
  if (typeof peer === "string") return peer === "anywhere";
  if (isHost(peer)) return peer.ports?.includes(6443) ?? false;
  return "cidr" in peer && (peer.ports?.includes(6443) ?? true);
}
