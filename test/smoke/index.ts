import { WebService } from "../../constructs/index.ts";
import type { Hosts } from "../../stacks/components/hosts/machines.ts";
import { BareMetalCluster, Workload } from "../../stacks/index.ts";
import type { SmokeSettings } from "./clouds.ts";

const { cloud, args, image } = JSON.parse(process.env["SMOKE_SETTINGS"] ?? "") as SmokeSettings;
const module = (await import(`../../stacks/clouds/${cloud}/index.ts`)) as Record<
  string,
  (args: object) => Hosts
>;
const machines = module[cloud]!;

const smoke = new BareMetalCluster("smoke", {
  ...(image.startsWith("keelson.dev/demo:") && { extraImages: ["demo"] }),
  controlPlane: { hosts: machines(args) },
  pools: { general: { hosts: machines({ ...args, loadBalancer: { ports: { 80: 30080 } } }) } },
});

new Workload("web", {
  clusters: [smoke],
  engine: "set",
  wait: true,
  app: (chart) => {
    new WebService(chart, "web", {
      image: image as `${string}:${string}`,
      port: 8080,
      expose: { nodePort: 30080 },
    });
  },
});

export const address = smoke.loadBalancers["general"];
