import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type BuildOptions, type Plugin, transform } from "esbuild";
import { shellFile } from "../../internal/shell/shell-file.ts";
import { builtPath, type Bundle, bundledPackages, nodeCheck, peerPackages } from "./bundle.ts";
import { constructEntryPoints } from "./construct-entry-points.ts";

/** The ES module build of `yaml`. Unlike its build for Node, it can be tree-shaken and does not call `require`. */
const yamlModules = join(createRequire(import.meta.url).resolve("yaml/package.json"), "../browser/index.js");

/** The file with the code of all entry points. */
const sharedFile = "constructs.js";

type Format = "esm" | "cjs";

/**
 * Bundles the constructs into one file, because opening a hundred files would take most of an import's time. The entry
 * points only re-export from it: with a bundle each, they would not share the state of the modules that they have in common.
 *
 * @param from the folder of their sources
 */
export async function bundleCode(from: string, format: Format): Promise<Bundle> {
  const entries = await readExports(from);
  const everything = entries.map(({ name, exports }) => {
    const names = exports.map(({ own, shared }) => `${own} as ${shared}`);
    return `export { ${names.join(", ")} } from "./${name}.ts";`;
  });
  const errors = join(from, "../internal/errors.ts");
  const bundles = await Promise.all([
    bundle(sharedFile, format, {
      stdin: { contents: everything.join("\n"), resolveDir: from },
      plugins: [keepErrors(from, errors), inlineShellFiles()],
    }),
    ...(format === "cjs" ? [bundle("../internal/errors.js", format, { entryPoints: [errors] })] : []),
  ]);
  const entryFiles = await Promise.all(entries.map((entry) => entryFile(entry, format)));
  return {
    files: new Map([...bundles.flatMap(({ files }) => [...files]), ...entryFiles]),
    packages: bundles.flatMap(({ packages }) => packages),
  };
}

interface Entry {
  readonly name: string;
  /** The name of each value in the entry point, and in the shared file, where it must be unique. */
  readonly exports: readonly { readonly own: string; readonly shared: string }[];
}

const common = {
  write: false,
  metafile: true,
  bundle: true,
  platform: "node",
  target: "node22",
  logLevel: "warning",
} as const satisfies BuildOptions;

function readExports(from: string): Promise<readonly Entry[]> {
  return Promise.all(
    constructEntryPoints.map(async (name, index) => {
      const entryPoints = [join(from, `${name}.ts`)];
      const { metafile } = await build({ ...common, entryPoints, format: "esm", packages: "external" });
      const names = Object.values(metafile.outputs).flatMap((output) => output.exports);
      return { name, exports: names.map((own) => ({ own, shared: `${own}$${String(index)}` })) };
    }),
  );
}

async function entryFile({ name, exports }: Entry, format: Format): Promise<readonly [string, string]> {
  const names = exports.map(({ own, shared }) => `${shared} as ${own}`);
  const source = `export { ${names.join(", ")} } from "./${relative(dirname(name), sharedFile)}";`;
  const { code } = await transform(exports.length === 0 ? "export {};" : source, {
    format,
    platform: "node",
  });
  return [`${name}.js`, code];
}

async function bundle(file: string, format: Format, options: BuildOptions): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    ...options,
    ...common,
    format,
    external: [...peerPackages],
    alias: { yaml: yamlModules },
    inject: [nodeCheck],
  });
  return { files: new Map([[file, outputFiles[0]?.text ?? ""]]), packages: bundledPackages(metafile) };
}

/** Keeps the error classes external, because the library has them too, and they must exist only once in a process. */
function keepErrors(from: string, errors: string): Plugin {
  return {
    name: "keep-errors",
    setup(builder) {
      builder.onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) =>
        resolve(resolveDir, path) === errors
          ? { path: builtPath(relative(from, errors)), external: true }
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
