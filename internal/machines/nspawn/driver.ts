import { mkdir, rm } from "node:fs/promises";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import { KeelsonError, ProblemsError, throwIfAborted } from "../../errors.ts";
import { withLock } from "../../toolchain/lock.ts";
import type {
  Machine,
  MachineDriver,
  MachineOptions,
  MachineSpec,
  MachineStatus,
  RecordedMachine,
} from "../driver.ts";
import { ipv6Of, machineNumbers, nthAddress } from "../free-subnet.ts";
import { lockOptions } from "../lock-options.ts";
import { machineError, requireLabels, requireSameFleet } from "../machine-errors.ts";
import { memoryProblems } from "../memory.ts";
import { guestInit } from "./cgroups.ts";
import { ensureFleet, readFleet, readFleetKey, removeEmptyFleet, type Fleet } from "./fleet.ts";
import { ensureGuestFiles, readHostKey } from "./guest-files.ts";
import { defaultLayout, type Layout } from "../folders.ts";
import { fleetPaths, machinePaths } from "./layout.ts";
import { mirrorPort } from "./mirror.ts";
import { ensurePackageArchive } from "./package-archive.ts";
import { sendSignal } from "./processes.ts";
import { namesIn, readOptional, readRecord, writeAtomically } from "../records.ts";
import { ensureTools, missingMirror, missingRequirements } from "./requirements.ts";
import { retryUntil } from "../retry.ts";
import { ensureRootImage } from "./root-image.ts";
import { foldersRunning } from "./running-machines.ts";
import { addIpv6Gateway } from "./network.ts";
import { hasSshBanner } from "../ssh-banner.ts";
import { haltMachine, isSupervised, launchMachine, readCgroups } from "./supervisor.ts";

const sshPort = 22;
const bootMilliseconds = 90_000;
const graceMilliseconds = 2000;
const shutdownMilliseconds = 120_000;
/** systemd's own signal for `systemctl reboot`: SIGRTMIN+5. */
const rebootSignal = 34 + 5;

interface MachineRecord {
  readonly address: string;
}

/**
 * Runs local machines as systemd-nspawn containers: Debian with systemd and sshd, on their fleet's bridge. Needs Linux
 * and root. Machines outlive this process until `destroy` removes them.
 */
export function nspawnDriver(layout: Layout = defaultLayout()): MachineDriver {
  return new NspawnDriver(layout);
}

class NspawnDriver implements MachineDriver {
  readonly kind = "nspawn";
  readonly #layout: Layout;

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  get folder(): string {
    return this.#layout.state;
  }

