// A WebService with a client and a Route, and the properties that a test turns on and off.
import type { Chart } from "cdk8s";
import { canary, Route, StatefulService, WebService, Worker } from "../../../../constructs/index.ts";

export interface Properties {
  readonly scale:
    | { readonly replicas: number }
    | { readonly autoscale: { readonly min: number; readonly max: number } };
  readonly canary: boolean;
  readonly resilience: boolean;
  readonly exposed: boolean;
  readonly mtls: boolean;
  readonly port: number;
  /** @default 1 */
  readonly version?: number;
  /** The size of a database's volume. @default - no database */
  readonly disk?: `${number}Gi`;
}

export const profile = {
  kubernetes: "1.35",
  mesh: "istio",
  gateway: { name: "edge", namespace: "default" },
  rollouts: { namespace: "default" },
} as const;

export function addApp(
  chart: Chart,
  { scale, port, mtls, disk, version = 1, ...switches }: Properties,
): void {
  const image = `ghcr.io/acme/shop:${version}` as const;
  const web = new WebService(chart, "web", {
    ...scale,
    image,
    port,
    health: { ready: "/readyz" },
    mtls,
    ...(switches.canary && { rollout: canary({ steps: [10], stepSeconds: 15 }) }),
    ...(switches.resilience && { resilience: { timeoutSeconds: 5, retries: 2 } }),
    ...(switches.exposed && { expose: { nodePort: "any" } }),
  });
  new Worker(chart, "client", { image, uses: { web } });
  if (switches.canary) new Route(chart, "shop", { host: "shop.example.com", tls: false, to: web });
  if (disk === undefined) return;
  const volumes = { data: { path: "/data", size: disk } } as const;
  new StatefulService(chart, "db", {
    image,
    port: 5432,
    health: { ready: "tcp" },
    access: { from: ["namespace"] },
    volumes,
  });
}
