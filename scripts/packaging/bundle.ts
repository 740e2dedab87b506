import { join, resolve } from "node:path";
import type { Metafile } from "esbuild";
import manifest from "../../package.json" with { type: "json" };

/** The Node version check that is injected into every shipped file. */
export const nodeCheck = join(import.meta.dirname, "check-node.ts");

/** The peer dependencies, which users install and which are never bundled. */
export const peerPackages: readonly string[] = Object.keys(manifest.peerDependencies);

/** File contents by relative path. */
export type Files = ReadonlyMap<string, string>;

/** Bundled files, and the npm packages whose code they contain. */
export interface Bundle {
  readonly files: Files;
  /** The absolute paths of the packages' folders. */
  readonly packages: readonly string[];
}

/** The path that a source file has in the package. */
export function builtPath(source: string): string {
  return source.replace(/\.ts$/, ".js");
}

/** The folders of the npm packages that have code in esbuild's output after tree shaking. */
export function bundledPackages({ outputs }: Metafile): readonly string[] {
  const inputs = Object.values(outputs).flatMap((output) => Object.entries(output.inputs));
  const folders = inputs.flatMap(([path, { bytesInOutput }]) => {
    const folder = /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(path)?.[0];
    return folder === undefined || bytesInOutput === 0 ? [] : [resolve(folder)];
  });
  return [...new Set(folders)].sort();
}
