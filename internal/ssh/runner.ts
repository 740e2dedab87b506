import type { Duplex } from "node:stream";

/** How to reach a host over SSH. Holds secrets: never log it, never put it in an error. */
export interface Connection {
  /** The hostname or IP address to connect to. */
  readonly address: string;
  /** The SSH port. @default 22 */
  readonly port?: number;
  /** The user to log in as. @default "root" */
  readonly user?: string;
  /** The private key in OpenSSH or PEM format. It is a secret. @default - the keys in your SSH agent */
  readonly privateKey?: string;
  /** The passphrase of an encrypted private key. It is a secret. */
  readonly passphrase?: string;
  /**
   * An OpenSSH user certificate for the private key, `ssh-ed25519-cert-v01@openssh.com AAAA…`, to authenticate with.
   *
   * @default - the plain key is used
   */
  readonly certificate?: string;
  /** The password for sudo. It is a secret. @default - passwordless sudo or doas */
  readonly sudoPassword?: string;
  /**
   * The host's public key in OpenSSH form, `ssh-ed25519 AAAA…`; several lines allow several keys.
   *
   * @default - the key is pinned on first use
   */
  readonly hostKey?: string;
  /**
   * How to treat a host whose key is unknown, as in OpenSSH: "accept-new" pins the key on first use, and "yes" refuses
   * to connect. A changed key is always rejected. A bastion inherits this setting unless it has its own.
   *
   * @default "accept-new"
   */
  readonly strictHostKeyChecking?: "yes" | "accept-new";
  /** The keys that earlier runs pinned for the host and its bastions, as returned by the pool's `pinsOf`. */
  readonly pins?: string;
  /** The name of the local machine at this address. @default - the host is not part of a `LocalCluster` */
  readonly machine?: string;
  /** The CIDR blocks from which its cloud firewall allows SSH. @default - keelson does not manage its firewall */
  readonly sshFrom?: string;
  /** The jump host to connect through, with its own user, port and key. */
  readonly bastion?: Connection;
  /**
   * Whether unset options come from this computer's OpenSSH configuration, as for `ssh <address>`: hostname, user,
   * port, keys, certificates, agent, ProxyJump, ProxyCommand and known hosts. They are looked up on each run and never
   * stored.
   *
   * @default false
   */
  readonly sshConfig?: boolean;
}

export interface RunOptions {
  /** Written to the command's standard input, which then ends. The only way for a secret to reach a command. */
  readonly stdin?: string | Uint8Array;
  readonly signal?: AbortSignal;
  /** Whether the command runs as root. @default true */
  readonly sudo?: boolean;
  /** The exit codes that count as success. @default [0] */
  readonly okCodes?: readonly number[];
  /** Called with each line of output as it arrives, masked. */
  readonly onLine?: (line: string) => void;
  /** Called once an SSH server has accepted the key: the host is running, however long it takes to start the command. */
  readonly onLogin?: () => void;
}

export interface RunResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface WriteOptions {
  /** @default 0o644 */
  readonly mode?: number;
  readonly signal?: AbortSignal;
}

/** A file to write as `Runner.write` does, or a command to run as root. */
export type Action =
  | { readonly path: string; readonly content: string | Uint8Array; readonly mode?: number }
  | { readonly command: string; readonly stdin?: string };

export interface UploadOptions extends WriteOptions {
  /** The local file's SHA-256, in hex. */
  readonly sha256: string;
  /**
   * Called with the bytes that the host has and the file's size: every second while they arrive, and every few
   * seconds while the upload waits for its turn, with 0 if it has not begun.
   */
  readonly onProgress?: (sent: number, total: number) => void;
}

/** A command that keeps running until it is closed, for example to hold a lock or follow a log. */
export interface Session {
  /** The command's first line of output. */
  readonly firstLine: string;
  /** Resolves with the exit code when the command ends. */
  readonly ended: Promise<number>;
  /** Writes to the command's input, for example a heartbeat. */
  write(text: string): void;
  /** Closes the command's input and waits until it exits. */
  close(): Promise<void>;
}

/** The only interface to a host. Every implementation passes `test/contracts/runner.ts`. */
export interface Runner {
  /** The host's name in messages. */
  readonly host: string;
  /**
   * Runs a shell command (`sh -c`).
   *
   * @throws CommandError if the exit code is not one of `okCodes`
   * @throws KeelsonError KEELSON_HOST_UNREACHABLE, _AUTH_FAILED, _KEY_CHANGED, _SUDO_FAILED, KEELSON_ABORTED
   */
  run(command: string, options?: RunOptions): Promise<RunResult>;
  /**
   * Carries out actions in order, with the round trips of one command, and stops at the first that fails. They share a
   * command line, which has room for a few dozen.
   *
   * @throws what `run` or `write` would throw for that action
   */
  runAll(actions: readonly Action[], options?: { signal?: AbortSignal }): Promise<void>;
  /** A file's content as root sees it; undefined if there is none. */
  read(path: string, options?: { signal?: AbortSignal }): Promise<Buffer | undefined>;
  /**
   * Writes a file atomically: temporary file in the same folder, checksum, mode, rename, flush. Creates missing
   * folders.
   */
  write(path: string, content: string | Uint8Array, options?: WriteOptions): Promise<void>;
  /**
   * Sends a local file, checks its SHA-256 on the host, renames it into place and flushes it to disk. An interrupted
   * upload leaves the folder `.NAME.part` beside the file, from which the next upload of the same content resumes.
   */
  upload(localPath: string, path: string, options: UploadOptions): Promise<void>;
  /** Starts a long-running command and resolves once it has printed its first line. */
  open(command: string, options?: { signal?: AbortSignal; stdin?: string }): Promise<Session>;
  /** Opens a TCP connection from the host (`direct-tcpip`). */
  dial(address: string, port: number): Promise<Duplex>;
  /** Closes the connection. A later call reconnects. */
  close(): Promise<void>;
}

/** Hands out one shared runner per host and closes them all at the end. */
export interface RunnerPool {
  get(host: string, connection: Connection): Runner;
  /** The pinned keys of a host and its bastions, for the `pins` of a later run. Empty if there are none. */
  pinsOf?(connection: Connection): Promise<string>;
  /** Forgets the pinned key of a reinstalled host, so that the next connection pins its new key. */
  forgetPins?(connection: Connection): Promise<void>;
  /** Writes the pins that were added or forgotten only in memory to this computer's file. */
  savePins?(): Promise<void>;
  close(): Promise<void>;
}
