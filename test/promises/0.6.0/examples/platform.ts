import { canary, Route, WebService } from "keelson/constructs";
import { LocalCluster, Workload } from "keelson/stacks";

const lab = new LocalCluster("lab", {
  extraImages: ["podinfo"],
  platform: {
    loadBalancer: true,
    gateway: true,
    certificates: true,
    storage: true,
    metrics: true,
    monitoring: true,
    logs: true,
    traces: true,
    rollouts: true,
  },
});

new Workload("shop", {
  clusters: [lab],
  app: (chart) => {
    const web = new WebService(chart, "web", {
      image: "ghcr.io/stefanprodan/podinfo:6.9.2",
      user: 100,
      port: 9898,
      health: { ready: "/readyz", live: "/healthz" },
      autoscale: { max: 4 },
      // Change the message to start a canary rollout: the new version gets 5%, 25% and 50% of the requests, then all.
      env: { PODINFO_UI_MESSAGE: "hello" },
      rollout: canary({ stepSeconds: 15 }),
      access: { to: [] },
    });
    new Route(chart, "front", { host: "shop.example.com", tls: true, to: web });
  },
});

export const kubeconfig = lab.kubeconfig;
/** `curl --cacert ca.crt --resolve shop.example.com:443:<gateway> https://shop.example.com`; see docs/guides/traffic.md. */
export const gateway = lab.gatewayAddress;
