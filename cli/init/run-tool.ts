import { spawn } from "node:child_process";
import { once } from "node:events";
import { KeelsonError, throwIfAborted } from "../../internal/errors.ts";

type CommandLine = readonly [tool: string, ...args: string[]];

/** Runs a tool such as npm, whose output goes to stderr as progress. */
export async function runTool(command: CommandLine, cwd: string, signal: AbortSignal): Promise<void> {
  await run(command, cwd, signal, process.stderr);
}

/** Runs a tool and returns its output. Its errors go to stderr. */
export function readTool(command: CommandLine, cwd: string, signal: AbortSignal): Promise<string> {
  return run(command, cwd, signal, "pipe");
}

async function run(
  command: CommandLine,
  cwd: string,
  signal: AbortSignal,
  stdout: "pipe" | NodeJS.WriteStream,
): Promise<string> {
  const [tool, ...args] = command;
  const action = `run "${command.join(" ")}"`;
  // In CI, Yarn would refuse to write a project's first lock file.
  const env = { ...process.env, YARN_ENABLE_IMMUTABLE_INSTALLS: "false" };
  const child = spawn(tool, args, { cwd, env, signal, stdio: ["inherit", stdout, "inherit"] });
  let output = "";
  child.stdout?.setEncoding("utf8").on("data", (chunk: string) => (output += chunk));
  await once(child, "close").catch((error: unknown) => {
    throwIfAborted(signal, action);
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
    throw new KeelsonError("KEELSON_TOOL_MISSING", `Cannot ${action}: ${tool} is not on the PATH`);
  });
  if (child.exitCode === 0) return output.trim();
  throw new KeelsonError(
    "KEELSON_COMMAND_FAILED",
    `Cannot ${action} in "${cwd}": it exited with ${String(child.exitCode ?? child.signalCode)}\n${output}`.trim(),
    { fix: "Fix the cause that its output names, then run the same `keelson init` command again to resume" },
  );
}
