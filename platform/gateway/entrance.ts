// What the gateway and a cloud load balancer in front of the nodes must agree on.

/** This Service owns the external IP address, so it keeps its name whichever proxy is behind it. */
export const gatewayServiceName = "traefik";

/**
 * The public ports, and the node ports behind them. Kubernetes allocates node ports below 30086 last, so these are free
 * unless a Service asks for them.
 */
export const gatewayPorts = {
  http: { port: 80, nodePort: 30_070 },
  https: { port: 443, nodePort: 30_071 },
} as const;

/** How a load balancer tells the gateway the client's address. */
export type ClientAddress<Range> =
  /** It starts each connection with a PROXY header of version 1 or 2, and connects from these CIDR blocks. */
  | { readonly by: "proxyProtocol"; readonly from: readonly Range[] }
  /** It forwards packets to the node port with their source address unchanged. */
  | { readonly by: "passThrough" };

/** A cloud load balancer that forwards to the gateway's node ports on the nodes of one pool. */
export interface PoolEntrance<Text> {
  /** Its public IP address or DNS name. */
  readonly address: Text;
  readonly hasHostname: boolean;
  readonly clientAddress: ClientAddress<Text>;
  /** The labels that select the pool's nodes. */
  readonly nodeLabels: Readonly<Record<string, string>>;
}
