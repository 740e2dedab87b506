import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { runLocal } from "../../../internal/machines/command.ts";
import { defaultLayout } from "../../../internal/machines/folders.ts";
import { machineNumbers, nthAddress } from "../../../internal/machines/free-subnet.ts";
import { ensureFleet } from "../../../internal/machines/nspawn/fleet.ts";
import { ensureTools } from "../../../internal/machines/nspawn/requirements.ts";
import { ensureRootImage } from "../../../internal/machines/nspawn/root-image.ts";
import { pass } from "./latency-proxy.ts";

/** Leads to a distant machine's sshd without the delay. */
export const nearSshPort = 2222;

const delayedPorts = [22, 6443];
const maxMachines = 8;

/**
 * Runs work while SSH and the Kubernetes API of a new fleet's machines are a round trip away from this computer. The
 * machines reach each other and their mirror as before. Not every kernel has netem, so nftables leads through proxies.
 */
export async function withDistantFleet<Result>(
  fleet: string,
  roundTripMs: number,
  work: () => Promise<Result>,
): Promise<Result> {
  if (roundTripMs === 0) return work();
  const layout = defaultLayout();
  await ensureTools({});
  const image = await ensureRootImage(layout.cache, {});
  const { subnet, gateway, bridge } = await ensureFleet(layout, fleet, image, {});
  // The proxies connect from an address of their own, which the rules do not match.
  const localAddress = nthAddress(subnet, 254);
  await runLocal("ip", ["address", "replace", `${localAddress}/24`, "dev", bridge]);
  const proxies: Server[] = [];
  const rules: string[] = [];
  for (const host of machineNumbers.slice(0, maxMachines).map((last) => nthAddress(subnet, last))) {
    const match = `ip saddr ${gateway} ip daddr ${host} tcp dport`;
    rules.push(`${match} ${nearSshPort} dnat to ${host}:22`);
    for (const port of delayedPorts) {
      const proxy = await startProxy({ host, port, localAddress }, roundTripMs);
      proxies.push(proxy);
      rules.push(`${match} ${port} redirect to :${(proxy.address() as AddressInfo).port}`);
    }
  }
  const table = `table ip keelson-distant-${bridge}`;
  const chain = ["type nat hook output priority -100", ...rules].join("\n");
  await runLocal("nft", [`${table} {\nchain output {\n${chain}\n}\n}`]);
  try {
    return await work();
  } finally {
    for (const proxy of proxies) proxy.close();
    await runLocal("nft", [`delete ${table}`]);
  }
}

async function startProxy(
  target: { readonly host: string; readonly port: number; readonly localAddress: string },
  roundTripMs: number,
): Promise<Server> {
  const proxy = createServer({ noDelay: true }, (client) => {
    const server = connect({ ...target, noDelay: true });
    // An error closes the socket, and `pass` then closes the other.
    for (const socket of [client, server]) socket.on("error", () => undefined);
    // TCP's handshake takes a round trip.
    const connected = performance.now() + roundTripMs;
    const delayMs = (): number => roundTripMs / 2 + Math.max(0, connected - performance.now());
    pass(client, server, delayMs);
    pass(server, client, delayMs);
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  return proxy;
}
