import { readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { build, type BuildOptions, type Plugin } from "esbuild";
import {
  awsChain,
  commonJsNames,
  dropUnusedModels,
  loadAwsChainFrom,
  requireHttp,
  withoutWhitespace,
} from "../../stacks/provider/build.ts";
import { builtPath, type Bundle, bundledPackages, nodeCheck, peerPackages } from "./bundle.ts";
import { libraryEntryPoints, providerEntryPoint } from "./entry-points.ts";

/** Optional native add-ons that speed up ssh2 slightly. It works without them. */
const nativeAddons = ["cpu-features", "*.node"];

/** Stands for the relative path to dist/, which is only known once esbuild has assigned a module to an output file. */
const distPlaceholder = "./__KEELSON_DIST__";

/** The placeholder in a bundle. To keep its line limit, esbuild breaks a string anywhere with a backslash and a newline. */
const wrappedPlaceholder = new RegExp(distPlaceholder.replaceAll(/./g, String.raw`[$&](?:\\\n)?`), "g");

/**
 * Bundles the library with all its dependencies except the peers, so that users of the constructs alone do not install what
 * clusters need.
 *
 * @param root the folder of the sources, whose layout dist/ keeps
 */
export async function bundleLibrary(root: string): Promise<Bundle> {
  return await bundle(root, libraryEntryPoints, {
    splitting: true,
    chunkNames: "shared/[name]-[hash]",
    external: [...peerPackages, ...nativeAddons],
    plugins: [keepConstructs(root), keepModuleUrl(root), dropUnusedModels(), requireHttp()],
  });
}

/**
 * Bundles the provider into one file, because Pulumi starts it as a separate process. AWS's credential chain becomes a
 * second file, which the provider and the library load on demand.
 */
export async function bundleProvider(root: string): Promise<Bundle> {
  return await bundle(root, [providerEntryPoint, awsChain], {
    external: nativeAddons,
    ...withoutWhitespace,
    plugins: [keepModuleUrl(root), dropUnusedModels(), requireHttp()],
  });
}

async function bundle(
  root: string,
  entries: readonly string[],
  options: Pick<
    BuildOptions,
    "splitting" | "chunkNames" | "external" | "plugins" | keyof typeof withoutWhitespace
  >,
): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    ...options,
    plugins: [loadAwsChainFrom(`${distPlaceholder}/${awsChain}.js`), ...(options.plugins ?? [])],
    entryPoints: Object.fromEntries(entries.map((name) => [name, join(root, `${name}.ts`)])),
    outdir: root,
    write: false,
    metafile: true,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node22",
    // @kubernetes/client-node has its own undici, for fetch functions that keelson never calls. One copy is enough.
    alias: { undici: "undici" },
    banner: { js: commonJsNames },
    inject: [nodeCheck],
    logLevel: "warning",
  });
  const files = outputFiles.map(({ path, text }) => {
    const toDist = relative(dirname(path), root) || ".";
    return [relative(root, path), text.replaceAll(wrappedPlaceholder, toDist)] as const;
  });
  return { files: new Map(files), packages: bundledPackages(metafile) };
}

/** Keeps the constructs external, so that the library and the user's program share one copy. */
function keepConstructs(root: string): Plugin {
  const folder = join(root, "constructs");
  return {
    name: "keep-constructs",
    setup(builder) {
      builder.onResolve({ filter: /^\.\.?\// }, ({ path, resolveDir }) => {
        const target = resolve(resolveDir, path);
        return target.startsWith(`${folder}/`) && !resolveDir.startsWith(folder)
          ? { path: `${distPlaceholder}/${builtPath(relative(root, target))}`, external: true }
          : undefined;
      });
    },
  };
}

/** Modules that locate shell files or other files of the package by their own URL keep that URL after bundling. */
function keepModuleUrl(root: string): Plugin {
  const locatesFiles =
    /\/(toolchain\/(go-module|on-demand)|pulumi-internals\/package-paths|container\/node-image)\.ts$/;
  return {
    name: "keep-module-url",
    setup(builder) {
      builder.onLoad({ filter: /\.ts$/ }, ({ path }) => {
        const text = readFileSync(path, "utf8");
        // The preload is a bundle of its own, so its folder stays the same.
        if (/import\.meta\.(dirname|filename)/.test(text) && !path.endsWith("/stacks/preload.ts"))
          throw new Error(
            `Cannot bundle "${path}": locate its files with import.meta.url, and add it to locatesFiles`,
          );
        if (!locatesFiles.test(path) && !text.includes("shellFile(import.meta.url")) return undefined;
        const place = JSON.stringify(`${distPlaceholder}/${builtPath(relative(root, path))}`);
        const contents = text.replaceAll("import.meta.url", `new URL(${place}, import.meta.url).href`);
        return { contents, loader: "ts", resolveDir: dirname(path) };
      });
    },
  };
}
