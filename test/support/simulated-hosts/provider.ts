import { mkdtempSync, rmSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import {
  commonJsNames,
  dropUnusedModels,
  requireHttp,
  withoutWhitespace,
} from "../../../stacks/provider/build.ts";

const here = import.meta.dirname;
const root = join(here, "../../..");

/** The modules of keelson that files of this folder replace. */
const substitutes: Readonly<Record<string, string>> = {
  "stacks/provider/real-backend.ts": "backend.ts",
  "remote/pool.ts": "pool.ts",
};

const built = new Map<string, Promise<string>>();

/** Bundles a checkout's provider for `SimulatedNode` hosts, once per process, and returns the plugin's folder. */
export function simulatedProvider(checkout: string = root): Promise<string> {
  const folder = built.get(checkout) ?? bundle(checkout);
  built.set(checkout, folder);
  return folder;
}

async function bundle(checkout: string): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "keelson-simulated-provider-"));
  process.once("exit", () => {
    rmSync(folder, { recursive: true, force: true });
  });
  await build({
    entryPoints: [join(checkout, "stacks/provider/main.ts")],
    outfile: join(folder, "provider.mjs"),
    absWorkingDir: checkout,
    bundle: true,
    platform: "node",
    format: "esm",
    ...withoutWhitespace,
    conditions: ["keelson-source"],
    alias: { undici: "undici" },
    external: ["cpu-features", "*.node"],
    banner: { js: commonJsNames },
    plugins: [simulate(checkout), dropUnusedModels(), requireHttp()],
  });
  const launcher = `#!/bin/sh\nNODE_COMPILE_CACHE="${folder}/cache" exec "${process.execPath}" "${folder}/provider.mjs" "$@"\n`;
  await writeFile(join(folder, "pulumi-resource-keelson"), launcher, { mode: 0o755 });
  return folder;
}

function simulate(checkout: string): Plugin {
  return {
    name: "simulate",
    setup(builder) {
      builder.onResolve({ filter: /^\..*\.ts$/ }, ({ path, resolveDir }) => {
        const target = join(resolveDir, path);
        if (dirname(target) === here) return undefined;
        // The substitutes import the checkout's own modules.
        if (resolveDir === here) return { path: join(checkout, relative(root, target)) };
        const substitute = substitutes[relative(checkout, target)];
        return substitute === undefined ? undefined : { path: join(here, substitute) };
      });
      // Modules locate nearby files with `import.meta`.
      builder.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        const meta = JSON.stringify({
          url: pathToFileURL(path).href,
          filename: path,
          dirname: dirname(path),
        });
        const source = await readFile(path, "utf8");
        return {
          contents: source.replaceAll(/import\.meta(?=\.(url|filename|dirname)\b)/g, `(${meta})`),
          loader: "ts",
        };
      });
    },
  };
}
