import * as pulumi from "@pulumi/pulumi";
import { openstack } from "keelson/clouds/openstack";
import { canary, Route, WebService } from "keelson/constructs";
import { CloudCluster, Workload } from "keelson/stacks";

const config = new pulumi.Config();
const servers = { size: "m1.medium", image: "debian-12", sshFrom: config.require("sshFrom").split(",") };
const count = config.getNumber("workers") ?? 2;
const addOns = { gateway: true, certificates: true, storage: true, monitoring: true, rollouts: true };

const edge = new CloudCluster("edge", {
  controlPlane: { hosts: openstack(servers) },
  pools: { general: { hosts: openstack({ ...servers, count, maxSurge: 1, loadBalancer: true }) } },
  platform: addOns,
});

new Workload("shop", {
  clusters: [edge],
  app: (chart) => {
    const podinfo = { image: "ghcr.io/stefanprodan/podinfo:6.9.2", user: 100, port: 9898 } as const;
    const env = { PODINFO_UNHEALTHY: config.get("broken") ?? "false" };
    const rollout = canary({ steps: [25, 50], stepSeconds: 20 });
    const web = new WebService(chart, "web", { ...podinfo, env, health: { ready: "/readyz" }, rollout });
    new Route(chart, "front", { host: "shop.example.com", tls: true, to: web });
  },
});
export const { gatewayAddress } = edge;
