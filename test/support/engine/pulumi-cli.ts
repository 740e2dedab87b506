import { join, resolve } from "node:path";
import { type CommandResult, type Intervention, runCommand, type RunOptions } from "../harness/command.ts";
import { compareWithPreview, type Previewed } from "./compare-with-preview.ts";

export type { CommandResult } from "../harness/command.ts";

const root = join(import.meta.dirname, "../../..");

export type PulumiResult = CommandResult & Previewed;

export interface CommandOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** Sends one interrupt when the output first contains this text. */
  readonly interruptAt?: string;
  /** Another action that the output triggers. */
  readonly when?: Intervention;
}

/** Runs one of this repository's scripts, without a terminal. */
export function runScript(
  script: string,
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  return runCommand(process.execPath, [join(root, "scripts", script), ...args], runOptionsOf(options));
}

/**
 * Pulumi on one stack of a project below `test/e2e/programs`, or at an absolute path. An update is compared with its
 * preview. `checkout` is the folder of an earlier commit, whose script then starts Pulumi.
 */
export function pulumiStack(
  project: string,
  stack: string,
  checkout = root,
): (args: readonly string[], options?: CommandOptions) => Promise<PulumiResult> {
  const folder = resolve(root, "test/e2e/programs", project);
  const script = join(checkout, "scripts/pulumi.ts");
  return (args, options = {}) =>
    compareWithPreview(
      [...args, "--stack", stack, "--non-interactive"],
      runOptionsOf(options),
      (words, more) => runCommand(process.execPath, [script, "-C", folder, ...words], more),
    );
}

function runOptionsOf({ env = {}, interruptAt, when }: CommandOptions): RunOptions {
  return {
    env,
    ...(when !== undefined && { when }),
    ...(interruptAt !== undefined && {
      when: { isDue: (output) => output.includes(interruptAt), act: (child) => void child.kill("SIGINT") },
    }),
  };
}
