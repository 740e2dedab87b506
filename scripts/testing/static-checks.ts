import type { Children } from "./children.ts";
import { secondsSince } from "./run.ts";
import type { Totals } from "./totals.ts";

/** The static checks, each with its arguments for Node. The slowest come first. */
export const staticChecks: Readonly<Record<string, readonly string[]>> = {
  docs: ["scripts/check-docs.ts"],
  unused: ["node_modules/knip/bin/knip.js"],
  lint: ["scripts/on-sources.ts", "oxlint", "--max-warnings=0"],
  // TypeScript 7 needs a third of the time. The build and the docs still use the API of TypeScript 6.
  types: ["node_modules/typescript-native/bin/tsc", "-p", "."],
  format: ["scripts/on-sources.ts", "oxfmt", "--check"],
  shell: ["scripts/check-shell.ts"],
  imports: ["scripts/check-imports.ts"],
};

/** Runs one static check, and records a failure under its name. Returns whether it passed. */
export async function runCheck(name: string, children: Children, totals: Totals): Promise<boolean> {
  const start = Date.now();
  const { exitCode, output } = await children.node(staticChecks[name] ?? [], { quiet: true });
  if (exitCode === 0) process.stdout.write(`  ok ${name} (${secondsSince(start)})\n`);
  else totals.fail(`check "${name}": exit code ${exitCode}`, output);
  return exitCode === 0;
}
