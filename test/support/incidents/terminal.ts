import { join } from "node:path";
import { quote } from "../../../internal/shell/quote.ts";
import { type CommandResult, runCommand, type RunOptions } from "../harness/command.ts";
import { compareWithPreview } from "../engine/compare-with-preview.ts";

export interface TimedResult extends CommandResult {
  readonly seconds: number;
}

const root = join(import.meta.dirname, "../../..");
const node = (script: string): string => `${quote(process.execPath)} ${quote(join(root, script))}`;

const prelude = `cd ${quote(join(root, "test/e2e/programs/incidents"))} || exit
pulumi() { ${node("scripts/pulumi.ts")} "$@"; }
npx() { [ "$1" = keelson ] && shift && ${node("cli/main.ts")} "$@"; }`;

/**
 * Runs a line as a user types it in the project's folder, with this checkout's `pulumi` and `npx keelson`.
 * An update is compared with its preview, and the output has both. `TEST_VERBOSE=1` shows its output while it runs.
 */
export async function typeCommand(
  line: string,
  settingsFile: string,
  timeoutSeconds: number,
): Promise<TimedResult> {
  const start = performance.now();
  show(`$ ${line}\n`);
  const [program = "", ...args] = line.split(" ");
  const run = (words: readonly string[], options: RunOptions): Promise<CommandResult> =>
    runCommand("sh", ["-c", `${prelude}\n${program} ${words.join(" ")}`], {
      ...options,
      onOutput: show,
      timeoutSeconds,
    });
  const options = { env: { TEST_SETTINGS: settingsFile } };
  const { preview, ...result } =
    program === "pulumi"
      ? await compareWithPreview(args, options, run)
      : { ...(await run(args, options)), preview: "" };
  const seconds = Math.round((performance.now() - start) / 1000);
  show(`[exit ${String(result.exitCode)} after ${String(seconds)} s]\n`);
  return { ...result, output: preview + result.output, seconds };
}

function show(text: string): void {
  if (process.env["TEST_VERBOSE"]) process.stderr.write(text);
}
