import { KeelsonError } from "../../errors.ts";
import { execute } from "../../toolchain/execute.ts";

/** The commands of the container engines. keelson uses only subcommands and flags that both have. */
export const engines = ["docker", "podman"] as const;
export type Engine = (typeof engines)[number];

export interface EngineOptions {
  readonly signal?: AbortSignal | undefined;
  /** The command's stdin, which is how a secret reaches it. */
  readonly input?: string;
  /** Whether its stdout is a secret. @default false */
  readonly printsSecret?: boolean;
  /** @default - check that the engine is running */
  readonly fix?: string;
}

/** What to do about an engine that does not respond. */
export const startAdvice: Readonly<Record<Engine, string>> = {
  docker: "Start Docker, and check that `docker info` works for your user",
  podman:
    "Start Podman with `podman machine start` or its socket, and check that `podman info` works for your user",
};

/**
 * Runs a command of the engine and returns its stdout.
 *
 * @param purpose completes `Cannot …` in the error
 * @throws KeelsonError KEELSON_MACHINE_FAILED with its last output lines; KEELSON_TOOL_MISSING if it is not installed
 */
export async function runEngine(
  engine: Engine,
  purpose: string,
  args: readonly string[],
  { signal, input, printsSecret = false, fix = startAdvice[engine] }: EngineOptions = {},
): Promise<string> {
  // An attestation has a timestamp, which would give each build of the same sources another ID.
  const env = { ...process.env, BUILDX_NO_DEFAULT_ATTESTATIONS: "1" };
  const { code, stdout, tail } = await execute(engine, args, {
    env,
    signal,
    ...(input !== undefined && { input }),
  });
  if (code === 0) return stdout;
  const isShown = tail !== "" && (!printsSecret || stdout === "");
  const cause = isShown ? `${engine} reports: ${tail}` : `${engine} exited with code ${String(code)}`;
  throw new KeelsonError("KEELSON_MACHINE_FAILED", `Cannot ${purpose}: ${cause}`, { fix });
}
