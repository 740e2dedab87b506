// Shortens the start of a Pulumi program: `nodeargs: --import=keelson/preload` in Pulumi.yaml. A program does the same without it.
import { createRequire, enableCompileCache, Module } from "node:module";
import { join } from "node:path";

type Functions = Readonly<Record<string, (...args: readonly unknown[]) => unknown>>;

const load = createRequire(import.meta.url);

// NODE_COMPILE_CACHE wins, and where the package cannot be written to there is no cache.
enableCompileCache(join(import.meta.dirname, "../.keelson/compile-cache"));

// These bring the TypeScript compiler and most of npm, for dynamic providers and inline cloud functions alone.
defer("@pulumi/pulumi/runtime/closure/serializeClosure.js", ["serializeFunction", "serializeFunctionAsync"]);
defer("@pulumi/pulumi/runtime/closure/codePaths.js", ["computeCodePaths"]);

/** Loads a module when one of these functions is called, or anything else of it is asked for. */
function defer(name: string, functions: readonly string[]): void {
  const path = find(name);
  if (path === undefined || path in load.cache) return;
  const standIn = new Module(path);
  const real = (): Functions => {
    if (load.cache[path] === standIn) Reflect.deleteProperty(load.cache, path);
    return load(path) as Functions;
  };
  const known = Object.fromEntries(
    functions.map((key) => [key, (...args: readonly unknown[]) => real()[key]?.(...args)]),
  );
  const exports = new Proxy(
    { __esModule: true, ...known },
    { get: (target, key): unknown => Reflect.get(key in target ? target : real(), key) },
  );
  load.cache[path] = Object.assign(standIn, { exports, filename: path, loaded: true });
}

/** Undefined if this version of the SDK has no such module. */
function find(name: string): string | undefined {
  try {
    return load.resolve(name);
  } catch {
    return undefined;
  }
}
