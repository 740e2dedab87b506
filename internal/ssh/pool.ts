import { createHash } from "node:crypto";
import { DialLimiter } from "./dial-limiter.ts";
import { KnownHosts } from "./known-hosts.ts";
import { Masker } from "./mask.ts";
import type { Connection, Runner, RunnerPool } from "./runner.ts";
import { ShellRunner } from "./shell-runner.ts";
import { SshTransport } from "./ssh-transport.ts";
import type { SshSettings } from "./ssh-transport.ts";
import type { StartOptions, TerminalProcess } from "./transport.ts";
import { Uplink } from "./uplink.ts";

export interface SshPoolOptions {
  /**
   * The file (mode 0600) in which host keys are pinned on first use. @default - pinned in memory, for the life of the
   * pool
   */
  readonly knownHosts?: string;
  /** Whether that file changes only on `savePins`, so that a preview leaves it alone. @default false */
  readonly defersPins?: boolean;
  /** Hides secrets in log lines and errors; the pool registers those of its connections. @default - a new one */
  readonly masker?: Masker;
  /** How long to retry an unreachable host, in milliseconds. @default - 15000, or 5000 if it has never answered */
  readonly dialDeadlineMs?: number;
  /** The maximum number of concurrent connection attempts. @default 16 */
  readonly dials?: number;
  /** Called on the first connection to each host, with the fingerprint of the pinned key. */
  readonly onFirstContact?: (line: string) => void;
  /** Path of the SSH agent's socket; empty for none. @default - the environment's SSH_AUTH_SOCK */
  readonly agent?: string;
  /** Called before each attempt to connect. Throws if the host must not be dialled, which ends the attempts. @default - any may be */
  readonly beforeDial?: (connection: Connection) => Promise<void>;
}

/** SSH runners that share one connection per host. Hosts behind the same bastion share its connection. */
export class SshPool implements RunnerPool {
  /** Register secrets here before sending them, to keep them out of log lines and errors. */
  readonly masker: Masker;
  readonly #settings: SshSettings;
  readonly #transports = new Map<string, SshTransport>();
  readonly #runners = new Map<string, Runner>();
  readonly #uplink = new Uplink();

  constructor(options: SshPoolOptions = {}) {
    this.masker = options.masker ?? new Masker();
    this.#settings = {
      knownHosts: new KnownHosts(options.knownHosts, options.defersPins),
      dials: new DialLimiter(options.dials ?? 16),
      dialDeadlineMs: options.dialDeadlineMs ?? 15_000,
      // Within this time, TCP sends its SYN at least three times.
      firstAnswerMs: options.dialDeadlineMs ?? 5000,
      agent: nonEmpty(options.agent ?? process.env["SSH_AUTH_SOCK"]),
      bastion: (connection) => this.#transport(connection),
      beforeDial: options.beforeDial,
      onFirstContact: options.onFirstContact ?? ((): void => undefined),
    };
  }

  get(host: string, connection: Connection): Runner {
    this.#settings.knownHosts.keep(connection.pins ?? "");
    const key = `${host}\n${identityOf(connection)}`;
    const existing = this.#runners.get(key);
    if (existing !== undefined) return existing;
    const runner = new ShellRunner({
      host,
      transport: this.#transport(connection),
      masker: this.masker,
      uplink: this.#uplink,
      isRoot: connection.user === undefined ? connection.sshConfig !== true : connection.user === "root",
      sudoPassword: connection.sudoPassword,
    });
    this.#runners.set(key, runner);
    return runner;
  }

  /** Starts an interactive command, in a terminal if one is given. Its output is not masked. */
  start(connection: Connection, line: string, options: StartOptions): Promise<TerminalProcess> {
    this.#settings.knownHosts.keep(connection.pins ?? "");
    return this.#transport(connection).start(line, options);
  }

  async pinsOf(connection: Connection): Promise<string> {
    this.#settings.knownHosts.keep(connection.pins ?? "");
    return (await this.#transport(connection).pins()).join("\n");
  }

  forgetPins(connection: Connection): Promise<void> {
    return this.#transport(connection).forgetPins();
  }

  savePins(): Promise<void> {
    return this.#settings.knownHosts.save();
  }

  async close(): Promise<void> {
    const transports = [...this.#transports.values()];
    this.#transports.clear();
    this.#runners.clear();
    await Promise.all(transports.map((transport) => transport.close()));
  }

  #transport(connection: Connection): SshTransport {
    const key = identityOf(connection);
    const existing = this.#transports.get(key);
    if (existing !== undefined) return existing;
    this.#hideSecrets(connection);
    const transport = new SshTransport(connection, this.#settings);
    this.#transports.set(key, transport);
    return transport;
  }

  #hideSecrets({ privateKey, passphrase, sudoPassword, bastion }: Connection): void {
    for (const secret of [privateKey, passphrase, sudoPassword]) this.masker.add(secret);
    if (bastion !== undefined) this.#hideSecrets(bastion);
  }
}

function nonEmpty(text: string | undefined): string | undefined {
  return text === "" ? undefined : text;
}

/** A key that is equal for equivalent connections. Secrets are included only as a hash. */
function identityOf(connection: Connection): string {
  const {
    address,
    port,
    user,
    privateKey,
    passphrase,
    certificate,
    sudoPassword,
    hostKey,
    bastion,
    sshConfig = false,
    strictHostKeyChecking,
  } = connection;
  const secrets = createHash("sha256")
    .update(JSON.stringify([privateKey, passphrase, sudoPassword]))
    .digest("hex");
  const via = bastion === undefined ? undefined : identityOf(bastion);
  const login = sshConfig ? [port, user] : [port ?? 22, user ?? "root"];
  return JSON.stringify([
    address,
    ...login,
    secrets,
    certificate,
    hostKey,
    via,
    sshConfig,
    strictHostKeyChecking,
    // What was learned about a host under other firewall rules no longer holds.
    connection.sshFrom,
  ]);
}
