import { loopback } from "../driver.ts";
import { macAddressOf } from "../free-subnet.ts";
import { type Engine, type EngineOptions, runEngine } from "./engine.ts";

/** One of keelson's containers. The engine is the only record of it, so its labels hold all that keelson knows. */
export interface Container {
  readonly id: string;
  readonly role: "machine" | "mirror" | "port";
  readonly name: string;
  readonly fleet: string;
  /** The ID of the state folder that it belongs to. */
  readonly owner: string;
  readonly address: string;
  /** The ports on loopback, by the port in the container. */
  readonly ports: Readonly<Record<string, number>>;
  /** Changes when the container must be recreated. */
  readonly revision: string;
  /** A container that is "new" has never been started. */
  readonly state: "new" | "running" | "paused" | "stopped";
}

export type ContainerSpec = Omit<Container, "id" | "state">;

const prefix = "dev.keelson.";

/** Lists keelson's containers, of every owner. */
export async function listContainers(engine: Engine, options?: EngineOptions): Promise<readonly Container[]> {
  const format = "{{.ID}}|{{.Status}}|{{.Labels}}";
  const args = ["ps", "--all", "--filter", `label=${prefix}role`, "--format", format];
  const text = await runEngine(engine, "list the local machines", args, options);
  return text.split("\n").filter(Boolean).map(parseContainer);
}

/** Parses a line of that list. Docker prints labels as `a=b,c=d`, and Podman as `map[a:b c:d]`. */
export function parseContainer(line: string): Container {
  const [id = "", status = ""] = line.split("|");
  const labels = [...line.matchAll(/dev\.keelson\.([\w.]+)[=:]([\w.-]*)/g)].map(
    ([, key = "", value = ""]) => [key, value] as const,
  );
  const ports = labels.flatMap(([key, value]) =>
    key.startsWith("port.") ? [[key.slice(5), Number(value)] as const] : [],
  );
  const known = Object.fromEntries(labels) as unknown as ContainerSpec;
  const { role, name, fleet, owner, address, revision } = known;
  return {
    id,
    role,
    name,
    fleet,
    owner,
    address,
    revision,
    ports: Object.fromEntries(ports),
    state: stateOf(status),
  };
}

function stateOf(status: string): Container["state"] {
  if (/paused/i.test(status)) return "paused";
  if (status.startsWith("Up")) return "running";
  return status.startsWith("Created") ? "new" : "stopped";
}

/** The name of a fleet's network. */
export function networkName({ fleet, owner }: Pick<Container, "fleet" | "owner">): string {
  return `${fleet}.${owner}`;
}

/**
 * Creates a container without starting it.
 *
 * @param args further flags, the image and its command
 */
export async function createContainer(
  engine: Engine,
  spec: ContainerSpec,
  args: readonly string[],
  options: EngineOptions,
): Promise<Container> {
  const { ports, ...labels } = spec;
  const { role, name, owner, address } = spec;
  const flags = [
    `--name=${name}.${role}.${owner}`,
    `--network=${networkName(spec)}`,
    `--ip=${address}`,
    // Podman 4.3 would choose a new one at each start. Docker's client refuses the flag for an engine before API 1.44.
    ...(engine === "podman" ? [`--mac-address=${macAddressOf(address)}`] : []),
    "--pull=never",
    ...Object.entries(labels).map(([key, value]) => `--label=${prefix}${key}=${value}`),
    ...Object.entries(ports).flatMap(([inner, outer]) => [
      `--label=${prefix}port.${inner}=${String(outer)}`,
      `--publish=${loopback}:${String(outer)}:${inner}`,
    ]),
  ];
  const id = await runEngine(engine, `create ${role} "${name}"`, ["create", ...flags, ...args], options);
  return { ...spec, id: id.trim(), state: "new" };
}

/** Starts a container unless it is running. */
export async function startContainer(
  engine: Engine,
  container: Container,
  options: EngineOptions,
): Promise<void> {
  const { id, role, name, state, ports } = container;
  if (state === "running") return;
  if (state !== "paused") await reconnect(engine, container, options);
  const needed = Object.values(ports).map((port) => `${loopback}:${String(port)}`);
  const fix = `Check that the engine is running${needed.length > 0 ? `, and that no other program listens on ${needed.join(" or ")}` : ""}`;
  const command = state === "paused" ? "unpause" : "start";
  await runEngine(engine, `start ${role} "${name}"`, [command, id], { ...options, fix });
}

/** Stops a container without a shutdown. Its restart policy does not apply. */
export async function killContainer(
  engine: Engine,
  container: Container,
  options: EngineOptions,
): Promise<void> {
  const { id, role, name, state } = container;
  if (state === "paused") await startContainer(engine, container, options);
  await runEngine(engine, `stop ${role} "${name}"`, ["stop", "-t", "0", id], options);
}

/** Removes a container with its volumes. */
export async function removeContainer(
  engine: Engine,
  container: Container,
  options: EngineOptions,
): Promise<void> {
  const { id, role, name } = container;
  // Podman's `rm --force` would wait for a shutdown.
  await killContainer(engine, container, options);
  await runEngine(engine, `remove ${role} "${name}"`, ["rm", "--force", "--volumes", id], options);
}

/** Docker remembers a container's network by its ID, which changes when the network is recreated. */
async function reconnect(engine: Engine, container: Container, options: EngineOptions): Promise<void> {
  const { id, role, name, address } = container;
  const network = networkName(container);
  const run = (...args: readonly string[]): Promise<string> =>
    runEngine(engine, `connect ${role} "${name}" to its network`, args, options);
  const text = await run("container", "inspect", "--format={{json .NetworkSettings.Networks}}", id);
  const known = (JSON.parse(text) as Record<string, { readonly NetworkID?: string }> | null)?.[network];
  if (known !== undefined) {
    // The ID is empty before the first start, and Podman has the name in its place.
    if (!known.NetworkID || (await run("network", "inspect", network)).includes(known.NetworkID)) return;
    await run("network", "disconnect", network, id);
  }
  await run("network", "connect", `--ip=${address}`, network, id);
}
