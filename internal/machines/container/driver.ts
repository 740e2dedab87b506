import { existsSync } from "node:fs";
import { defaultApiPort } from "../../../clusters/endpoint.ts";
import {
  type EngineFacts,
  loopback,
  type Machine,
  type MachineDriver,
  type MachineOptions,
  type MachineSpec,
  type PortPublisher,
  type RecordedMachine,
} from "../driver.ts";
import { defaultLayout, type Layout } from "../folders.ts";
import { machineNumbers } from "../free-subnet.ts";
import { machineError, requireLabels, requireSameFleet } from "../machine-errors.ts";
import { retryUntil } from "../retry.ts";
import { hasSshBanner } from "../ssh-banner.ts";
import {
  type Container,
  createContainer,
  killContainer,
  removeContainer,
  startContainer,
} from "./containers.ts";
import { type Engine, runEngine } from "./engine.ts";
import { Fleets, mirrorAddress, type OpenFleet } from "./fleet.ts";
import { freeAddress, freePorts } from "./network.ts";
import { containerPorts } from "./ports.ts";
import { engineProblems } from "./requirements.ts";

const sshPort = 22;
const bootSeconds = 90;
const shutdownSeconds = 120;

/** Where `image/boot.sh` keeps the machine's public host key and its login key. */
const keyFolder = "/etc/keelson-machine";

type Keys = Pick<Machine, "privateKey" | "hostKey">;

const machineFlags = [
  "--privileged",
  // The kubelet then sees the container's cgroup as the root, also with cgroup v1.
  "--cgroupns=private",
  // Podman's default is 2,048 threads.
  "--pids-limit=-1",
  // systemd must be the first process, whatever the engine's default is.
  "--init=false",
  "--tty",
  "--tmpfs=/run:exec",
  // containerd cannot stack its overlays on the container's own.
  "--volume=/var",
  // A reboot ends the container with an error.
  "--restart=on-failure",
] as const;

/**
 * Runs local machines as privileged containers of Docker or Podman. The engine may run in a VM, so this computer reaches
 * them only through ports on loopback.
 */
export function containerDriver(engine: Engine, layout: Layout = defaultLayout()): MachineDriver {
  return new ContainerDriver(engine, layout);
}

class ContainerDriver implements MachineDriver {
  readonly kind: Engine;
  readonly folder: string;
  readonly ports: PortPublisher;
  readonly #layout: Layout;
  readonly #fleets: Fleets;
  /** By container ID. Reading them mounts the container's file system. */
  readonly #keys = new Map<string, Keys>();

