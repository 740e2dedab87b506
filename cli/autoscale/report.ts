import type { Decision } from "../../fleet/autoscale/decide.ts";
import type { Placement } from "../../fleet/autoscale/grow.ts";

/** The lines that `keelson autoscale` prints about one cluster. */
export function describeDecision(
  cluster: string,
  { pools, placements }: Decision,
  json: boolean,
): readonly string[] {
  if (json) {
    return [
      ...pools.map((each) => JSON.stringify({ type: "pool", cluster, ...each })),
      ...placements.map((each) => JSON.stringify({ type: "pod", cluster, ...each })),
    ];
  }
  return [
    ...pools.map(({ pool, from, to, reason }) => {
      const change =
        from === to ? `stays at ${from}` : `${to > from ? "grows" : "shrinks"} from ${from} to ${to}`;
      return `Pool ${cluster}/${pool} ${change}: ${reason}`;
    }),
    ...placements.flatMap(describePlacement),
  ];
}

function describePlacement(placement: Placement): readonly string[] {
  switch (placement.outcome) {
    case "newNode":
      return [];
    case "existingNode":
      return [
        `Pod ${placement.pod} should fit on node "${placement.node}". If it stays Pending, run "kubectl describe pod" for the reason`,
      ];
    case "unschedulable":
      return [`Pod ${placement.pod} stays Pending: ${placement.reason}`];
  }
}
