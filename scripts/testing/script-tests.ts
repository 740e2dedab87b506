import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { isEndToEnd } from "./tiers.ts";

/**
 * The unit test files that may run a host script: those that start a process, in the test folder of a module that
 * loads a shell file. Tests have the same folder layout as the sources.
 */
export function scriptTestFiles(): readonly string[] {
  const modules = globSync("{bootstrap,cli,internal,stacks}/**/*.ts").filter((file) =>
    readFileSync(file, "utf8").includes("shellFile(import.meta.url"),
  );
  // The modules of bootstrap call each other's scripts. Elsewhere, a feature is one folder.
  const folders = new Set(
    modules.map((file) => (file.startsWith("bootstrap/") ? "bootstrap" : testedIn(file))),
  );
  const files = globSync([...folders].map((folder) => `test/${folder}/**/*.test.ts`));
  return files.filter((file) => !isEndToEnd(file) && startsProcesses(file, new Set())).sort();
}

/** The innermost folder around a source that has a test folder. */
function testedIn(path: string): string {
  const folder = dirname(path);
  return existsSync(join("test", folder)) ? folder : testedIn(folder);
}

/** Follows the imports among the files of `test/`, since nearly every source reaches a module that starts processes. */
function startsProcesses(file: string, seen: Set<string>): boolean {
  if (seen.has(file)) return false;
  seen.add(file);
  const imports = [...readFileSync(file, "utf8").matchAll(/^import (?!type )[^;]*?"([^"]+)";$/gm)];
  return imports.some(([, name = ""]) => {
    const path = join(dirname(file), name);
    if (name === "node:child_process" || path === "internal/toolchain/execute.ts") return true;
    return name.startsWith(".") && path.startsWith("test/") && startsProcesses(path, seen);
  });
}
