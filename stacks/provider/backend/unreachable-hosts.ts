import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { KeelsonError } from "../../../internal/errors.ts";
import type { Connection, Runner, RunnerPool } from "../../../internal/ssh/runner.ts";
import { waitAtMost } from "../core/in-flight.ts";

/** Long enough for a lost packet to be retransmitted. */
const probeTimeoutMs = 1500;

/**
 * Wraps a pool so that an unreachable host costs the full SSH timeout only once. After that, each request first probes
 * its SSH port: it fails fast while the host is down, and proceeds once the host is back.
 */
export function failFastPool(pool: RunnerPool): RunnerPool {
  const known = new Map<Runner, Runner>();
  const wrapped: RunnerPool = {
    get: (host, connection) => {
      const runner = pool.get(host, connection);
      const made = known.get(runner) ?? new FailFastRunner(runner, () => probePort(wrapped, connection));
      known.set(runner, made);
      return made;
    },
    pinsOf: async (connection) => (await pool.pinsOf?.(connection)) ?? "",
    forgetPins: async (connection) => pool.forgetPins?.(connection),
    savePins: async () => pool.savePins?.(),
    close: () => pool.close(),
  };
  return wrapped;
}

class FailFastRunner implements Runner {
  readonly host: string;
  readonly #runner: Runner;
  readonly #isReachable: () => Promise<boolean>;
  #lastError: KeelsonError | undefined;

  constructor(runner: Runner, isReachable: () => Promise<boolean>) {
    this.host = runner.host;
    this.#runner = runner;
    this.#isReachable = isReachable;
  }

  run(...args: Parameters<Runner["run"]>): ReturnType<Runner["run"]> {
    return this.#send(() => this.#runner.run(...args));
  }

  read(...args: Parameters<Runner["read"]>): ReturnType<Runner["read"]> {
    return this.#send(() => this.#runner.read(...args));
  }

  write(...args: Parameters<Runner["write"]>): ReturnType<Runner["write"]> {
    return this.#send(() => this.#runner.write(...args));
  }

  upload(...args: Parameters<Runner["upload"]>): ReturnType<Runner["upload"]> {
    return this.#send(() => this.#runner.upload(...args));
  }

  open(...args: Parameters<Runner["open"]>): ReturnType<Runner["open"]> {
    return this.#send(() => this.#runner.open(...args));
  }

  dial(...args: Parameters<Runner["dial"]>): ReturnType<Runner["dial"]> {
    return this.#send(() => this.#runner.dial(...args));
  }

  close(): Promise<void> {
    return this.#runner.close();
  }

  async #send<Result>(request: () => Promise<Result>): Promise<Result> {
    if (this.#lastError !== undefined && !(await this.#isReachable())) throw this.#lastError;
    this.#lastError = undefined;
    try {
      return await request();
    } catch (error) {
      const isUnreachable = KeelsonError.is(error) && error.code === "KEELSON_HOST_UNREACHABLE";
      // The error may be about a tunnel's destination instead of this host.
      if (isUnreachable && !(await this.#isReachable())) this.#lastError = error;
      throw error;
    }
  }
}

/**
 * Whether the host's SSH port accepts connections. This is assumed with `sshConfig`, which may redirect the connection,
 * and for a local machine, which the pool rejects without connecting if it is deleted or powered off.
 */
async function probePort(
  pool: RunnerPool,
  { address, port = 22, bastion, sshConfig, machine }: Connection,
): Promise<boolean> {
  if (sshConfig === true || machine !== undefined) return true;
  const found = bastion ? pool.get(bastion.address, bastion).dial(address, port) : dial(address, port);
  let isReachable = false;
  const met = found.then(
    (stream) => {
      isReachable = true;
      stream.destroy();
    },
    () => undefined,
  );
  await waitAtMost(probeTimeoutMs, met);
  return isReachable;
}

function dial(host: string, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port });
    socket.setTimeout(probeTimeoutMs, () => socket.destroy(new Error("connection timed out")));
    socket.once("connect", () => {
      resolve(socket);
    });
    socket.once("error", reject);
  });
}
