import { createHash } from "node:crypto";
import { mkdir, readFile, rename, utimes, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Metafile, type Plugin } from "esbuild";

const root = join(import.meta.dirname, "../..");
const folder = join(root, ".keelson/provider");

/** Defines the globals that bundled CommonJS modules expect and ES modules lack. */
export const commonJsNames = [
  'import { createRequire as keelsonRequire } from "node:module";',
  "const require = keelsonRequire(import.meta.url);",
  "const __filename = import.meta.filename;",
  "const __dirname = import.meta.dirname;",
].join("\n");

/**
 * Pulumi starts the provider twice per run, and Node parses the whole bundle each time. Names are kept for stack
 * traces.
 */
export const withoutWhitespace = { minifyWhitespace: true, lineLimit: 200 };

/** The module that holds AWS's SDK, without its extension. */
export const awsChain = "delivery/store/aws-chain";

/** The paths of a bundle's sources, and a digest of their contents. */
interface SourceRecord {
  readonly digest: string;
  readonly sources: readonly string[];
}

await (isMain() ? buildIfChanged(...process.argv.slice(2)) : undefined);

/**
 * Builds the provider into one file, unless the sources of the last build have not changed.
 * Several processes may do so at once: each writes its own file and renames it into place.
 * Tests pass the name and entry point of a variant.
 */
export async function buildIfChanged(name = "provider", entry = "stacks/provider/main.ts"): Promise<void> {
  const bundle = join(folder, `${name}.mjs`);
  // The launcher compares modification times, and a source may change during the build.
  const began = new Date();
  const last = await readRecord(bundle);
  if (last === undefined || (await digestOf(last.sources)) !== last.digest) await buildBundle(entry, bundle);
  await utimes(bundle, began, began);
}

async function buildBundle(entry: string, bundle: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  const temporary = `${bundle}.${String(process.pid)}`;
  const { metafile } = await build({
    entryPoints: [join(root, entry)],
    outfile: temporary,
    absWorkingDir: root,
    bundle: true,
    metafile: true,
    platform: "node",
    format: "esm",
    target: "node22",
    ...withoutWhitespace,
    conditions: ["keelson-source"],
    // @kubernetes/client-node has its own undici, for fetch functions that keelson never calls. One copy is enough.
    alias: { undici: "undici" },
    // Optional native add-ons that only make ssh2 slightly faster.
    external: ["cpu-features", "*.node"],
    banner: { js: commonJsNames },
    plugins: [keepModuleUrls(), dropUnusedModels(), requireHttp(), loadAwsChainFrom(`../../${awsChain}.ts`)],
    logLevel: "warning",
  });
  await rename(temporary, bundle);
  const sources = ownSources(metafile);
  await writeFile(`${bundle}.json`, JSON.stringify({ digest: await digestOf(sources), sources }));
}

/**
 * Rewrites `import.meta`, by which modules locate nearby files, so that it points to the source instead of the bundle.
 */
function keepModuleUrls(): Plugin {
  return {
    name: "keep-module-urls",
    setup(builder) {
      builder.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
        if (path.includes("node_modules")) return undefined;
        const source = await readFile(path, "utf8");
        const own = (target: string): string => JSON.stringify(relative(folder, target));
        const replacements: Readonly<Record<string, string>> = {
          url: `new URL(${own(path)}, import.meta.url).href`,
          filename: `(import.meta.dirname + "/" + ${own(path)})`,
          dirname: `(import.meta.dirname + "/" + ${own(dirname(path))})`,
        };
        const contents = source.replace(
          /import\.meta\.(url|filename|dirname)\b/g,
          (whole, name: string) => replacements[name] ?? whole,
        );
        return { contents, loader: "ts" };
      });
    },
  };
}

/**
 * The Kubernetes client has 16 MB of models and does not declare them free of side effects, which prevents tree
 * shaking.
 */
export function dropUnusedModels(): Plugin {
  const isOfClient = /\/node_modules\/@kubernetes\/client-node\//;
  return {
    name: "drop-unused-models",
    setup(builder) {
      builder.onResolve({ filter: /^\./ }, ({ path, importer, resolveDir }) =>
        isOfClient.test(importer) ? { path: join(resolveDir, path), sideEffects: false } : undefined,
      );
    },
  };
}

/**
 * Importing node:http evaluates all its exports, and its WebSocket loads undici, which takes a fifth of the start-up
 * time.
 */
export function requireHttp(): Plugin {
  const namespace = "required";
  return {
    name: "require-http",
    setup(builder) {
      builder.onResolve({ filter: /^(node:)?http$/ }, () => ({ path: "http", namespace }));
      builder.onLoad({ filter: /^http$/, namespace }, () => ({
        contents: 'module.exports = process.getBuiltinModule("node:http");',
      }));
    },
  };
}

/** Leaves AWS's SDK out of a bundle, so that Node parses its 700 kB only for a release store that needs it. */
export function loadAwsChainFrom(path: string): Plugin {
  return {
    name: "load-aws-chain",
    setup(builder) {
      builder.onResolve({ filter: /^\.\/aws-chain\.[jt]s$/ }, ({ kind }) =>
        kind === "dynamic-import" ? { path, external: true } : undefined,
      );
    },
  };
}

function ownSources(metafile: Metafile): string[] {
  const inputs = Object.keys(metafile.inputs).filter((path) => !path.startsWith("node_modules/"));
  return [...inputs, "package-lock.json", relative(root, import.meta.filename)].sort();
}

async function digestOf(sources: readonly string[]): Promise<string> {
  const hash = createHash("sha256");
  for (const path of sources) {
    const content = await readFile(join(root, path)).catch(() => "missing");
    hash.update(`${path}\0`).update(content).update("\0");
  }
  return hash.digest("hex");
}

async function readRecord(bundle: string): Promise<SourceRecord | undefined> {
  try {
    await readFile(bundle);
    return JSON.parse(await readFile(`${bundle}.json`, "utf8")) as SourceRecord;
  } catch {
    return undefined;
  }
}

function isMain(): boolean {
  return import.meta.url === pathToFileURL(process.argv[1] ?? "").href;
}
