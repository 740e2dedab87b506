// Runs the snippets that arrive as JSON on stdin. Problems go to descriptor 3, because programs print too.
import { writeSync } from "node:fs";
import { json } from "node:stream/consumers";
import { messageOf } from "../../../internal/errors.ts";
import type { Snippet } from "../snippets.ts";
import { isRunnable, runSnippet } from "./run-snippet.ts";

const problems: string[] = [];
for (const snippet of ((await json(process.stdin)) as Snippet[]).filter(isRunnable)) {
  await runSnippet(snippet).catch((error: unknown) => {
    problems.push(`${snippet.page}:${snippet.line}: ${messageOf(error)}`);
  });
}
writeSync(3, JSON.stringify(problems));
