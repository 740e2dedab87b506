import { resolve } from "node:path";
import { readProject, readStack } from "../bundle/run-program.ts";
import { print, printToStderr } from "../stdio.ts";
import { exportStack } from "./export-stack.ts";
import type { ExportArguments } from "./options.ts";

/** `keelson export`. */
export async function runExport(args: ExportArguments, signal: AbortSignal): Promise<void> {
  const project = await readProject(resolve(args.directory));
  const { read, ...stack } = await readStack(args, signal);
  const state = await read(["stack", "export", "--show-secrets"]);
  const configListing = await read(["config", "--show-secrets=false", "--color=never"]);
  const { changes, warnings } = await exportStack(args, project, { ...stack, state, configListing, signal });
  for (const warning of warnings) printToStderr(`warning: ${warning}`);
  for (const { action, path } of changes) print(`${action} ${path}`);
  const count = `${changes.length} ${changes.length === 1 ? "file" : "files"}`;
  if (changes.length === 0) print(`The export in ${args.output} is up to date.`);
  else print(`${args.preview ? "Would change" : "Changed"} ${count} in ${args.output}.`);
}
