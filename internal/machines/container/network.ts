import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { KeelsonError } from "../../errors.ts";
import { loopback } from "../driver.ts";
import { freeSubnet, nthAddress } from "../free-subnet.ts";
import { type Container, networkName } from "./containers.ts";
import { type Engine, type EngineOptions, runEngine } from "./engine.ts";

type Fleet = Pick<Container, "fleet" | "owner">;

/** Below the ports of API proxies, and those that systems assign to outgoing connections. */
const [firstPort, portCount] = [10_000, 10_000];

/**
 * Creates a fleet's network unless it exists, and returns its subnet. Docker prunes the network of stopped containers, which
 * then need the same subnet again.
 *
 * @param containers keelson's containers, of every fleet and owner
 */
export async function ensureNetwork(
  engine: Engine,
  fleet: Fleet,
  containers: readonly Container[],
  options: EngineOptions,
): Promise<string> {
  const name = networkName(fleet);
  const names = await listNetworks(engine, options);
  // The engines describe networks in different JSON, but both write a subnet as a CIDR string.
  const described = await runEngine(
    engine,
    "inspect the networks",
    ["network", "inspect", ...(names.includes(name) ? [name] : names)],
    options,
  );
  const subnets = described.match(/(?<="subnet": ?")[\d.]+\/\d+/gi) ?? [];
  if (names.includes(name) && subnets[0] !== undefined) return subnets[0];
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all.flatMap(({ cidr }) => cidr ?? []));
  const member = containers.find((each) => networkName(each) === name);
  const subnet = member
    ? subnetOf(member)
    : freeSubnet([...subnets, ...own, ...containers.map(subnetOf)], name);
  // Docker applies a lower MTU, such as a VPN's, only to its default network.
  const mtu = /"(com\.docker\.network\.driver\.mtu)": ?"(1[0-4]\d\d)"/.exec(described);
  const flags = mtu === null ? [] : [`--opt=${mtu.slice(1).join("=")}`];
  const purpose = `create the network "${name}" with the subnet ${subnet}`;
  await runEngine(engine, purpose, ["network", "create", `--subnet=${subnet}`, ...flags, name], options);
  return subnet;
}

/** The names of all networks of the engine. */
export async function listNetworks(engine: Engine, options: EngineOptions): Promise<readonly string[]> {
  const text = await runEngine(
    engine,
    "list the networks",
    ["network", "ls", "--format", "{{.Name}}"],
    options,
  );
  return text.split("\n").filter(Boolean);
}

/** The first address of a subnet, among those with these last numbers, that no container has. */
export function freeAddress(
  subnet: string,
  numbers: readonly number[],
  containers: readonly Container[],
): string {
  const taken = new Set(containers.map(({ address }) => address));
  const address = numbers.map((last) => nthAddress(subnet, last)).find((each) => !taken.has(each));
  if (address !== undefined) return address;
  throw new KeelsonError(
    "KEELSON_MACHINE_FAILED",
    `Cannot add a container: the subnet "${subnet}" has no free address`,
  );
}

/**
 * Chooses a port on loopback for each of a container's ports: the same number if that is a free unprivileged port. The
 * engine could choose, but Docker would choose again at each start, and a kubeconfig must stay valid.
 */
export async function freePorts(
  wanted: readonly number[],
  containers: readonly Container[],
  { keepsNumber = false } = {},
): Promise<Record<string, number>> {
  // A stopped container does not listen, but needs its ports again.
  const taken = new Set(containers.flatMap(({ ports }) => Object.values(ports)));
  const chosen: Record<string, number> = {};
  for (const inner of wanted) {
    let port = keepsNumber && inner >= 1024 ? inner : randomPort();
    while (taken.has(port) || !(await isFree(port))) port = randomPort();
    taken.add(port);
    chosen[inner] = port;
  }
  return chosen;
}

function subnetOf({ address }: Container): string {
  return `${nthAddress(`${address}/24`, 0)}/24`;
}

function randomPort(): number {
  return firstPort + randomInt(portCount);
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer().listen(port, loopback, () => {
      server.close(() => {
        resolve(true);
      });
    });
    server.once("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EADDRINUSE") resolve(false);
      else reject(error);
    });
  });
}
