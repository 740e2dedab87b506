import { rmdir } from "node:fs/promises";
import { runLocal } from "../command.ts";
import { macAddressOf } from "../free-subnet.ts";

interface Address {
  readonly ifname: string;
  readonly addr_info?: readonly { readonly local?: string; readonly prefixlen?: number }[];
}

interface Route {
  readonly dst?: string;
}

/** Every IPv4 network that this computer has an address in or a route to. */
export async function usedNetworks(): Promise<readonly string[]> {
  const addresses = JSON.parse(await runLocal("ip", ["-json", "-4", "address"])) as readonly Address[];
  const routes = JSON.parse(
    await runLocal("ip", ["-json", "-4", "route", "show", "table", "all"]),
  ) as readonly Route[];
  const local = addresses.flatMap(({ addr_info = [] }) =>
    addr_info.flatMap(({ local: ip, prefixlen }) => (ip === undefined ? [] : [`${ip}/${prefixlen ?? 32}`])),
  );
  return [...local, ...routes.flatMap(({ dst }) => (dst === undefined || dst === "default" ? [] : [dst]))];
}

/** Creates the bridge with its address, or completes a partly created one. */
export async function ensureBridge(bridge: string, gateway: string): Promise<void> {
  if (!(await linkExists(bridge))) {
    // A bridge without a MAC address of its own uses its ports' lowest, which changes as machines come and go.
    const link = ["name", bridge, "address", macAddressOf(gateway)];
    await runLocal("ip", ["link", "add", ...link, "type", "bridge", "stp_state", "0", "forward_delay", "0"]);
  }
  await runLocal("ip", ["address", "replace", `${gateway}/24`, "dev", bridge]);
  await runLocal("ip", ["link", "set", "dev", bridge, "up"]);
}

/** Gives this computer an IPv6 address on a bridge. */
export async function addIpv6Gateway(bridge: string, gateway: string): Promise<void> {
  await runLocal("ip", ["-6", "address", "replace", `${gateway}/64`, "dev", bridge, "nodad"]);
}

export async function removeBridge(bridge: string): Promise<void> {
  await removeLink(bridge);
}

/** Removes what nspawn leaves behind outside the machine's own folder. */
export async function removeTraces(id: string): Promise<void> {
  await removeLink(`vb-${id}`);
  await rmdir(`/run/systemd/nspawn/propagate/${id}`).catch(() => undefined);
}

async function removeLink(name: string): Promise<void> {
  if (!(await linkExists(name))) return;
  await runLocal("ip", ["link", "delete", "dev", name]).catch(async (error: unknown) => {
    // The kernel also removes a dead machine's link, at an unpredictable time.
    if (await linkExists(name)) throw error;
  });
}

async function linkExists(name: string): Promise<boolean> {
  const links = JSON.parse(await runLocal("ip", ["-json", "link", "show"])) as readonly {
    readonly ifname: string;
  }[];
  return links.some(({ ifname }) => ifname === name);
}
