import { WebService } from "keelson/constructs";
import { BareMetalCluster, HostedCluster, Workload } from "keelson/stacks";

const edge = new BareMetalCluster("edge", {
  controlPlane: { hosts: { cp1: { address: "10.0.0.11" } } },
  pools: { general: { hosts: { w1: { address: "10.0.0.21" } } } },
  platform: { loadBalancer: { addresses: ["10.0.0.240/28"] }, storage: true },
});

const teams = Object.entries({ red: "10.0.0.31", blue: "10.0.0.32" }).map(
  ([name, address]) =>
    new HostedCluster(name, {
      on: edge,
      controlPlane: { backup: { every: "6h" } },
      pools: { general: { hosts: { w1: { address } } } },
    }),
);

new Workload("shop", {
  clusters: teams,
  app: (chart) => {
    const podinfo = { image: "ghcr.io/stefanprodan/podinfo:6.9.2", user: 100, port: 9898 } as const;
    new WebService(chart, "web", { ...podinfo, health: { ready: "/readyz" }, expose: { nodePort: 30080 } });
  },
});

export const addresses = teams.map(({ address }) => address);
