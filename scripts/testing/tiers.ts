import { globSync, readFileSync } from "node:fs";
import { matchesGlob, relative } from "node:path";

const mark = "[needs ";

/**
 * Mocha's option that selects the unit tests with a mark such as `[needs curl]` in their title, or in a suite's. They belong
 * to `npm run test:e2e`.
 */
export const markedTests = `--fgrep=${mark}`;

/** These groups import no cloud SDK. They are slow, and start first. */
const withoutCloudSdks = ["test/internal", "test/bootstrap"];

/** The groups that take longest, which the number of their files does not tell. */
const slowest = [...withoutCloudSdks, "test/stacks", "test/promises", "test/cli"];

/** Whether a test file needs the real engine or clusters. */
export function isEndToEnd(file: string): boolean {
  return /(^|\/)test\/(e2e|long)\//.test(file);
}

/** The unit test files that can have marked tests, so that the hundreds of others need not be loaded. */
export function markedTestFiles(): readonly string[] {
  const marked = globSync("test/**/*.ts").filter(
    (file) => !isEndToEnd(file) && readFileSync(file, "utf8").includes(mark),
  );
  // Any file may run a shared suite.
  return marked.every((file) => file.endsWith(".test.ts")) ? marked.sort() : ["test/**/*.test.ts"];
}

/** Whether these files, folders or patterns, as mocha takes them, can have marked tests. */
export function hasMarkedTests(paths: readonly string[]): boolean {
  const marked = globSync([...markedTestFiles()]);
  return paths
    .map((path) => relative(".", path))
    .some((path) => marked.some((file) => matchesGlob(file, path) || file.startsWith(`${path}/`)));
}

/** The unit test files by folder, such as `test/cli`. Each group runs in a process of its own. */
export function unitTestGroups(): ReadonlyMap<string, readonly string[]> {
  const files = globSync("test/**/*.test.ts").filter((file) => !isEndToEnd(file));
  const groups = Map.groupBy(files.sort(), (file) => file.split("/", 2).join("/"));
  // The slowest groups start first, so that the run does not end with one busy processor.
  const rank = (name: string): number => (slowest.includes(name) ? slowest.indexOf(name) : slowest.length);
  return new Map([...groups].sort(([a, ofA], [b, ofB]) => rank(a) - rank(b) || ofB.length - ofA.length));
}

/** Whether a group of unit tests must wait until the cloud SDKs are installed. */
export function mayNeedCloudSdks(group: string): boolean {
  return !withoutCloudSdks.includes(group);
}
