import { HetznerApi } from "./hetzner-api.ts";
import type { Machines } from "./machines.ts";
import { OpenstackApi } from "./openstack-api.ts";
import { openstackPlugin } from "./openstack-plugin.ts";

/** An emulated cloud, for a test that takes either. */
export interface EmulatedCloud {
  readonly name: "hetzner" | "openstack";
  /** Its smallest machine type. */
  readonly size: string;
  /** `env` is for `CloudStack.open`. */
  start(
    machines: Machines,
  ): Promise<{ readonly api: HetznerApi | OpenstackApi; readonly env: Record<string, string> }>;
}

const all: readonly EmulatedCloud[] = [
  {
    name: "hetzner",
    size: "cx23",
    start: (machines) => HetznerApi.start(machines).then((api) => ({ api, env: api.env })),
  },
  {
    name: "openstack",
    size: "m1.medium",
    async start(machines) {
      const PATH = await openstackPlugin();
      const api = await OpenstackApi.start(machines);
      return { api, env: { ...api.env, PATH } };
    },
  },
];

/** Both, unless TEST_CLOUD names one. */
export const emulatedClouds = all.filter(({ name }) => name === (process.env["TEST_CLOUD"] ?? name));

/** How many servers a cloud has. */
export function serverCount(api: Pick<HetznerApi, "list">): number {
  return api.list().filter((name) => name.startsWith("servers/")).length;
}
