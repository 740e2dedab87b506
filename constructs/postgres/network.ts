import type { Profile } from "../../clusters/profile.ts";
import type { Identity } from "../core/identity.ts";
import type { NetworkPolicy } from "../kubernetes/types.ts";
import type { Caller, CallerReference } from "../networking/access.ts";
import { type AllowedPeer, ingressRules } from "../networking/network-policy-rules.ts";
import { retentionAnnotations } from "../storage/claim.ts";
import type { WhenDeleted } from "../storage/props.ts";
import type { ScrapedPort } from "../workloads/base/metrics.ts";

export const postgresPort = 5432;

/** The exporter that CloudNativePG builds into each instance. */
export const metricsPort: ScrapedPort = {
  name: "metrics",
  number: 9187,
  path: "/metrics",
  intervalSeconds: undefined,
};

/** The operator and the other instances ask for an instance's status here. */
const statusPort = 8000;

/** The label that the operator gives to a Cluster's instances and to the Jobs that create them. */
export function podSelectorOf(name: string): Readonly<Record<string, string>> {
  return { "cnpg.io/cluster": name };
}

interface Connections {
  readonly self: CallerReference;
  readonly clients: readonly AllowedPeer<Caller>[];
  readonly profile: Profile;
}

/** Renders the NetworkPolicy. It is retained with the Cluster, which would otherwise accept connections from anywhere. */
export function networkPolicyOf(
  { name, labels }: Identity,
  whenDeleted: WhenDeleted | undefined,
  { self, clients, profile: { postgres, monitoring } }: Connections,
): NetworkPolicy {
  const internal = [postgresPort, statusPort];
  const callers: readonly AllowedPeer<Caller>[] = [
    { peer: self, ports: internal },
    ...(postgres ? [{ peer: { namespace: postgres.namespace }, ports: internal }] : []),
    ...clients,
    ...(monitoring ? [{ peer: { namespace: monitoring.namespace }, ports: [metricsPort.number] }] : []),
  ];
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, labels, ...retentionAnnotations(whenDeleted) },
    spec: {
      podSelector: { matchLabels: podSelectorOf(name) },
      policyTypes: ["Ingress", "Egress"],
      ingress: ingressRules(callers, [postgresPort], self.namespace),
      // Instances connect to the API server and to the bucket, whose addresses are unknown.
      egress: [{}],
    },
  };
}
