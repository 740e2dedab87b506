// Values can hold passwords, and pipelines share their caches. So a file's name and content both need a secret of the stack.
import { createHmac } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { RenderCache } from "../../../../constructs/manifests/helm/engine.ts";
import { Seal } from "../../../../delivery/store/seal.ts";
import { messageOf } from "../../../../internal/errors.ts";

export interface RenderCacheOptions {
  readonly folder: string;
  readonly secret: string;
  /** Gets the first problem with the folder. No run needs the cache. */
  readonly onProblem: (message: string) => void;
  /** Beyond this, the files that were used least recently are deleted. @default 512 MiB */
  readonly maxBytes?: number;
}

/** A folder of encrypted renders, which several stacks and runs may use at once. */
export class RenderFolder implements RenderCache {
  readonly #options: RenderCacheOptions;
  readonly #seal: Seal;
  #isBroken = false;
  /** The bytes that may be written before the folder is measured again. */
  #room = 0;

  constructor(options: RenderCacheOptions) {
    this.#options = options;
    this.#seal = new Seal(this.#digest("key"));
  }

  read(key: string): string | undefined {
    const name = this.#digest(`name ${key}`);
    const path = join(this.#options.folder, name);
    const text = this.#attempt(() => this.#seal.open(readFileSync(path, "latin1"), name));
    try {
      if (text !== undefined) utimesSync(path, new Date(), new Date());
    } catch {
      // Only a file's owner may set its times. It is merely deleted sooner.
    }
    return text;
  }

  write(key: string, text: string): void {
    if (this.#isBroken) return;
    const name = this.#digest(`name ${key}`);
    const sealed = this.#seal.close(text, name);
    this.#attempt(() => {
      mkdirSync(this.#options.folder, { recursive: true });
      // In a shared folder, the name may be that of another user's file, or of a link.
      rmSync(join(this.#options.folder, name), { force: true });
      // A partial file fails its authentication, so it counts as missing.
      writeFileSync(join(this.#options.folder, name), sealed);
      this.#room -= sealed.length;
      if (this.#room < 0) this.#prune();
    });
  }

  #prune(): void {
    const { folder, maxBytes = 512 * 2 ** 20 } = this.#options;
    const files = readdirSync(folder).flatMap((name) => {
      const stats = statSync(join(folder, name), { throwIfNoEntry: false });
      return stats?.isFile() === true ? [{ name, size: stats.size, usedAt: stats.mtimeMs }] : [];
    });
    this.#room = maxBytes - files.reduce((sum, { size }) => sum + size, 0);
    if (this.#room >= 0) return;
    for (const { name, size } of files.sort((left, right) => left.usedAt - right.usedAt)) {
      // Some room spares the next writes from reading the folder again.
      if (this.#room >= maxBytes / 10) break;
      rmSync(join(folder, name), { force: true });
      this.#room += size;
    }
  }

  /** A file that is missing was never kept, or another run has just deleted it. */
  #attempt<Result>(work: () => Result): Result | undefined {
    try {
      return work();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT" || this.#isBroken) return undefined;
      this.#isBroken = true;
      this.#options.onProblem(
        `Cannot keep the renders of charts in "${this.#options.folder}", so the next run renders them again: ${messageOf(error)}. Make that folder writable, or set KEELSON_CACHE to another one`,
      );
      return undefined;
    }
  }

  #digest(text: string): string {
    return createHmac("sha256", this.#options.secret).update(`keelson renders: ${text}`).digest("hex");
  }
}
