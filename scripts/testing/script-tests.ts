import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

import { isEndToEnd } from "./tiers.ts";

/**
 * The unit test files that may run a host script: those that start a process, in the test folder of a module that
 * loads a shell file, and those that use a host of `test/support/bootstrap/` that does. Tests have the same folder layout
 * as the sources.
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
  const others = globSync("test/**/*.test.ts").filter((file) =>
    importsOf(file).some(
      (path) => path.startsWith("test/support/bootstrap/") && startsProcesses(path, new Set()),
    ),
  );
  const own = files.filter((file) => startsProcesses(file, new Set()));
  return [...new Set([...own, ...others])].filter((file) => !isEndToEnd(file)).sort();
}

/** The innermost folder around a source that has a test folder. */
function testedIn(path: string): string {
  const folder = dirname(path);
  return existsSync(join("test", folder)) ? folder : testedIn(folder);
}

/** Follows the imports among the files of `test/`, since nearly every source reaches a module that starts processes. */
function startsProcesses(file: string, seen: Set<string>): boolean {
  // A test may hold the text of a program, whose imports lead nowhere.
  if (seen.has(file) || !existsSync(file)) return false;
  seen.add(file);
  return importsOf(file).some(
    (path) =>
      ["node:child_process", "internal/toolchain/execute.ts"].includes(path) ||
      (path.startsWith("test/") && startsProcesses(path, seen)),
  );
}

/** The names of packages, and the paths of files from the repository's root. */
function importsOf(file: string): readonly string[] {
  const imports = [...readFileSync(file, "utf8").matchAll(/^import (?!type )[^;]*?"([^"]+)";$/gm)];
  return imports.map(([, name = ""]) => (name.startsWith(".") ? join(dirname(file), name) : name));
}
