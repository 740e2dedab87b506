import type { Problem } from "../errors.ts";

/** The drivers, in the order in which keelson tries them. */
export const driverKinds = ["docker", "podman", "nspawn"] as const;
export type DriverKind = (typeof driverKinds)[number];

/** The address on which ports are published. */
export const loopback = "127.0.0.1";

/** Identifies a local machine. */
export interface MachineSpec {
  /** Unique on this computer; also the host name. RFC 1123 label. */
  readonly name: string;
  /** Machines of one fleet share a bridge, a subnet and a package mirror. RFC 1123 label. */
  readonly fleet: string;
  /** Whether a new machine also gets the IPv6 address `ipv6Of(address)`. Only nspawn can do that. @default false */
  readonly ipv6?: boolean;
}

/** A running local machine, which is reachable only over SSH. */
export interface Machine extends MachineSpec {
  /** IPv4 address on the fleet's bridge. */
  readonly address: string;
  /** The SSH port: at `address`, or on loopback if the machine has `apiPort`. */
  readonly port: number;
  /** The port of its API server on loopback. @default - this computer has a route to `address` */
  readonly apiPort?: number;
  readonly user: string;
  /** The OpenSSH private key for logging in. A secret. */
  readonly privateKey: string;
  /** The machine's public host key in OpenSSH form, `ssh-ed25519 AAAA…`. */
  readonly hostKey: string;
  /** Base address of the fleet's HTTP mirror: `/apt` holds packages, `/bundles` the toolchain's bundles. */
  readonly mirror: string;
}

/** The address at which this computer reaches a machine's SSH port. */
export function sshAddressOf({ address, apiPort }: Pick<Partial<Machine>, "address" | "apiPort">): string {
  return apiPort ? loopback : (address ?? "");
}

/** A TCP port in a fleet's network that is forwarded from loopback. */
export interface PortSpec extends MachineSpec {
  readonly address: string;
  readonly port: number;
}

/** Publishes ports of a fleet to which this computer has no route. They are removed with its last machine. */
export interface PortPublisher {
  /** Returns the port on loopback, which stays the same for the same `port`. */
  publish(spec: PortSpec, options?: MachineOptions): Promise<number>;
  /** Whether it forwards connections now. */
  isPublished(name: string): Promise<boolean>;
  /** No error if it is gone. */
  unpublish(name: string, options?: MachineOptions): Promise<void>;
}

/** What a stack's state knows of a machine. */
export interface RecordedMachine
  extends Pick<Machine, "name">, Partial<Pick<Machine, "address" | "hostKey">> {
  /** The `folder` of the driver that has it. */
  readonly folder?: string;
}

/** The container engine that a driver's commands reach now. */
export interface EngineFacts {
  readonly id: string;
  /** How a user recognizes it, such as `Docker's context "colima"`. */
  readonly description: string;
  /** That of its machines, which can differ from that of this process. */
  readonly arch: "amd64" | "arm64";
}

export type MachineStatus = "running" | "stopped";

export interface MachineOptions {
  readonly signal?: AbortSignal;
  /** One line of progress. */
  readonly onProgress?: (line: string) => void;
}

/** Creates and manages local machines. Every driver passes `test/contracts/machine-driver.ts`. */
export interface MachineDriver {
  readonly kind: DriverKind;
  /** @default - this computer has a route to the machines */
  readonly ports?: PortPublisher;
  /** Where it keeps its machines. @default - they do not depend on the home folder */
  readonly folder?: string;
  /** @default - the machines run on this computer without an engine */
  engine?(): Promise<EngineFacts>;
  /**
   * The driver for the folder that has a machine, which may be in another home folder. Undefined if none has it.
   *
   * @throws KeelsonError KEELSON_MACHINE_FAILED if the machine still runs, but its files were deleted
   */
  locate?(recorded: RecordedMachine): Promise<MachineDriver | undefined>;
  /**
   * What this computer lacks for the driver: privileges, tools, kernel features, memory, a source for the machines' image.
   * Empty when it can work. An engine may pull the base image, and run a container for a moment.
   *
   * @param memory in GiB. @default - enough for one small cluster
   */
  check(memory?: number, options?: MachineOptions): Promise<readonly Problem[]>;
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
