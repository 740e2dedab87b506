import { KeelsonError } from "../../errors.ts";
import type { MachineOptions } from "../driver.ts";
import { runLocal } from "../command.ts";
import { readOptional } from "../records.ts";
import { hasTool } from "./requirements.ts";

type Rule = readonly string[];

/** A fleet's bridge, and the address that this computer has on it. */
export interface FleetLink {
  readonly bridge: string;
  readonly gateway: string;
}

/**
 * The iptables rules that a fleet's bridge needs, given the output of `iptables -S`: none, unless a chain's policy is
 * DROP. `filtersBridges` says whether bridged frames also pass through iptables.
 */
export function bridgeRules(listing: string, filtersBridges: boolean, bridge: string): readonly Rule[] {
  const drops = (chain: string): boolean => new RegExp(`^-P ${chain} DROP$`, "m").test(listing);
  return [
    ...(drops("INPUT") ? [["INPUT", "-i", bridge, "-j", "ACCEPT"]] : []),
    ...(filtersBridges && drops("FORWARD") ? [["FORWARD", "-i", bridge, "-o", bridge, "-j", "ACCEPT"]] : []),
  ];
}

/**
 * The nftables table that limits what a fleet's machines can reach on this computer, as a ruleset that replaces any
 * older version. Servers bound to the fleet's own address are reachable, and those bound to all addresses are not.
 * Packets are rejected instead of dropped, so that DNS queries fail at once. If the kernel cannot tell the two kinds of
 * server apart, pass `matchesSocket` false, which opens every port at that address.
 */
export function isolationRuleset({ bridge, gateway }: FleetLink, matchesSocket: boolean): string {
  const table = `table inet ${tableOf(bridge)}`;
  // A connection from the port of one that has just ended finds a socket in TIME_WAIT. Only `transparent` matches that.
  const open = matchesSocket
    ? [
        "socket wildcard 0 accept",
        "socket wildcard 1 goto refuse",
        "meta l4proto tcp socket transparent 0 accept",
      ]
    : ["accept"];
  return `${table}
delete ${table}
${table} {
  chain input {
    type filter hook input priority -5; policy accept;
    iifname != "${bridge}" return
    ct state established,related accept
    meta l4proto { icmp, ipv6-icmp } accept
    ${open.map((rule) => `ip daddr ${gateway} ${rule}`).join("\n    ")}
    goto refuse
  }
  chain refuse {
    meta l4proto tcp reject with tcp reset
    reject
  }
}
`;
}

/** Lets the fleet's machines reach each other and the mirror where a firewall would not, and nothing else of this computer. */
export async function openFirewall(link: FleetLink, options: MachineOptions = {}): Promise<void> {
  const listing = await listRules();
  const filter = await readOptional("/proc/sys/net/bridge/bridge-nf-call-iptables");
  for (const rule of bridgeRules(listing, filter?.trim() === "1", link.bridge)) {
    if (!listing.includes(`-A ${rule.join(" ")}\n`)) await runLocal("iptables", ["--wait", "-I", ...rule]);
  }
  const problem =
    (await tryRuleset(isolationRuleset(link, true))) && (await tryRuleset(isolationRuleset(link, false)));
  if (problem)
    options.onProgress?.(
      `Local machines can reach every port of this computer, because the firewall rules could not be installed: ${problem}`,
    );
}

/** Removes every rule that names the bridge. */
export async function closeFirewall(bridge: string): Promise<void> {
  for (const line of (await listRules()).split("\n")) {
    const rule = line.split(" ");
    if (rule[0] === "-A" && rule.includes(bridge))
      await runLocal("iptables", ["--wait", "-D", ...rule.slice(1)]);
  }
  if (!(await hasTool("nft"))) return;
  const table = `table inet ${tableOf(bridge)}`;
  // Declaring the table first lets the deletion succeed even if it does not exist.
  await tryRuleset(`${table}\ndelete ${table}\n`);
}

/** Applies a ruleset atomically. Returns nftables' error message, or undefined on success. */
async function tryRuleset(ruleset: string): Promise<string | undefined> {
  try {
    await runLocal("nft", [ruleset]);
    return undefined;
  } catch (error) {
    if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
    return error.message;
  }
}

async function listRules(): Promise<string> {
  return (await hasTool("iptables")) ? await runLocal("iptables", ["--wait", "-S"]) : "";
}

function tableOf(bridge: string): string {
  return `keelson-${bridge}`;
}
