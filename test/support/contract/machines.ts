import type { Machine } from "../../../internal/machines/driver.ts";
import { HetznerApi } from "../clouds/hetzner-api.ts";
import { serveJson } from "../clouds/json-server.ts";
import { LoopbackMachines } from "../clouds/loopback-machines.ts";
import type { MachineLaunch } from "../clouds/machines.ts";
import type { World } from "./world.ts";

/** Serves local machines that are simulated hosts, and returns the provider's environment. */
export async function startLocalMachines(world: World): Promise<Record<string, string>> {
  const machines = new Map<string, Machine>();
  const ports = new Set<string>();
  const server = await serveJson(async (_method, { pathname }, body) => {
    const { name, fleet } = body as { name: string; fleet: string };
    if (pathname === "/publish") ports.add(name);
    if (pathname === "/unpublish") ports.delete(name);
    if (/publish/i.test(pathname))
      return [200, { result: pathname === "/publish" ? 30_080 : ports.has(name) }];
    if (pathname === "/create") {
      const node = world.findNode(name) ?? (await world.addNode(name));
      const { address, args, hostKey } = node;
      await node.setReachable(true);
      machines.set(name, {
        name,
        fleet,
        address,
        ...args.ssh,
        user: "root",
        hostKey,
        mirror: `http://${address}`,
      });
      world.onChange(`${name}: create`);
      return [200, { result: machines.get(name) }];
    }
    if (pathname === "/destroy") await world.removeNode(name);
    const node = world.findNode(name);
    return [
      200,
      { result: node && { machine: machines.get(name), status: node.isReachable ? "running" : "stopped" } },
    ];
  });
  world.listCloud = () => [
    ...[...world.nodes].map(({ name, isReachable }) => `${name} ${isReachable ? "on" : "off"}`),
    ...ports,
  ];
  world.atEnd(() => {
    server.stop();
  });
  return { SIMULATED_MACHINES_URL: server.url };
}

/** Starts the Hetzner emulation with a simulated host on each server, and returns the plugin's environment. */
export async function startHetzner(world: World): Promise<Record<string, string>> {
  class Servers extends LoopbackMachines {
    override async begin(launch: MachineLaunch): Promise<string> {
      const address = await super.begin(launch);
      await world.addNode(`server ${launch.id}`, address);
      return address;
    }

    override async end(id: string): Promise<void> {
      await world.removeNode(`server ${id}`);
      await super.end(id);
    }
  }
  const api = await HetznerApi.start(new Servers());
  world.listCloud = () => api.list();
  world.atEnd(() => api.stop());
  return api.env;
}
