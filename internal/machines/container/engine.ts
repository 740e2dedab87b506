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
  /** A file that gets its stdout. */
  readonly outputFile?: string;
  /** @default - start the engine, if it does not respond */
  readonly fix?: string;
}

/** What to do about an engine that does not respond. */
export const startAdvice: Readonly<Record<Engine, string>> = {
  docker:
    "Start Docker, and check that `docker info` works for your user, who on Linux must be in the group docker",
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
  { signal, input, outputFile, printsSecret = false, fix }: EngineOptions = {},
): Promise<string> {
  const env = {
    ...process.env,
    // An attestation has a timestamp, which would give each build of the same sources another ID.
    BUILDX_NO_DEFAULT_ATTESTATIONS: "1",
    // Machines and the images that they run have the engine's own architecture.
    DOCKER_DEFAULT_PLATFORM: undefined,
  };
  const { code, stdout, tail } = await execute(engine, args, {
    env,
    signal,
    outputFile,
    ...(input !== undefined && { input }),
  });
  if (code === 0) return stdout;
  const isShown = tail !== "" && (!printsSecret || stdout === "");
  const cause = isShown ? `${engine} reports: ${tail}` : `${engine} exited with code ${String(code)}`;
  throw new KeelsonError("KEELSON_MACHINE_FAILED", `Cannot ${purpose}: ${cause}`, {
    fix: fix ?? (await adviceFor(engine, signal)),
  });
}

async function adviceFor(engine: Engine, signal: AbortSignal | undefined): Promise<string> {
  const { code } = await execute(engine, ["version"], { signal });
  return code === 0 ? `Fix what ${engine} reports, then run the same command again` : startAdvice[engine];
}
