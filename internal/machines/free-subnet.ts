import { KeelsonError } from "../errors.ts";

const firstBlock = 128;
const blocks = 64;
const candidates = blocks * 256;

/**
 * A /24 network in 10.128.0.0/10 that overlaps none of the used ones, always the same for the same input.
 * That range is clear of the pod and service ranges that clusters have by default.
 *
 * Throws KEELSON_NETWORK_OVERLAP if every network is taken
 */
export function freeSubnet(used: readonly string[], seed: string): string {
  const ranges = used.map(parseRange).filter((range) => range !== undefined);
  const start = hash(seed) % candidates;
  for (let step = 0; step < candidates; step++) {
    const index = (start + step) % candidates;
    const subnet = `10.${String(firstBlock + (index >> 8))}.${String(index & 255)}.0/24`;
    const range = parseRange(subnet);
    if (range !== undefined && !ranges.some((other) => overlaps(range, other))) return subnet;
  }
  throw new KeelsonError(
    "KEELSON_NETWORK_OVERLAP",
    "Cannot choose a subnet for local machines: every /24 network in 10.128.0.0/10 is in use",
    {
      fix: "Check `ip route` for a route that covers this range, such as a VPN's, and remove it. Or destroy local clusters that you no longer need",
    },
  );
}

/** The address of a subnet with this last number: `nthAddress("10.128.0.0/24", 7)` is `10.128.0.7`. */
export function nthAddress(subnet: string, last: number): string {
  return subnet.replace(/\d+\/\d+$/, String(last));
}

/** The unique local IPv6 address that belongs to an IPv4 address of a fleet. Each /24 subnet has a /64. */
export function ipv6Of(address: string): string {
  const [, second = 0, third = 0, last = 0] = address.split(".").map(Number);
  return `fd6b:6565:6c73:${(second * 256 + third).toString(16)}::${String(last)}`;
}

/** The first 40 machines of a subnet each have five addresses reserved for load balancers, starting at .50. */
const [firstMachine, machinesWithRange, rangeSize] = [10, 40, 5];

/** The last octets in the order in which machines are given them. Reserved addresses come last. */
export const machineNumbers: readonly number[] = [
  ...Array.from({ length: machinesWithRange }, (_, index) => firstMachine + index),
  ...Array.from({ length: machinesWithRange * rangeSize + 1 }, (_, index) => 250 - index),
];

/**
 * The address range in a machine's subnet that is reserved for its cluster's load balancers. Each machine has its own
 * range. Throws KEELSON_INVALID_INPUT for machines beyond the fortieth of a fleet.
 */
export function reservedAddresses(machine: string): string {
  const index = Number(machine.slice(machine.lastIndexOf(".") + 1)) - firstMachine;
  if (index >= 0 && index < machinesWithRange) {
    const first = firstMachine + machinesWithRange + index * rangeSize;
    return `${nthAddress(`${machine}/24`, first)}-${nthAddress(`${machine}/24`, first + rangeSize - 1)}`;
  }
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot reserve load balancer addresses for local machine "${machine}": only the first ${machinesWithRange} machines in one local network have a reserved range`,
    {
      fix: "Set the load balancer's addresses explicitly, or give the LocalCluster its own network by setting its `fleet` property to a new name",
    },
  );
}

interface Range {
  readonly first: number;
  readonly last: number;
}

function overlaps(a: Range, b: Range): boolean {
  return a.first <= b.last && b.first <= a.last;
}

/** Undefined for anything but an IPv4 address or network; host bits are ignored. */
function parseRange(text: string): Range | undefined {
  const match = /^(\d{1,3})\.(\d{1,3})\.(\d{1,3})\.(\d{1,3})(?:\/(\d{1,2}))?$/.exec(text);
  if (match === null) return undefined;
  const bytes = match.slice(1, 5).map(Number);
  const prefix = match[5] === undefined ? 32 : Number(match[5]);
  if (prefix > 32 || bytes.some((byte) => byte > 255)) return undefined;
  const address = bytes.reduce((sum, byte) => sum * 256 + byte, 0);
  const size = 2 ** (32 - prefix);
  const first = Math.floor(address / size) * size;
  return { first, last: first + size - 1 };
}

function hash(text: string): number {
  let value = 2166136261;
  for (const character of text) value = Math.imul(value ^ (character.codePointAt(0) ?? 0), 16777619) >>> 0;
  return value;
}

/** With another MAC address than before, an IP address would be unreachable until its neighbours' ARP entries expire. */
export function macAddressOf(address: string): string {
  return [2, 0x42, ...address.split(".")].map((byte) => Number(byte).toString(16).padStart(2, "0")).join(":");
}
