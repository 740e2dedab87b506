import { BareMetalCluster } from "../../../stacks/index.ts";
import { declare as declareEarlier } from "../0.3.0/program.ts";

/** The earlier program, and a cluster with the settings that this version added. */
export function declare(store: string): unknown {
  new BareMetalCluster("servers", {
    gracefulShutdown: true,
    network: { encryption: "wireguard" },
    controlPlane: { schedulable: true, hosts: { cp1: { address: "10.0.3.11" } } },
    pools: {
      general: { hosts: { w1: { address: "10.0.3.21" } }, packages: ["nfs-common"], kernelModules: ["nfs"], sysctls: { "vm.max_map_count": "262144" } },
    },
  });
  return declareEarlier(store);
}
