import { dirname, join, resolve } from "node:path";
import { type Plugin, rollup } from "rollup";
import { dts } from "rollup-plugin-dts";
import ts from "typescript";
import type { Files } from "./bundle.ts";
import { compilerOptions } from "./compiler-options.ts";

/** The packages that users install next to keelson. Only these may appear in its declarations. */
const installed = /^(node:|cdk8s$|constructs$|@pulumi\/(pulumi|policy)\b)/;

/** No public type comes from these, and they take longer to parse than all of keelson. */
const largeSdks = /\/node_modules\/(@pulumi\/(?!pulumi\/|policy\/)|@kubernetes\/|@aws-sdk\/|@smithy\/)/;

const zod = "zod/mini";

/**
 * Compiles the declarations of the entry points, and of the modules that these declarations import. `npm run types` does
 * the type checking.
 */
export function compileDeclarations(root: string, entryPoints: readonly string[]): Files {
  const sources = new Set(entryPoints.map((name) => `${name}.ts`));
  const options = {
    ...compilerOptions(root),
    noEmit: false,
    noCheck: true,
    declaration: true,
    emitDeclarationOnly: true,
    types: ["node"],
  };
  const host = ts.createCompilerHost(options);
  host.fileExists = (path) => !largeSdks.test(path) && ts.sys.fileExists(path);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  const program = ts.createProgram(
    [...sources].map((path) => join(root, path)),
    options,
    host,
  );
  const files = new Map<string, string>();
  for (const path of sources) {
    const source = program.getSourceFile(join(root, path));
    if (source === undefined) throw new Error(`Cannot compile the declarations of ${path}: no such module`);
    const { diagnostics } = program.emit(source, (_, text) => {
      files.set(path.replace(/\.ts$/, ".d.ts"), text);
      for (const name of importsOf(text)) if (name.startsWith(".")) sources.add(join(dirname(path), name));
    });
    if (diagnostics.length > 0)
      throw new Error(
        `Cannot compile the declarations of ${path}: ${ts.formatDiagnostics(diagnostics, host)}`,
      );
  }
  return files;
}

/**
 * Bundles declarations into one file per entry point, and drops what no entry point exposes. Without `skipLibCheck`, a
 * user's compiler checks every imported declaration file in full, and fails on the types of a bundled package.
 *
 * @param from the folder of the compiled declarations
 * @param external a folder whose declarations ship separately, and are imported instead of copied
 * @throws Error if an entry point exposes the types of a package that users do not install
 */
export async function bundleDeclarations(
  from: string,
  entryPoints: readonly string[],
  external?: string,
): Promise<Files> {
  const bundles = await rollup({
    input: Object.fromEntries(entryPoints.map((name) => [name, join(from, `${name}.d.ts`)])),
    plugins: [...(external === undefined ? [] : [keepExternal(external)]), opaqueSchemas(), dts()],
    external: (name) => /^[^./]/.test(name) && name !== zod,
    treeshake: { moduleSideEffects: false },
    onwarn: (warning, warn) => {
      // Entry points deliberately do not re-export every type that their signatures mention.
      if (warning.message.includes("private shared type exports")) return;
      if (warning.code !== "UNUSED_EXTERNAL_IMPORT" && warning.code !== "EMPTY_BUNDLE") warn(warning);
    },
  });
  const { output } = await bundles.generate({
    format: "es",
    entryFileNames: "[name].d.ts",
    chunkFileNames: "shared-[hash].d.ts",
    minifyInternalExports: false,
    hoistTransitiveImports: false,
  });
  await bundles.close();
  const files = new Map(output.map((file) => [file.fileName, "code" in file ? file.code : ""]));
  for (const [name, text] of files) requireInstalledImports(name, text);
  return files;
}

/** Protected members of exported classes mention validation schemas. Users never create one, so it needs none of Zod's types. */
function opaqueSchemas(): Plugin {
  const id = join(import.meta.dirname, "opaque-schema.d.ts");
  return {
    name: "opaque-schemas",
    resolveId: (name) => (name === zod ? id : null),
    load: (name) => (name === id ? "export interface ZodMiniType<T> { readonly output?: T }" : null),
  };
}

function keepExternal(folder: string): Plugin {
  return {
    name: "keep-external",
    resolveId(path, importer) {
      if (importer === undefined || !path.startsWith(".")) return null;
      const target = resolve(dirname(importer), path).replace(/\.ts$/, ".js");
      return target.startsWith(`${folder}/`) ? { id: target, external: "relative" } : null;
    },
  };
}

/** Throws if a declaration file imports a package that users do not install, such as a bundled one. */
export function requireInstalledImports(file: string, declaration: string): void {
  const name = importsOf(declaration).find((each) => !each.startsWith(".") && !installed.test(each));
  if (name !== undefined)
    throw new Error(`Cannot ship ${file}: it exposes types of "${name}", which users do not install`);
}

function importsOf(declaration: string): readonly string[] {
  // The examples in doc comments have imports too.
  const code = declaration.replaceAll(/\/\*\*.*?\*\//gs, "");
  const matches = code.matchAll(/(?:\bfrom |\bimport\(|^import )["']([^"']+)["']/gm);
  return [...matches].flatMap(([, name]) => name ?? []);
}
