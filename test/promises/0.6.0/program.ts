import { WebService } from "../../../constructs/index.ts";
import { BareMetalCluster, Workload } from "../../../stacks/index.ts";
import { declare as declareEarlier } from "../05811b48/program.ts";

/** The earlier program, and a cluster and an app with the settings that this version added. */
export function declare(store: string): unknown {
  const repaired = new BareMetalCluster("repaired", {
    controlPlane: { schedulable: true, hosts: { cp1: { address: "10.0.6.11", generation: 2 } } },
  });
  new Workload("public", {
    clusters: [repaired],
    engine: "set",
    set: { holdReleases: true },
    app: (chart) => {
      new WebService(chart, "web", { image: "registry.example.com/web:1", port: 8080 });
    },
  });
  return declareEarlier(store);
}
