import { isIP } from "node:net";
import ipaddr from "ipaddr.js";
import type { Problem } from "../../internal/errors.ts";

/** The name of the platform's IPAddressPool. */
export const poolName = "platform";

/** An inclusive range of addresses, as numbers. Those of IPv6 come after all of IPv4. */
type Range = readonly [first: bigint, last: bigint];

/**
 * Validates the address pool of the load balancer. `taken` maps a description, such as `host "w1"`, to an address or
 * CIDR block that the pool must not overlap.
 */
export function validateAddresses(
  addresses: readonly string[],
  taken: Readonly<Record<string, string>>,
): readonly Problem[] {
  if (addresses.length === 0) return [emptyList];
  if (addresses.every((text) => text.includes(":") && parseRange(text))) return [onlyIpv6];
  const ranges = addresses.map(parseRange);
  return addresses.flatMap((text, index) => {
    const where = `platform.loadBalancer.addresses.${index}`;
    const problem = (message: string, fix: string): Problem => {
      return { code: "KEELSON_INVALID_INPUT", where, message: `"${text}" ${message}`, fix };
    };
    const range = ranges[index];
    if (range === undefined) {
      const fix = 'Use a form such as "10.0.0.240", "10.0.0.240-10.0.0.250" or "10.0.0.240/28"';
      return [problem("is not an IP address, an ascending range or a CIDR block", fix)];
    }
    const earlier = addresses.slice(0, index).find((_, place) => {
      const other = ranges[place];
      return other !== undefined && overlap(other, range);
    });
    if (earlier !== undefined)
      return [problem(`overlaps the earlier entry "${earlier}"`, "List each address only once")];
    const users = Object.entries(taken).filter(([, used]) => {
      const other = parseRange(used);
      return other !== undefined && overlap(other, range);
    });
    return users.map(([user, used]) =>
      problem(
        `overlaps ${user} (${used})`,
        "Use unassigned addresses: from the nodes' subnet, or with bgp from outside it",
      ),
    );
  });
}

/** Whether an address is in one of a pool's ranges. */
export function isInRanges(address: string, ranges: readonly string[]): boolean {
  const own = parseRange(address);
  return ranges.map(parseRange).some((range) => own && range && overlap(own, range));
}

const onlyIpv6: Problem = {
  code: "KEELSON_INVALID_INPUT",
  where: "platform.loadBalancer.addresses",
  message: "the list has no IPv4 address, which every Service needs unless it asks for IPv6 alone",
  fix: 'Add an IPv4 address or range, such as "10.0.0.240-10.0.0.250"',
};

const emptyList: Problem = {
  code: "KEELSON_INVALID_INPUT",
  where: "platform.loadBalancer.addresses",
  message: "the list is empty",
  fix: 'List at least one address or range, such as ["10.0.0.240-10.0.0.250"]',
};

/** Returns undefined for malformed text, for a descending range and for one whose ends are of different families. */
function parseRange(text: string): Range | undefined {
  const [first = "", last = first, ...more] = text.includes("/")
    ? endsOfCidr(text)
    : text.split("-").map((part) => part.trim());
  if (more.length > 0 || isIP(first) === 0 || isIP(first) !== isIP(last)) return undefined;
  const range: Range = [numberOf(first), numberOf(last)];
  return range[0] <= range[1] ? range : undefined;
}

function endsOfCidr(text: string): readonly string[] {
  if (isIP(text.split("/")[0] ?? "") === 0 || !ipaddr.isValidCIDR(text)) return [];
  const family = text.includes(":") ? ipaddr.IPv6 : ipaddr.IPv4;
  return [family.networkAddressFromCIDR(text).toString(), family.broadcastAddressFromCIDR(text).toString()];
}

function numberOf(address: string): bigint {
  return ipaddr
    .parse(address)
    .toByteArray()
    .reduce((sum, byte) => sum * 256n + BigInt(byte), 1n);
}

function overlap(left: Range, right: Range): boolean {
  return left[0] <= right[1] && right[0] <= left[1];
}
