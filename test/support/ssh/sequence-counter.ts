import { setImmediate as turn } from "node:timers/promises";
import type { Runner } from "../../../internal/ssh/runner.ts";

/** Each call of these is one SSH command. */
const commandMethods = new Set<unknown>(["run", "runAll", "read", "write", "upload", "open"]);

/** Finds the longest chain of commands on a host in which each began after the one before had ended. */
export class SequenceCounter {
  /** The runner whose commands are counted. */
  readonly runner: Runner;
  length = 0;

  constructor(runner: Runner) {
    this.runner = new Proxy(runner, {
      get: (target, name: keyof Runner) => {
        if (name === "host") return target.host;
        const method = target[name].bind(target) as (...args: unknown[]) => Promise<unknown>;
        return commandMethods.has(name) ? (...args: unknown[]) => this.#count(() => method(...args)) : method;
      },
    });
  }

  async #count(command: () => Promise<unknown>): Promise<unknown> {
    const position = this.length + 1;
    const result = await command();
    // A fake host answers at once, before the commands that overlap on a real one have begun.
    await turn();
    this.length = Math.max(this.length, position);
    return result;
  }
}
