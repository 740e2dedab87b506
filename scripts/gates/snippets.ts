import { spawnSync } from "node:child_process";
import { join } from "node:path";

import ts from "typescript";

import { compilerOptions } from "../packaging/compiler-options.ts";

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
  // A page may name a value only to show that it exists.
  const options = { ...compilerOptions(root), noUnusedLocals: false, noUnusedParameters: false };
  const program = ts.createProgram([...byFile.keys()], options, overlayHost(options, byFile));
  const problems = program.getSourceFiles().flatMap((source) => {
    const snippet = byFile.get(source.fileName);
    // The type check covers the sources that the snippets import.
    if (snippet === undefined) return [];
    return [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)]
      .filter(({ code }) => !verbatimErrors.has(code))
      .map(({ start = 0, messageText }) => {
        const line = snippet.line + source.getLineAndCharacterOfPosition(start).line;
        return `${snippet.page}:${line}: ${ts.flattenDiagnosticMessageText(messageText, " ")}`;
      });
  });
  return [...new Set(problems)];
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

function overlayHost(options: ts.CompilerOptions, overlay: ReadonlyMap<string, Snippet>): ts.CompilerHost {
  const host = ts.createCompilerHost(options);
  const onDisk = { fileExists: host.fileExists.bind(host), readFile: host.readFile.bind(host) };
  host.fileExists = (path) => overlay.has(path) || onDisk.fileExists(path);
  host.readFile = (path) => overlay.get(path)?.text ?? onDisk.readFile(path);
  return host;
}
