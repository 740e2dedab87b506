import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { shellFile } from "../../internal/shell/shell-file.ts";
import { builtPath, type Bundle, bundledPackages, nodeCheck, peerPackages } from "./bundle.ts";
import { constructEntryPoints } from "./construct-entry-points.ts";

/** The ES module build of `yaml`. Unlike its build for Node, it can be tree-shaken and does not call `require`. */
const yamlModules = join(createRequire(import.meta.url).resolve("yaml/package.json"), "../browser/index.js");

/**
 * Bundles the constructs into one file per entry point, because opening a hundred files would take most of an import's time.
 *
 * @param from the folder of their sources
 */
export async function bundleCode(from: string, format: "esm" | "cjs"): Promise<Bundle> {
  const shared = format === "cjs" ? ["../internal/errors"] : [];
  const bundles = await Promise.all(
    [...constructEntryPoints, ...shared].map((name) => bundle(from, `${name}.ts`, format)),
  );
  return {
    files: new Map(bundles.flatMap(({ files }) => [...files])),
    packages: bundles.flatMap(({ packages }) => packages),
  };
}

async function bundle(from: string, entry: string, format: "esm" | "cjs"): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    entryPoints: [join(from, entry)],
    write: false,
    metafile: true,
    bundle: true,
    format,
    platform: "node",
    target: "node22",
    external: [...peerPackages],
    alias: { yaml: yamlModules },
    inject: [nodeCheck],
    plugins: [keepShared(from, join(from, entry)), inlineShellFiles()],
    logLevel: "warning",
  });
  return {
    files: new Map([[builtPath(entry), outputFiles[0]?.text ?? ""]]),
    packages: bundledPackages(metafile),
  };
}

/** Keeps modules external that must exist only once in a process: the error classes, and the constructs' index. */
function keepShared(from: string, entry: string): Plugin {
  const shared = [join(from, "../internal/errors.ts"), join(from, "index.ts")];
  return {
    name: "keep-shared",
    setup(builder) {
      builder.onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) =>
        shared.includes(resolve(resolveDir, path))
          ? { path: builtPath(relative(dirname(entry), resolve(resolveDir, path))), external: true }
          : undefined,
      );
    },
  };
}

/** Replaces `shellFile(…).script()` by the script. CommonJS has no `import.meta`, and users may bundle the constructs. */
function inlineShellFiles(): Plugin {
  return {
    name: "inline-shell-files",
    setup(builder) {
      builder.onLoad({ filter: /\/scripts\.ts$/ }, ({ path }) => {
        const source = pathToFileURL(path).href;
        const contents = readFileSync(path, "utf8")
          .replace(/^import \{ shellFile \}.*\n/m, "")
          .replaceAll(/shellFile\(import\.meta\.url, "(.+?)"\)\.script\(\)/g, (_, name: string) =>
            JSON.stringify(shellFile(source, name).script()),
          );
        return { contents, loader: "ts" };
      });
    },
  };
}
