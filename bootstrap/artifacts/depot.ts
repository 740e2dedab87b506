import { Limiter } from "../../remote/limiter.ts";
import type { Runner, Session } from "../../remote/runner.ts";
import type { Expected } from "../../toolchain/verify.ts";
import { paths } from "../host/paths.ts";
import { mebibytes } from "./delivery.ts";
import { listCopies, serveCopies } from "./peer-script.ts";

/** A local file to upload, and its name on the host. */
export interface Upload {
  readonly name: string;
  readonly title: string;
  readonly local: Expected;
}

const depots = new WeakMap<Runner, Depot>();

/** The uploaded copies on one host. All resources of a run share it, so that no file is sent there twice. */
export class Depot {
  readonly #runner: Runner;
  readonly #turns = new Limiter(1);
  readonly #listeners = new Set<(line: string) => void>();
  #server: { readonly session: Promise<Session>; users: number } | undefined;
  #stopped: Promise<unknown> = Promise.resolve();

  /** The one depot of that host. */
  static of(runner: Runner): Depot {
    const depot = depots.get(runner) ?? new Depot(runner);
    depots.set(runner, depot);
    return depot;
  }

  private constructor(runner: Runner) {
    this.#runner = runner;
  }

  /** Uploads those of the files that the host lacks. Whoever waits for their turn hears of the upload under way. */
  async fill(
    uploads: readonly Upload[],
    signal: AbortSignal,
    onProgress: (line: string) => void,
  ): Promise<void> {
    this.#listeners.add(onProgress);
    try {
      // An aborted wait fails in the command below, with an error that says what was cancelled.
      const leave = await this.#turns.enter(signal).catch(() => undefined);
      try {
        const { stdout } = await this.#runner.run(listCopies(uploads.map(({ name }) => name)), { signal });
        await this.#upload(
          uploads.filter(({ name }) => !stdout.includes(name)),
          signal,
        );
      } finally {
        leave?.();
      }
    } finally {
      this.#listeners.delete(onProgress);
    }
  }

  /** Runs work while the host serves its copies to others. */
  async serving<T>(address: string, work: () => Promise<T>): Promise<T> {
    // The port is free again only when the former server has stopped.
    this.#server ??= { session: this.#stopped.then(() => this.#runner.open(serveCopies(address))), users: 0 };
    const server = this.#server;
    server.users += 1;
    try {
      await server.session;
      return await work();
    } finally {
      server.users -= 1;
      if (server.users === 0) {
        this.#server = undefined;
        this.#stopped = server.session.then((session) => session.close()).catch(() => undefined);
        await this.#stopped;
      }
    }
  }

  async #upload(uploads: readonly Upload[], signal: AbortSignal): Promise<void> {
    const total = mebibytes(uploads.reduce((sum, { local }) => sum + local.size, 0));
    let done = 0;
    for (const { name, title, local } of uploads) {
      const before = done;
      const onProgress = (sent: number): void => {
        const line = `uploading ${title} to ${this.#runner.host}: ${mebibytes(before + sent)} of ${total}`;
        for (const listener of this.#listeners) listener(line);
      };
      const options = { sha256: local.sha256, mode: 0o644, signal, onProgress };
      await this.#runner.upload(local.path, `${paths.uploads}/${name}`, options);
      done += local.size;
    }
  }
}