  constructor(engine: Engine, layout: Layout) {
    this.kind = engine;
    this.folder = layout.state;
    this.#layout = layout;
    this.#fleets = new Fleets(engine, layout);
    this.ports = containerPorts(this.#fleets);
  }

  async locate({ name, hostKey, folder = this.folder }: RecordedMachine): Promise<MachineDriver | undefined> {
    const driver = new ContainerDriver(this.kind, { ...this.#layout, state: folder });
    const found = await driver.#find(name);
    if (found === undefined || hostKey === undefined) return found && driver;
    // Another stack may have reused the name, but never the host key.
    return found.state !== "new" && (await driver.#describe(found)).hostKey === hostKey ? driver : undefined;
  }

  engine(): Promise<EngineFacts> {
    return this.#fleets.facts();
  }

  check(memory?: number, options: MachineOptions = {}): ReturnType<MachineDriver["check"]> {
    return engineProblems(this.kind, memory, options);
  }

  async prepare(options: MachineOptions = {}): Promise<void> {
    await this.#fleets.image(options);
  }

  async create(spec: MachineSpec, options: MachineOptions = {}): Promise<Machine> {
    requireLabels(spec);
    requireSameFleet(spec, (await this.#find(spec.name))?.fleet);
    const container = await this.#fleets.open(
      spec.fleet,
      options,
      async (fleet) =>
        this.#fleets.find(fleet.containers, "machine", spec.name) ??
        (await this.#createContainer(spec, fleet, options)),
    );
    if (container.state !== "running") options.onProgress?.(`Booting ${spec.name} at ${container.address}`);
    await startContainer(this.kind, container, options);
    await this.#waitForSsh(container, options);
    return await this.#describe(container);
  }

  async inspect(name: string): ReturnType<MachineDriver["inspect"]> {
    const containers = await this.#fleets.containers();
    const container = this.#fleets.find(containers, "machine", name);
    if (container === undefined || container.state === "new") return undefined;
    // Without the mirror it has no DNS, and `create` starts both.
    const parts = [container, this.#fleets.find(containers, "mirror", container.fleet)];
    const status = parts.every((part) => part?.state === "running") ? "running" : "stopped";
    return { machine: await this.#describe(container), status };
  }

  async saveLoginKey(name: string, privateKey: string): Promise<void> {
    const { id } = await this.#require(name, "save the login key of");
    const script = `umask 077 && cd ${keyFolder} && cat >../keelson-login && mv ../keelson-login login`;
    const args = ["exec", "--interactive", id, "sh", "-c", script];
    await runEngine(this.kind, `save the login key of machine "${name}"`, args, { input: privateKey });
    this.#keys.clear();
  }

  async reboot(name: string, options: MachineOptions = {}): Promise<void> {
    const container = await this.#require(name, "reboot");
    if (container.state !== "running") throw machineError(name, "reboot", "it is powered off");
    const args = ["restart", "-t", String(shutdownSeconds), container.id];
    await runEngine(this.kind, `reboot machine "${name}"`, args, options);
    await this.#waitForSsh(container, options);
  }

  async powerOff(name: string): Promise<void> {
    await killContainer(this.kind, await this.#require(name, "power off"), {});
  }

  async start(name: string, options: MachineOptions = {}): Promise<void> {
    await this.create({ name, fleet: (await this.#require(name, "start")).fleet }, options);
  }

  async destroy(name: string, options: MachineOptions = {}): Promise<void> {
    const container = await this.#find(name);
    if (container !== undefined) await removeContainer(this.kind, container, options);
    await this.#fleets.removeEmpty(options);
  }

  async list(fleet: string): Promise<readonly string[]> {
    const containers = await this.#fleets.containers();
    return containers
      .flatMap((each) => (each.role === "machine" && each.fleet === fleet ? each.name : []))
      .sort();
  }

  async #createContainer(
    { name, fleet }: MachineSpec,
    { subnet, image, containers }: OpenFleet,
    options: MachineOptions,
  ): Promise<Container> {
    const address = freeAddress(subnet, machineNumbers, containers);
    const ports = await freePorts([sshPort, defaultApiPort], containers);
    const { owner } = this.#fleets;
    // The engine's VM has this folder even where this computer does not.
    const hasModules = process.platform !== "linux" || existsSync("/lib/modules");
    const args = [
      ...machineFlags,
      ...(hasModules ? ["--volume=/lib/modules:/lib/modules:ro"] : []),
      `--hostname=${name}`,
      `--env=ADDRESS=${address}`,
      `--env=MIRROR=${mirrorAddress(address)}`,
      image,
    ];
    const spec = { role: "machine", name, fleet, owner, address, ports, revision: "1" } as const;
    return await createContainer(this.kind, spec, args, options);
  }

  async #waitForSsh({ id, name, ports }: Container, options: MachineOptions): Promise<void> {
    const attempt = async (): Promise<true | undefined> =>
      (await hasSshBanner(loopback, Number(ports[sshPort]))) || undefined;
    if (await retryUntil(bootSeconds * 1000, attempt, options.signal)) return;
    const log = await runEngine(
      this.kind,
      `read the log of machine "${name}"`,
      ["logs", "--tail=5", id],
      options,
    );
    const state = `sshd does not respond after ${String(bootSeconds)} s; \`${this.kind} logs ${id.slice(0, 12)}\` ends with`;
    throw machineError(name, "start", `${state}\n${log.trimEnd()}`);
  }

  async #describe(container: Container): Promise<Machine> {
    const { id, name, fleet, address, ports } = container;
    const keys = this.#keys.get(id) ?? (await this.#readKeys(container));
    this.#keys.set(id, keys);
    const published = { port: Number(ports[sshPort]), apiPort: Number(ports[defaultApiPort]) };
    return {
      name,
      fleet,
      address,
      ...published,
      user: "root",
      ...keys,
      mirror: `http://${mirrorAddress(address)}`,
    };
  }

  /** `cp` also works on a stopped container. It prints a tar archive, in which both files are plain text. */
  async #readKeys({ id, name }: Container): Promise<Keys> {
    const args = ["cp", `${id}:${keyFolder}`, "-"];
    const text = await runEngine(this.kind, `read the keys of machine "${name}"`, args, {
      printsSecret: true,
    });
    const [privateKey] = /-----BEGIN [^\0]+-----\n?/.exec(text) ?? [];
    const [hostKey] = /ssh-ed25519 [\w+/=]+/.exec(text) ?? [];
    if (privateKey !== undefined && hostKey !== undefined) return { privateKey, hostKey };
    throw machineError(name, "read the keys of", `its folder ${keyFolder} is incomplete`);
  }

  async #find(name: string): Promise<Container | undefined> {
    return this.#fleets.find(await this.#fleets.containers(), "machine", name);
  }

  async #require(name: string, action: string): Promise<Container> {
    const container = await this.#find(name);
    if (container === undefined) throw machineError(name, action, "no local machine has that name");
    return container;
  }
}
