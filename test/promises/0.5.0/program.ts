import { BareMetalCluster } from "../../../stacks/index.ts";
import { declare as declareEarlier } from "../0.4.0/program.ts";

/** The earlier program, and a cluster with the settings that this version added. */
export function declare(store: string): unknown {
  new BareMetalCluster("office", {
    network: { proxyMode: "iptables", trustedCidrs: ["10.8.0.0/24"] },
    controlPlane: { schedulable: true, hosts: { cp1: { address: "10.0.4.11" } } },
  });
  return declareEarlier(store);
}
