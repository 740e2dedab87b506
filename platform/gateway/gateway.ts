import { Chart } from "cdk8s";
import { RawObject, registerCrds } from "../../constructs/index.ts";
import { addDefinitions, readDefinitions } from "../define.ts";
import { namespaceOf, type Part, type Site } from "../part.ts";
import type { GatewayOptions } from "../spec.ts";
import { definitions } from "./definitions.ts";
import { definitions as proxyDefinitions } from "./proxy-definitions.ts";
import { addProxy } from "./proxy.ts";

const name = "gateway";
const namespace = namespaceOf({ name });
const group = "gateway.networking.k8s.io";

/** The Gateway that takes plain HTTP for routes of all namespaces. */
export const sharedGateway = { name, namespace } as const;

/** Leads requests from outside to the services that routes name: the Gateway API by Traefik, behind the cluster's load balancer. */
export function gateway({ definitions: defines = true }: GatewayOptions, site: Site): Part {
  return {
    name,
    images: ["traefik"],
    podSecurity: "restricted",
    groups: [group, "traefik.io"],
    profile: { gateway: { ...sharedGateway, className: name, implementation: "traefik" } },
    door: "traefik",
    render: (chart) => {
      const sharing = { shared: true, look: site.look };
      if (defines) addDefinitions(chart, definitions, sharing);
      else registerCrds(chart, ...readDefinitions(definitions));
      addDefinitions(chart, proxyDefinitions, sharing);
      addProxy(chart, site);
      const apiVersion = `${group}/v1` as const;
      const spec = { controllerName: "traefik.io/gateway-controller" };
      // A chart puts custom resources into its namespace, and classes are in none.
      const classes = new Chart(chart.node.root, "classes");
      new RawObject(classes, name, { apiVersion, kind: "GatewayClass", metadata: { name }, spec });
      const allowedRoutes = { namespaces: { from: "All" } };
      const listeners = [{ name: "http", protocol: "HTTP", port: 80, allowedRoutes }];
      new RawObject(chart, "gateway", {
        apiVersion,
        kind: "Gateway",
        metadata: { name },
        spec: { gatewayClassName: name, listeners },
      });
    },
  };
}
