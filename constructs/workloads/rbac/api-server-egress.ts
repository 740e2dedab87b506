import { type ExternalHost, isHost, type Peer } from "../../networking/access.ts";
import type { Right } from "./props.ts";

/** Managed clusters serve the API on 443, and kubeadm clusters on 6443. */
const ports = [443, 6443];

/**
 * Returns the API server as an egress peer for a workload that has both `rights` and `access.to`. Returns undefined if
 * egress is unrestricted, or if a peer already allows one of the API ports and so is assumed to be the API server.
 */
export function apiServerPeer(
  rights: readonly Right[] | undefined,
  to: readonly Peer[] | undefined,
): ExternalHost | undefined {
  if (rights === undefined || to === undefined) return undefined;
  const isThere = to.some((peer) => {
    if (typeof peer !== "object") return peer === "anywhere";
    const isRange = "cidr" in peer || isHost(peer);
    return isRange && (peer.ports === undefined || peer.ports.some((port) => ports.includes(Number(port))));
  });
  return isThere ? undefined : { host: "kubernetes.default.svc", ports };
}
