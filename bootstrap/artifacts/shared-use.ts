/** Stops what was started. */
export type Stop = () => Promise<unknown>;

/** Things that are started for their first user and stopped after their last one, by name. */
export class SharedUse {
  readonly #running = new Map<string, { readonly started: Promise<Stop>; users: number }>();
  readonly #stopping = new Map<string, Promise<unknown>>();

  /** Runs work while the thing runs. It starts again only after it has stopped; a failure to stop it is ignored. */
  async use<T>(name: string, start: () => Promise<Stop>, work: () => Promise<T>): Promise<T> {
    const stopped = this.#stopping.get(name) ?? Promise.resolve();
    const thing = this.#running.get(name) ?? { started: stopped.then(start), users: 0 };
    this.#running.set(name, thing);
    thing.users += 1;
    try {
      await thing.started;
      return await work();
    } finally {
      thing.users -= 1;
      if (thing.users === 0) {
        this.#running.delete(name);
        const stopping = thing.started.then((stop) => stop()).catch(() => undefined);
        this.#stopping.set(name, stopping);
        await stopping;
      }
    }
  }
}
