/**
 * Writes what this checkout renders for the documented programs and examples of a version, as compressed JSON:
 * `record-rendered.ts VERSION FILE`. It needs the condition `keelson-source`.
 */
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, constants } from "node:zlib";
import { messageOf } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isRunnable, runSnippet, type SnippetResult } from "../../scripts/gates/programs/run-snippet.ts";
import { findSnippets } from "../../scripts/gates/snippets.ts";
import { objectsInState } from "../../stacks/state/set-inputs.ts";

const [version = "", file = ""] = process.argv.slice(2);
const folder = join(import.meta.dirname, version);
const read = (page: string): string => readFileSync(join(folder, page), "utf8");
const programs = [
  ...findSnippets("programs.md", read("programs.md")),
  // The example of the library logs in to hosts.
  ...globSync("examples/*.ts", { cwd: folder, exclude: ["examples/library.ts"] })
    .toSorted()
    .map((page) => ({ page, line: 1, text: read(page) })),
];

const rendered: Record<string, object> = {};
for (const program of programs.filter(isRunnable)) {
  rendered[`${program.page}:${program.line}`] = await runSnippet(program).then(
    (result) => ({ objects: Object.fromEntries(objectsOf(result)) }),
    (error: unknown) => ({ error: messageOf(error).replaceAll(process.cwd(), ".") }),
  );
}
const params = { [constants.BROTLI_PARAM_QUALITY]: 5, [constants.BROTLI_PARAM_LGWIN]: 24 };
writeFileSync(file, brotliCompressSync(JSON.stringify(rendered), { params }));

function objectsOf({ stack, apps }: SnippetResult): (readonly [string, KubeObject])[] {
  const named = (owner: string, objects: readonly KubeObject[]) =>
    objects.map(
      (each) =>
        [`${owner} ${each.kind} ${each.metadata.namespace ?? ""}/${each.metadata.name}`, each] as const,
    );
  return [
    ...apps.flatMap(({ charts }) => charts).flatMap((chart) => named(chart.node.path, chart.toJson())),
    ...stack.resources.flatMap(({ type, name, inputs }) => {
      const objects = objectsInState(inputs);
      if (objects !== undefined) return named(name, objects);
      return type.startsWith("kubernetes:") ? [[name, inputs as KubeObject] as const] : [];
    }),
  ];
}
