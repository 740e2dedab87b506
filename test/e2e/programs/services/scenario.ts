import type { Chart } from "cdk8s";
import type { PlatformArgs } from "../../../../stacks/index.ts";

/** What one group of tests needs in the shared cluster. */
export interface Scenario {
  /** The name of its Workload and its namespace. */
  readonly name: string;
  /** Add-ons and their options. The load balancer and the gateway are always enabled. */
  readonly platform: PlatformArgs;
  readonly app: (chart: Chart) => void;
}

/** The properties of a small podinfo service. */
export const podinfo = {
  image: "ghcr.io/stefanprodan/podinfo:6.9.2",
  command: ["/home/app/podinfo"],
  user: 100,
  port: 9898,
  health: { ready: "/readyz" },
  size: { cpu: "10m", memory: "64Mi" },
} as const;
