import { spawnSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A script's output, and the name of each binary that it started. */
export interface Counted {
  readonly stdout: string;
  readonly programs: readonly string[];
}

/** Runs shell scripts locally and counts the binaries that they start through the PATH. Call `close` afterwards. */
export class CountedShell {
  readonly #folder = mkdtempSync(join(tmpdir(), "keelson-counted-"));
  readonly #bin = join(this.#folder, "bin");
  readonly #log = join(this.#folder, "log");

  /** Each binary is a link to a wrapper that logs its name and executes the real one. */
  constructor(path = process.env["PATH"] ?? "") {
    const note = join(this.#folder, "note");
    mkdirSync(this.#bin);
    writeFileSync(
      note,
      `#!/bin/sh\nname=\${0##*/}; echo "$name" >>${this.#log}; PATH='${path}' exec "$name" "$@"\n`,
      { mode: 0o755 },
    );
    for (const name of new Set(path.split(":").flatMap(namesIn))) symlinkSync(note, join(this.#bin, name));
  }

  run(args: readonly string[], input: string): Counted {
    writeFileSync(this.#log, "");
    const { stdout } = spawnSync("/bin/sh", args, { input, encoding: "utf8", env: { PATH: this.#bin } });
    return { stdout, programs: readFileSync(this.#log, "utf8").split("\n").filter(Boolean) };
  }

  close(): void {
    rmSync(this.#folder, { recursive: true });
  }
}

function namesIn(place: string): readonly string[] {
  try {
    return readdirSync(place);
  } catch {
    return [];
  }
}
