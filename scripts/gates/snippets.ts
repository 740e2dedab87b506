import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { createFileSystemLayer } from "typescript-native/fs";
import { API, flattenDiagnosticMessage } from "typescript-native/sync";

/** A complete TypeScript program on a page: a `ts` block with at least one import. */
export interface Snippet {
  readonly page: string;
  /** The page's line number at which the block starts. */
  readonly line: number;
  readonly text: string;
}

/** The complete programs of a page. Blocks without an import are fragments, and are not compiled. */
export function findSnippets(page: string, text: string): readonly Snippet[] {
  return [...text.matchAll(/^```(?:ts|typescript)\n([\s\S]*?)^```/gm)]
    .map((match) => ({
      page,
      line: text.slice(0, match.index).split("\n").length + 1,
      text: match[1] ?? "",
    }))
    .filter((snippet) => /^import\s/m.test(snippet.text));
}

/** The errors by which this repository's `verbatimModuleSyntax` forbids `import` and `export` in CommonJS. */
const verbatimErrors = new Set([1286, 1287, 1295]);

/**
 * Type-checks snippets as if each were a file beside `package.json`, so that `keelson/…` is this repository.
 *
 * @param commonJs the snippets that must also compile as CommonJS, as in a project from `pulumi new` or `cdk8s init`
 */
export function checkSnippets(
  root: string,
  snippets: readonly Snippet[],
  commonJs = snippets,
): readonly string[] {
  const byFile = new Map([
    ...snippets.map((snippet, index) => [join(root, `snippet-${index}.ts`), snippet] as const),
    ...commonJs.map((snippet, index) => [join(root, `snippet-${index}.cts`), snippet] as const),
  ]);
  const rootFiles = [...byFile.keys()];
  const api = new API({ cwd: root });
  try {
    const { options } = api.parseConfigFile(join(root, "tsconfig.json"));
    // A page may name a value only to show that it exists.
    const compilerOptions = { ...options, noUnusedLocals: false, noUnusedParameters: false };
    const [program] = api.createSnapshot({
      fileSystem: createFileSystemLayer([...byFile].map(([path, { text }]) => [path, text])),
      createPrograms: [{ rootFiles, compilerOptions }],
    }).operation.createdPrograms;
    const problems = [...byFile].flatMap(([path, { page, line }]) =>
      // The type check covers the sources that the snippets import.
      [...program.getSyntacticDiagnostics(path), ...program.getSemanticDiagnostics(path)]
        .filter(({ code }) => !verbatimErrors.has(code))
        .map(
          (each) =>
            `${page}:${line + (each.startPosition?.line ?? 0)}: ${flattenDiagnosticMessage(each, " ")}`,
        ),
    );
    return [...new Set(problems)];
  } finally {
    api.close();
  }
}

/** Runs the complete programs under Pulumi's mocks, all in one child process, and returns their errors. */
export function runSnippets(snippets: readonly Snippet[]): readonly string[] {
  const args = ["--conditions=keelson-source", join(import.meta.dirname, "programs/main.ts")];
  const { status, output, stderr, error } = spawnSync(process.execPath, args, {
    input: JSON.stringify(snippets),
    stdio: ["pipe", "ignore", "pipe", "pipe"],
    encoding: "utf8",
    timeout: 600_000,
  });
  if (status !== 0) return [`Cannot run the documented programs: ${error?.message ?? stderr}`];
  return JSON.parse(output[3] ?? "") as string[];
}
