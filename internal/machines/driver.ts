import type { Problem } from "../errors.ts";

/** Identifies a local machine. */
export interface MachineSpec {
  /** Unique on this computer; also the host name. RFC 1123 label. */
  readonly name: string;
  /** Machines of one fleet share a bridge, a subnet and a package mirror. RFC 1123 label. */
  readonly fleet: string;
}

/** A running local machine, which is reachable only over SSH. */
export interface Machine extends MachineSpec {
  /** IPv4 address on the fleet's bridge. */
  readonly address: string;
  /** The SSH port. */
  readonly port: number;
  readonly user: string;
  /** The OpenSSH private key for logging in. A secret. */
  readonly privateKey: string;
  /** The machine's public host key in OpenSSH form, `ssh-ed25519 AAAA…`. */
  readonly hostKey: string;
  /** Base address of the fleet's HTTP mirror: `/apt` holds packages, `/bundles` the toolchain's bundles. */
  readonly mirror: string;
}

/** What a stack's state knows of a machine. */
export interface RecordedMachine
  extends Pick<Machine, "name">, Partial<Pick<Machine, "address" | "hostKey">> {
  /** The `folder` of the driver that has it. */
  readonly folder?: string;
}

export type MachineStatus = "running" | "stopped";

export interface MachineOptions {
  readonly signal?: AbortSignal;
  /** One line of progress. */
  readonly onProgress?: (line: string) => void;
}

/** Creates and manages local machines. Every driver passes `test/contracts/machine-driver.ts`. */
export interface MachineDriver {
  readonly kind: string;
  /** Where it keeps its machines. @default - they do not depend on the home folder */
  readonly folder?: string;
  /**
   * The driver for the folder that has a machine, which may be in another home folder. Undefined if none has it.
   *
   * @throws KeelsonError KEELSON_MACHINE_FAILED if the machine still runs, but its files were deleted
   */
  locate?(recorded: RecordedMachine): Promise<MachineDriver | undefined>;
  /** What this computer lacks for the driver: privileges, tools, kernel features. Empty when it can work. */
  check(): Promise<readonly Problem[]>;
  /** Builds the base image and package archive in advance. Otherwise the first `create` does. */
  prepare(options?: MachineOptions): Promise<void>;
  /** Creates the machine, or starts it if it exists and is stopped. Returns when sshd responds. */
  create(spec: MachineSpec, options?: MachineOptions): Promise<Machine>;
  /** The machine as it is now; undefined if there is none of that name. Changes nothing. */
  inspect(name: string): Promise<{ machine: Machine; status: MachineStatus } | undefined>;
  /** Records the key that `create` and `inspect` return from now on. The machine must already accept it. */
  saveLoginKey(name: string, privateKey: string): Promise<void>;
  /** Clean reboot by the guest's own init. Returns when sshd answers again. */
  reboot(name: string, options?: MachineOptions): Promise<void>;
  /** Cuts the power: no shutdown, no sync. The machine stays off until `create` or `start`. */
  powerOff(name: string): Promise<void>;
  /** Starts a stopped machine. Returns when sshd answers. */
  start(name: string, options?: MachineOptions): Promise<void>;
  /** Removes the machine and, with the last machine of a fleet, everything of the fleet. No error if it is gone. */
  destroy(name: string, options?: MachineOptions): Promise<void>;
  /** All machines of a fleet that exist, running or not. */
  list(fleet: string): Promise<readonly string[]>;
}
