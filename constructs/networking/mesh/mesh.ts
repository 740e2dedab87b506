import type { Identity } from "../../core/identity.ts";
import type { Manifest } from "../../core/manifest.ts";
import type { ResiliencePolicy } from "./resilience.ts";

/** What keelson needs to know about a service mesh with sidecar proxies. */
export interface Mesh {
  /** The port on which proxies can carry the traffic for all ports of a pod. */
  readonly tunnelPort: number;
  /** Whether sidecars use the tunnel port. Otherwise only pods without a sidecar do, as in Istio's ambient mode. */
  readonly alwaysTunnels: boolean;
  /** Where the proxies get their configuration and certificates, in a default installation. */
  readonly controlPlane: { readonly namespace: string; readonly ports: readonly number[] };
  /** The port on which the proxy serves the app's metrics without mTLS, for pods with `prometheus.io/*` annotations. */
  readonly mergedMetricsPort?: number;
  /** Whether the kubelet's gRPC and HTTPS probes pass the mesh's authorization, as its HTTP probes do. */
  readonly admitsAllProbes: boolean;
  /** What makes the mesh inject its proxy into a pod. */
  readonly injection: (hasMtls: boolean) => PodMetadata;
  /** The pod annotations that give the proxy its resources. */
  readonly proxyAnnotations: Readonly<Record<string, string>>;
  /** Renders the objects that require mTLS and authorize clients. Their ids must not depend on the clients. */
  readonly authorization: (identity: Identity, inbound: Inbound) => MeshObjects;
  /** Renders the objects that apply `resilience` to a port of the workload's Service. */
  readonly resilience: (identity: Identity, servicePort: number, policy: ResiliencePolicy) => MeshObjects;
  /** The part of `resilience` that the mesh reads from the Service. @default - none */
  readonly serviceAnnotations?: (policy: ResiliencePolicy) => Readonly<Record<string, string>>;
}

export interface PodMetadata {
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Who may connect to a workload. */
export interface Inbound {
  readonly ports: readonly InboundPort[];
  /** A metrics port that accepts plaintext, because Prometheus usually runs outside the mesh. */
  readonly plaintextPort: number | undefined;
}

export interface InboundPort {
  readonly name: string;
  readonly number: number;
  /** `"all"` stands for every identity of the mesh. */
  readonly clients: "all" | readonly Client[];
}

/** A ServiceAccount, or all ServiceAccounts of a namespace. */
export interface Client {
  readonly namespace: string;
  readonly serviceAccount: string | undefined;
}

/** Custom resources, keyed by construct id. */
export type MeshObjects = Readonly<Record<string, Manifest & { readonly spec: object }>>;
