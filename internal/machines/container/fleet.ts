import { mkdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { withLock } from "../../toolchain/lock.ts";
import type { EngineFacts, MachineOptions } from "../driver.ts";
import { type Layout, shortId } from "../folders.ts";
import { nthAddress } from "../free-subnet.ts";
import { lockOptions } from "../lock-options.ts";
import {
  type Container,
  createContainer,
  listContainers,
  networkName,
  removeContainer,
  startContainer,
} from "./containers.ts";
import { readEngineInfo } from "./engine-info.ts";
import { type Engine, runEngine } from "./engine.ts";
import { ensureNetwork, listNetworks } from "./network.ts";
import { ensureNodeImage } from "./node-image.ts";

/** A fleet whose network and mirror are running. */
export interface OpenFleet {
  readonly subnet: string;
  readonly image: string;
  /** keelson's containers, of every fleet and owner. */
  readonly containers: readonly Container[];
}

/** The flags of a container that only serves. Its first process would ignore any other signal. */
export const serverFlags = ["--stop-signal=SIGKILL", "--restart=on-failure"] as const;

/** The address of the mirror in the subnet of this address. */
export function mirrorAddress(address: string): string {
  return nthAddress(`${address}/24`, 2);
}

/**
 * The fleets of one state folder in one engine. Two folders can have machines of the same name, as with nspawn, so the
 * folder's ID is part of each container.
 */
export class Fleets {
  readonly engine: Engine;
  readonly owner: string;
  readonly #cache: string;
  #facts: EngineFacts | undefined;

  constructor(engine: Engine, { state, cache }: Layout) {
    this.engine = engine;
    this.owner = shortId(state);
    this.#cache = cache;
  }

  async facts(): Promise<EngineFacts> {
    return (this.#facts ??= await readEngineInfo(this.engine));
  }

  async containers(options?: MachineOptions): Promise<readonly Container[]> {
    return (await listContainers(this.engine, options)).filter(({ owner }) => owner === this.owner);
  }

  /** Finds one of this folder's containers. */
  find(containers: readonly Container[], role: Container["role"], name: string): Container | undefined {
    return containers.find((each) => each.owner === this.owner && each.role === role && each.name === name);
  }

  /** Creates or starts what is missing of a fleet, then runs `work`, in which no other run takes an address or a port. */
  async open<T>(fleet: string, options: MachineOptions, work: (open: OpenFleet) => Promise<T>): Promise<T> {
    return await this.#locked(`change the fleet "${fleet}"`, options, async () => {
      const containers = await listContainers(this.engine, options);
      const bundles = join(this.#cache, "bundles");
      const image = await this.image(options);
      await mkdir(bundles, { recursive: true });
      // A mount keeps showing a folder that was deleted, such as with the whole cache.
      const revision = shortId(`${image} ${bundles} ${String((await stat(bundles)).ino)}`);
      const subnet = await ensureNetwork(this.engine, { fleet, owner: this.owner }, containers, options);
      let mirror = this.find(containers, "mirror", fleet);
      if (mirror?.revision !== revision) {
        if (mirror !== undefined) await removeContainer(this.engine, mirror, options);
        mirror = await this.#createMirror({ fleet, subnet, revision, image, bundles }, options);
      }
      await startContainer(this.engine, mirror, options);
      return await work({ subnet, image, containers });
    });
  }

  /** Removes the helper containers and the network of each fleet that has no machine, also after an interruption. */
  async removeEmpty(options: MachineOptions): Promise<void> {
    await this.#locked("remove a fleet", options, async () => {
      const all = await this.containers(options);
      const used = new Set(all.filter(({ role }) => role === "machine").map(networkName));
      const unused = all.filter((each) => !used.has(networkName(each)));
      await Promise.all(unused.map((each) => removeContainer(this.engine, each, options)));
      for (const name of await listNetworks(this.engine, options)) {
        if (!name.endsWith(`.${this.owner}`) || used.has(name)) continue;
        await runEngine(this.engine, `remove the network "${name}"`, ["network", "rm", name], options);
      }
    });
  }

  /** The image of all containers, which is built if the engine lacks it. */
  async image(options: MachineOptions): Promise<string> {
    return await ensureNodeImage(this.engine, (await this.facts()).arch, this.#cache, options);
  }

  async #createMirror(
    {
      fleet,
      subnet,
      revision,
      image,
      bundles,
    }: Readonly<Record<"fleet" | "subnet" | "revision" | "image" | "bundles", string>>,
    options: MachineOptions,
  ): Promise<Container> {
    const { engine, owner } = this;
    const address = nthAddress(subnet, 2);
    const spec = { role: "mirror", name: fleet, fleet, owner, address, ports: {}, revision } as const;
    // SELinux would deny access to the user's folder, and relabelling it would affect other programs.
    const mount = [`--volume=${bundles}:/srv/mirror/bundles:ro`, "--security-opt=label=disable"];
    const command = ["sh", "/usr/local/lib/keelson-machine/mirror.sh"];
    return await createContainer(engine, spec, [...serverFlags, ...mount, image, ...command], options);
  }

  #locked<T>(what: string, options: MachineOptions, work: () => Promise<T>): Promise<T> {
    return withLock(join(this.#cache, "locks", "containers.lock"), what, work, lockOptions(options));
  }
}
