import type { GatewayPort } from "./gateway-port.ts";

/** What a workload's clients and servers need to know about it. */
export interface TrafficMark {
  /** Whether the mesh injects a proxy into its pods. */
  readonly hasProxy: boolean;
  /** Whether its clients need a proxy too. */
  readonly needsClientProxy: boolean;
  /** The name of its pods' ServiceAccount, after patches. */
  readonly serviceAccount: string;
  /** Where clients reach its main port, if not at its own Service. */
  readonly gatewayPort: GatewayPort | undefined;
}

const trafficMark = Symbol.for("keelson.traffic");

export function setTrafficMark(workload: object, mark: TrafficMark): void {
  Object.defineProperty(workload, trafficMark, { value: mark });
}

/** Undefined for a peer that is not a workload of this app. */
export function trafficMarkOf(peer: unknown): TrafficMark | undefined {
  return (peer as { [trafficMark]?: TrafficMark } | undefined)?.[trafficMark];
}
