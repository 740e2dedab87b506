import type { Cluster } from "../../../clusters/cluster.ts";
import { includesRole, type RequiredPort } from "../../../clusters/required-ports.ts";
import { tunnelOf } from "../../../clusters/settings/pod-network.ts";
import type { Bundle } from "../../../internal/toolchain/bundle/bundle.ts";
import { blockedPort, type PortProbe, type NetworkProblem } from "./explain.ts";
import { type Fate, type ProbeContext, type ProbeHost, sendProbes } from "./packets.ts";
import { persist } from "./persist.ts";
import { portsOfCluster } from "../../core/host/cluster-ports.ts";

export interface PortCheck extends ProbeContext {
  readonly cluster: Cluster;
  readonly bundle: Bundle;
  readonly links: readonly (readonly [from: ProbeHost, to: ProbeHost])[];
  /** How long the hosts' allowlists may take to admit a node. @default - they cannot know it, and may drop its packets */
  readonly allowlistMs?: number;
  /** As for `persist`. @default - never */
  readonly endsAt?: number | undefined;
}

/** Enough for lost packets. A firewall does not change its mind. */
const retryForMs = 5000;

/** Probes the required ports on each link, and returns a problem for each that is blocked. */
export async function findBlockedPorts(check: PortCheck): Promise<readonly NetworkProblem[]> {
  const { allowlistMs, signal, endsAt } = check;
  const blocked = await persist(probesOf(check), {
    signal,
    endsAt,
    attempt: async (probes, seconds) =>
      (await sendProbes(probes, seconds, check)).filter(
        (each) => each.fate !== "passed" && !(allowlistMs === undefined && awaitsAllowlist(each)),
      ),
    retryForMs: (failures) => (failures.every(awaitsAllowlist) ? (allowlistMs ?? 0) : retryForMs),
  });
  return blocked.map(blockedPort);
}

function awaitsAllowlist({ fate, required, to }: PortProbe & { readonly fate: Fate }): boolean {
  return (fate === "input" || fate === "somewhere") && required.from === "nodes" && to.hasAllowlist;
}

function probesOf({ cluster, bundle, links }: PortCheck): readonly PortProbe[] {
  // On an interface of its own, the tunnel does not use the node addresses. The pods' traffic shows whether it works.
  const table = portsOfCluster({ cluster, bundle }).filter(
    ({ purpose }) => purpose !== tunnelOf(cluster.network)?.name || cluster.network.interface === undefined,
  );
  return links.flatMap(([from, to]) =>
    table
      .filter((entry) => includesRole(entry.from, from.role) && includesRole(entry.on, to.role))
      .flatMap((required) =>
        portsOf(required).map((port) => ({
          from,
          to,
          protocol: required.protocol,
          port,
          required,
          ...(required.protocol === "vrrp" && { virtualAddress: cluster.endpoint.host }),
        })),
      ),
  );
}

function portsOf({ ports: { first, last } = { first: 0, last: 0 } }: RequiredPort): readonly number[] {
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}
