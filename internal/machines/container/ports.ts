import type { MachineOptions, PortPublisher, PortSpec } from "../driver.ts";
import { shortId } from "../folders.ts";
import { machineNumbers } from "../free-subnet.ts";
import { createContainer, removeContainer, startContainer } from "./containers.ts";
import { type Fleets, serverFlags } from "./fleet.ts";
import { freeAddress, freePorts } from "./network.ts";

/** Machines get their addresses from the start of the list, and these are the last that load balancers would get. */
const numbers = machineNumbers.filter((last) => last > 200);

/** An engine cannot publish another port of an existing container, so each port gets a small proxy container. */
export function containerPorts(fleets: Fleets): PortPublisher {
  const { engine, owner } = fleets;

  async function publish(
    { name, fleet, address, port }: PortSpec,
    options: MachineOptions = {},
  ): Promise<number> {
    const target = `${address}:${String(port)}`;
    const revision = shortId(target);
    return await fleets.open(fleet, options, async ({ subnet, image, containers }) => {
      let proxy = fleets.find(containers, "port", name);
      if (proxy?.revision !== revision) {
        if (proxy !== undefined) await removeContainer(engine, proxy, options);
        const ports =
          proxy?.ports[port] === undefined
            ? await freePorts([port], containers, { keepsNumber: true })
            : proxy.ports;
        const spec = {
          name,
          fleet,
          owner,
          revision,
          ports,
          address: freeAddress(subnet, numbers, containers),
        };
        const listen = ["systemd-socket-activate", `--listen=0.0.0.0:${String(port)}`];
        const command = [...listen, "/lib/systemd/systemd-socket-proxyd", target];
        proxy = await createContainer(
          engine,
          { role: "port", ...spec },
          [...serverFlags, image, ...command],
          options,
        );
      }
      await startContainer(engine, proxy, options);
      return Number(proxy.ports[port]);
    });
  }

  return {
    publish,
    isPublished: async (name) => fleets.find(await fleets.containers(), "port", name)?.state === "running",
    async unpublish(name, options = {}) {
      const proxy = fleets.find(await fleets.containers(options), "port", name);
      if (proxy !== undefined) await removeContainer(engine, proxy, options);
    },
  };
}
