import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Intervention } from "../harness/command.ts";
import { withEventPipe } from "./event-pipe.ts";
import { readHostSteps } from "./host-steps.ts";
import { skipPreviewFlag } from "./skip-preview.ts";
import { unpreviewedChanges } from "./unpreviewed-changes.ts";

/** The options of a command that the comparison adds to. */
interface Options {
  readonly env?: Readonly<Record<string, string>>;
  readonly when?: Intervention;
}

/** What a harness returns for a command. */
type Finished = { readonly output: string; readonly stdout?: string } & (
  | { readonly exitCode: number }
  | { readonly code: number | null }
);

/** The result of a command that may start with a preview. */
export interface Previewed {
  /** What that preview printed, which `output` and `stdout` then lack. Empty if there was none, or if it ended the command. */
  readonly preview: string;
}

const previewedCommands = new Set(["up", "destroy", "refresh"]);
const previewHeading = /Previewing (update|destroy|refresh) \([^\s()]+\)/;
const updateHeading = /(Updating|Destroying|Refreshing) \([^\s()]+\)/;

/**
 * Runs a Pulumi command. Every harness starts Pulumi through this function.
 *
 * A plain `pulumi up --yes`, `destroy` or `refresh` runs a preview first. If such a command succeeds, this asserts that it
 * has changed nothing that the preview did not show. An intervention sees only the output after the preview.
 *
 * @param args - Pulumi's arguments, with the command first
 * @param start - Starts Pulumi with these arguments and options
 */
export async function compareWithPreview<Result extends Finished>(
  args: readonly string[],
  options: Options,
  start: (args: readonly string[], options: Options) => Promise<Result>,
): Promise<Result & Previewed> {
  if (
    !previewedCommands.has(args[0] ?? "") ||
    args.includes(skipPreviewFlag) ||
    args.includes("--preview-only")
  )
    return { ...(await start(args, options)), preview: "" };
  const folder = await mkdtemp(join(tmpdir(), "keelson-preview-"));
  try {
    const pipe = join(folder, "events");
    // The engine accepts `--event-log` only with PULUMI_DEBUG_COMMANDS.
    const env = {
      KEELSON_TEST_INTENTS: join(folder, "intents"),
      PULUMI_DEBUG_COMMANDS: "true",
      ...options.env,
    };
    const when = options.when && { when: afterPreview(options.when) };
    const { result, events } = await withEventPipe(pipe, () =>
      start([...args, "--event-log", pipe], { env, ...when }),
    );
    // The engine takes only the last of two event logs.
    if (args.includes("--event-log")) await writeFile(args[args.indexOf("--event-log") + 1] ?? "", events);
    if (hasSucceeded(result)) {
      assert.ok(events !== "", `The engine logged no events:\n${result.output}`);
      const changes = unpreviewedChanges(events, await readHostSteps(env.KEELSON_TEST_INTENTS));
      const lines = ["The update made changes that its preview did not show:", ...changes, "", result.output];
      assert.ok(changes.length === 0, lines.join("\n"));
    }
    const stdout = result.stdout === undefined ? {} : { stdout: splitOutput(result.stdout).output };
    return { ...result, ...stdout, ...splitOutput(result.output) };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

function hasSucceeded(result: Finished): boolean {
  return ("exitCode" in result ? result.exitCode : result.code) === 0;
}

function afterPreview({ isDue, act }: Intervention): Intervention {
  const isDueInUpdate = (all: string): boolean => {
    const { preview, output } = splitOutput(all);
    return preview !== "" && isDue(output);
  };
  return { isDue: isDueInUpdate, act };
}

function splitOutput(all: string): Previewed & { readonly output: string } {
  const [from, to] = [all.search(previewHeading), all.search(updateHeading)];
  if (from < 0 || to < from) return { preview: "", output: all };
  return { preview: all.slice(from, to), output: all.slice(0, from) + all.slice(to) };
}
