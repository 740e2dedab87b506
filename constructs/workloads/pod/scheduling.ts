import type { PodSpec } from "../../kubernetes/types.ts";
import type { Nodes, Spread } from "./props.ts";

/** Renders the constraints that spread the selected pods across nodes and zones. */
export function spreadOf(
  spread: Spread,
  selector: Readonly<Record<string, string>>,
  countBy: readonly string[],
): Pick<PodSpec, "affinity" | "topologySpreadConstraints"> {
  if (spread === "none") return {};
  const pods = {
    labelSelector: { matchLabels: selector },
    ...(countBy.length > 0 && { matchLabelKeys: countBy }),
  };
  const [node, zone] = ["kubernetes.io/hostname", "topology.kubernetes.io/zone"];
  if (spread === "required") {
    // By default, a tainted node counts as an empty domain, which would allow only one pod on each of the others.
    const constraint = {
      maxSkew: 1,
      whenUnsatisfiable: "DoNotSchedule",
      nodeTaintsPolicy: "Honor",
      ...pods,
    } as const;
    return {
      topologySpreadConstraints: [node, zone].map((topologyKey) => ({ ...constraint, topologyKey })),
    };
  }
  return {
    affinity: {
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 100, podAffinityTerm: { topologyKey: node, ...pods } },
        ],
      },
    },
    topologySpreadConstraints: [
      { maxSkew: 1, topologyKey: zone, whenUnsatisfiable: "ScheduleAnyway", ...pods },
    ],
  };
}

export function nodesOf({ labels, tolerate }: Nodes): Pick<PodSpec, "nodeSelector" | "tolerations"> {
  return { ...(labels && { nodeSelector: labels }), ...(tolerate && { tolerations: tolerate }) };
}
