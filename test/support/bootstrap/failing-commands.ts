import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Returns the script with one of its commands set to fail. */
export type Break = (script: string) => string;

/**
 * Runs a scenario once as it is, and then once for each call of a binary that it made, with only that call failing. The
 * scenario passes its scripts through `broken`, and asserts what must hold whatever fails.
 *
 * @param scenario - `isIntact` is true in the first run, in which it should assert that the script does its job.
 */
export async function withEachCommandFailing(
  scenario: (broken: Break, isIntact: boolean) => void | Promise<void>,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "keelson-failing-"));
  const log = join(folder, "calls");
  try {
    writeFileSync(log, "");
    await scenario((script) => withWrappers(script, log, ""), true);
    const names = readFileSync(log, "utf8").split("\n").filter(Boolean);
    assert.notEqual(names.length, 0, "the scenario ran no binary");
    for (const [index, name] of names.entries()) {
      const call = `${name} ${String(names.slice(0, index + 1).filter((each) => each === name).length)}`;
      writeFileSync(log, "");
      try {
        await scenario((script) => withWrappers(script, log, call), false);
      } catch (cause) {
        throw new Error(`With a failure of the call "${call}": ${String(cause)}`, { cause });
      }
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** The shell has these built in, although there are binaries of the same names. */
const builtIn = /^(echo|printf|test|true|false|kill|pwd|time|cd|read|umask|command|wait|type)$/;

/** Exit code 2 is an error for every tool, whereas 1 is grep's "not found". */
function withWrappers(script: string, log: string, failing: string): string {
  const words = new Set(script.match(/\b[a-z][a-z\d]+\b/g));
  const folders = (process.env["PATH"] ?? "").split(":");
  const isBinary = (word: string): boolean => folders.some((folder) => existsSync(join(folder, word)));
  const names = [...words].filter((word) => !builtIn.test(word) && isBinary(word));
  return `counted_call() (
  echo "$1" >>${log}
  number=0
  while read -r called; do [ "$called" != "$1" ] || number=$((number + 1)); done <${log}
  [ "$1 $number" != "${failing}" ] || { echo "$1: Input/output error" >&2; exit 2; }
  exec "$@"
)
${names.map((name) => `${name}() { counted_call ${name} "$@"; }`).join("\n")}
${script}`;
}
