import { createHash } from "node:crypto";
import { existsSync, lstatSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The things on hosts and clusters that the running program declares. A `Set` serves a single process. */
export interface DeclaredSubjects {
  add(subject: string): unknown;
  delete(subject: string): unknown;
  has(subject: string): boolean;
}

/**
 * Shares the subjects among the provider processes of one run. Pulumi deletes a resource through the provider that
 * stored it, which is another process than the program's if the provider was upgraded, replaced or made explicit. Each
 * process keeps empty files in a temporary folder, which counts only while that process runs.
 */
export class SharedSubjects implements DeclaredSubjects {
  readonly #prefix: string;
  readonly #own = new Set<string>();
  #folder: string | undefined;

  /** @param engine - The address of the engine, which all providers of a run have in common. */
  constructor(engine: string) {
    this.#prefix = `keelson-run-${digest(engine)}-`;
  }

  add(subject: string): void {
    this.#own.add(subject);
    this.#folder ??= mkdtempSync(join(tmpdir(), `${this.#prefix}${process.pid}-`));
    writeFileSync(join(this.#folder, digest(subject)), "");
  }

  delete(subject: string): void {
    if (this.#own.delete(subject) && this.#folder !== undefined) rmSync(join(this.#folder, digest(subject)));
  }

  has(subject: string): boolean {
    return (
      this.#own.has(subject) || this.#folders().some((folder) => existsSync(join(folder, digest(subject))))
    );
  }

  /** Removes this process's folder. */
  close(): void {
    if (this.#folder !== undefined) rmSync(this.#folder, { recursive: true, force: true });
  }

  #folders(): string[] {
    return readdirSync(tmpdir())
      .filter(
        (name) =>
          name.startsWith(this.#prefix) && isRunning(Number.parseInt(name.slice(this.#prefix.length), 10)),
      )
      .map((name) => join(tmpdir(), name))
      .filter((folder) => lstatSync(folder, { throwIfNoEntry: false })?.uid === (process.getuid?.() ?? 0));
  }
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    // The process has ended, or its ID now belongs to another user.
    return false;
  }
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}
