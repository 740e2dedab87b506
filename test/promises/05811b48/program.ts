import { WebService } from "../../../constructs/index.ts";
import { BareMetalCluster, Workload } from "../../../stacks/index.ts";
import { declare as declareEarlier } from "../0.5.0/program.ts";

/** The earlier program, and an app whose state has the `timeoutScale` of its cluster, as this commit records it. */
export function declare(store: string): unknown {
  const slow = new BareMetalCluster("slow", {
    timeoutScale: 3,
    controlPlane: { schedulable: true, hosts: { cp1: { address: "10.0.5.11" } } },
  });
  new Workload("patient", {
    clusters: [slow],
    engine: "set",
    app: (chart) => {
      new WebService(chart, "web", { image: "registry.example.com/web:1", port: 8080 });
    },
  });
  return declareEarlier(store);
}