  async locate({ name, address, hostKey, folder }: RecordedMachine): Promise<MachineDriver | undefined> {
    const at = (state: string): MachineDriver => new NspawnDriver({ ...this.#layout, state });
    // Another stack may have reused the name and the address, but never the host key.
    const has = async (state: string): Promise<boolean> => {
      const { machine } = (await at(state).inspect(name)) ?? {};
      return machine !== undefined && (hostKey ? machine.hostKey === hostKey : machine.address === address);
    };
    for (const state of [folder ?? this.folder, this.folder]) if (await has(state)) return at(state);
    const running = await foldersRunning(name);
    for (const state of running) if (await has(state)) return at(state);
    for (const state of running.filter((each) => each === (folder ?? this.folder))) {
      if ((await at(state).inspect(name)) !== undefined) continue;
      throw new KeelsonError(
        "KEELSON_MACHINE_FAILED",
        `Cannot manage machine "${name}": it is still running, but its files in "${state}" were deleted`,
        { fix: "Stop its systemd-nspawn process or restart this computer, then run the same command again" },
      );
    }
    return undefined;
  }

  async check(memory?: number): ReturnType<MachineDriver["check"]> {
    const fix = "Use a computer with more memory. In WSL, raise memory in .wslconfig";
    const missing = await missingRequirements();
    const problems = missing.length > 0 ? missing : await missingMirror(this.#layout.cache);
    return [...problems, ...memoryProblems("this computer", totalmem(), memory, fix)];
  }

  async prepare(options: MachineOptions = {}): Promise<void> {
    await ensureTools(options);
    const root = await ensureRootImage(this.#layout.cache, options);
    await ensurePackageArchive(this.#layout.cache, root, options);
  }

  async create(spec: MachineSpec, options: MachineOptions = {}): Promise<Machine> {
    requireLabels(spec);
    const problems = await missingRequirements();
    if (problems.length > 0) throw new ProblemsError(`create machine "${spec.name}"`, problems);
    await ensureTools(options);
    const root = await ensureRootImage(this.#layout.cache, options);
    return await this.#withMachineLock(spec.name, "create", options, async () => {
      requireSameFleet(spec, (await this.#find(spec.name))?.fleet);
      return await this.#run(spec, root, options);
    });
  }

  async inspect(name: string): Promise<{ machine: Machine; status: MachineStatus } | undefined> {
    const spec = await this.#find(name);
    const machine = spec === undefined ? undefined : await this.#describe(spec);
    if (spec === undefined || machine === undefined) return undefined;
    return { machine, status: (await this.#isOn(spec)) ? "running" : "stopped" };
  }

  async saveLoginKey(name: string, privateKey: string): Promise<void> {
    const { fleet } = await this.#require(name, "save the login key of");
    await writeAtomically(machinePaths(this.#layout, fleet, name).key, privateKey);
  }

  async reboot(name: string, options: MachineOptions = {}): Promise<void> {
    const spec = await this.#require(name, "reboot");
    await this.#withMachineLock(name, "reboot", options, async () => {
      const cgroups = await readCgroups(machinePaths(this.#layout, spec.fleet, name));
      const before = await guestInit(cgroups);
      if (before === undefined) throw machineError(name, "reboot", "it is powered off");
      sendSignal(before, rebootSignal);
      const isDown = async (): Promise<true | undefined> =>
        (await guestInit(cgroups)) === before ? undefined : true;
      const down = await retryUntil(shutdownMilliseconds, isDown, options.signal);
      if (down === undefined) throw machineError(name, "reboot", "it did not shut down in time");
      await this.#run(spec, await ensureRootImage(this.#layout.cache, options), options);
    });
  }

  async powerOff(name: string): Promise<void> {
    const spec = await this.#require(name, "power off");
    await this.#withMachineLock(name, "power off", {}, async () => {
      await haltMachine(machinePaths(this.#layout, spec.fleet, name));
    });
  }

  async start(name: string, options: MachineOptions = {}): Promise<void> {
    const spec = await this.#require(name, "start");
    const root = await ensureRootImage(this.#layout.cache, options);
    await this.#withMachineLock(name, "start", options, async () => {
      await this.#run(spec, root, options);
    });
  }

  async destroy(name: string, options: MachineOptions = {}): Promise<void> {
    await this.#withMachineLock(name, "destroy", options, async () => {
      const spec = await this.#find(name);
      if (spec === undefined) {
        await this.#sweepFleets(options);
        return;
      }
      const paths = machinePaths(this.#layout, spec.fleet, name);
      await haltMachine(paths);
      await this.#withFleetLock(spec.fleet, "destroy", options, async () => {
        await rm(paths.directory, { recursive: true, force: true });
        await removeEmptyFleet(this.#layout, spec.fleet);
      });
    });
  }

  async list(fleet: string): Promise<readonly string[]> {
    return await namesIn(fleetPaths(this.#layout, fleet).machines);
  }

  /** Starts the machine from whatever state it is in, and returns when sshd responds. */
  async #run(spec: MachineSpec, root: string, options: MachineOptions): Promise<Machine> {
    const { fleet, address } = await this.#withFleetLock(spec.fleet, "create", options, async () => {
      // Created first, so that whatever a killed run leaves behind can be found from the records.
      await mkdir(machinePaths(this.#layout, spec.fleet, spec.name).directory, {
        recursive: true,
        mode: 0o700,
      });
      const shared = await ensureFleet(this.#layout, spec.fleet, root, options);
      if (spec.ipv6 === true) await addIpv6Gateway(shared.bridge, ipv6Of(shared.gateway));
      return { fleet: shared, address: await this.#ensureAddress(spec, shared) };
    });
    throwIfAborted(options.signal, `create machine "${spec.name}"`);
    // A running machine may be shutting itself down, in which case it is started again.
    if (!(await this.#isOn(spec)) || !(await this.#waitForSsh(spec, address, options))) {
      options.onProgress?.(`Booting ${spec.name} at ${address}`);
      await ensureGuestFiles(this.#layout, spec, address, fleet);
      await launchMachine(this.#layout, spec, root, fleet.bridge);
      if (!(await this.#waitForSsh(spec, address, options)))
        throw await this.#bootError(spec, "it exited while booting");
    }
    const machine = await this.#describe(spec);
    if (machine === undefined)
      throw machineError(spec.name, "create", "its state files were deleted while it was starting");
    return machine;
  }

  async #ensureAddress(spec: MachineSpec, fleet: Fleet): Promise<string> {
    const paths = machinePaths(this.#layout, spec.fleet, spec.name);
    const known = await readRecord<MachineRecord>(paths.record);
    if (known !== undefined) return known.address;
    const others = await this.list(spec.fleet);
    const records = await Promise.all(
      others.map((name) => readRecord<MachineRecord>(machinePaths(this.#layout, spec.fleet, name).record)),
    );
    const taken = new Set(records.map((record) => record?.address));
    for (const last of machineNumbers) {
      const address = nthAddress(fleet.subnet, last);
      if (taken.has(address)) continue;
      await writeAtomically(paths.record, `${JSON.stringify({ address } satisfies MachineRecord)}\n`);
      return address;
    }
    throw machineError(
      spec.name,
      "create",
      `the subnet "${fleet.subnet}" of the local machines has no free address`,
    );
  }

  /** Waits for the SSH banner; false if the machine exited instead. */
  async #waitForSsh(spec: MachineSpec, address: string, options: MachineOptions): Promise<boolean> {
    const started = performance.now();
    const attempt = async (): Promise<boolean | undefined> => {
      if (await hasSshBanner(address, sshPort)) return true;
      // The supervisor takes a moment to write its record.
      return performance.now() - started < graceMilliseconds || (await this.#isOn(spec)) ? undefined : false;
    };
    const answer = await retryUntil(bootMilliseconds, attempt, options.signal);
    if (answer !== undefined) return answer;
    throw await this.#bootError(
      spec,
      `sshd does not respond at "${address}" after ${bootMilliseconds / 1000} s`,
    );
  }

  async #bootError(spec: MachineSpec, state: string): Promise<KeelsonError> {
    const { console: log } = machinePaths(this.#layout, spec.fleet, spec.name);
    const lines = ((await readOptional(log)) ?? "").trimEnd().split("\n").slice(-5).join("\n");
    return machineError(spec.name, "start", `${state}; its log "${log}" ends with\n${lines}`);
  }

  async #isOn(spec: MachineSpec): Promise<boolean> {
    const paths = machinePaths(this.#layout, spec.fleet, spec.name);
    return (await isSupervised(paths)) || (await guestInit(await readCgroups(paths))) !== undefined;
  }

  async #describe(spec: MachineSpec): Promise<Machine | undefined> {
    const paths = machinePaths(this.#layout, spec.fleet, spec.name);
    const record = await readRecord<MachineRecord>(paths.record);
    const fleet = await readFleet(this.#layout, spec.fleet);
    const hostKey = await readHostKey(this.#layout, spec);
    if (record === undefined || fleet === undefined || hostKey === undefined) return undefined;
    const port = await mirrorPort(fleetPaths(this.#layout, spec.fleet));
    return {
      ...spec,
      address: record.address,
      port: sshPort,
      user: "root",
      privateKey: (await readOptional(paths.key)) ?? (await readFleetKey(this.#layout, spec.fleet)),
      hostKey,
      mirror: `http://${fleet.gateway}:${port}`,
    };
  }

  /** An interrupted `destroy` can leave a fleet without machines. */
  async #sweepFleets(options: MachineOptions): Promise<void> {
    for (const fleet of await namesIn(join(this.#layout.state, "fleets"))) {
      if ((await this.list(fleet)).length > 0) continue;
      await this.#withFleetLock(fleet, "remove", options, async () => {
        await removeEmptyFleet(this.#layout, fleet);
      });
    }
  }

  async #find(name: string): Promise<MachineSpec | undefined> {
    for (const fleet of await namesIn(join(this.#layout.state, "fleets"))) {
      if ((await this.list(fleet)).includes(name)) return { name, fleet };
    }
    return undefined;
  }

  async #require(name: string, action: string): Promise<MachineSpec> {
    const spec = await this.#find(name);
    if (spec === undefined) throw machineError(name, action, "no local machine has that name");
    return spec;
  }

  async #withMachineLock<T>(
    name: string,
    action: string,
    options: MachineOptions,
    work: () => Promise<T>,
  ): Promise<T> {
    return await this.#locked(`machine-${name}`, `${action} machine "${name}"`, options, work);
  }

  async #withFleetLock<T>(
    fleet: string,
    action: string,
    options: MachineOptions,
    work: () => Promise<T>,
  ): Promise<T> {
    return await this.#locked(`fleet-${fleet}`, `${action} a machine of fleet "${fleet}"`, options, work);
  }

  async #locked<T>(lock: string, what: string, options: MachineOptions, work: () => Promise<T>): Promise<T> {
    const path = join(this.#layout.state, "locks", `${lock}.lock`);
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    return await withLock(path, what, work, lockOptions(options));
  }
}
