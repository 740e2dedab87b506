// Every list of entry points is derived from `exports` and `bin` of package.json.
// An entry point is a source path relative to the repository, without its extension.
import { globSync } from "node:fs";
import { join } from "node:path";
import manifest from "../../package.json" with { type: "json" };

const root = join(import.meta.dirname, "../..");

/** What users import. */
export const exportedEntryPoints: readonly string[] = find(
  Object.values(manifest.exports).flatMap((target) =>
    typeof target === "string" ? [] : target["keelson-source"],
  ),
);

/** The provider, which Pulumi starts as a process of its own. */
export const providerEntryPoint = "stacks/provider/main";

/** The exports that are not constructs. The constructs are packaged separately, for `require` too. */
export const exportedLibraryEntryPoints = exportedEntryPoints.filter(
  (name) => !name.startsWith("constructs/"),
);

/** Everything that is bundled as the library. */
export const libraryEntryPoints: readonly string[] = [
  ...exportedLibraryEntryPoints,
  ...Object.values(manifest.bin).map((path) => path.replace(/^dist\/|\.js$/g, "")),
  // The launcher in internal/toolchain/on-demand.ts runs this script.
  "internal/toolchain/prepare-tool",
  // `keelson bundle create` has Node import this before the user's program.
  "cli/bundle/collect-needs",
  // `readStackStateSync` runs this in a child process.
  "stacks/pulumi-internals/state-reader",
];

function find(patterns: readonly string[]): readonly string[] {
  return globSync(
    patterns.map((pattern) => pattern.replace(/^\.\//, "")),
    { cwd: root },
  )
    .map((path) => path.replace(/\.ts$/, ""))
    .toSorted();
}
