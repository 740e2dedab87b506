import { hostname } from "node:os";
import { KeelsonError } from "../../errors.ts";
import type { EngineFacts } from "../driver.ts";
import { type Engine, runEngine, startAdvice } from "./engine.ts";

/** What an engine says about itself. */
export interface EngineInfo extends EngineFacts {
  /** The host name of the computer or VM on which it runs. */
  readonly host: string;
  /** In bytes. */
  readonly memory: number;
  readonly isRootless: boolean;
  readonly isWindows: boolean;
}

interface DockerInfo {
  readonly ID: string;
  readonly Name?: string;
  readonly Architecture: string;
  readonly MemTotal: number;
  readonly OSType: string;
  readonly SecurityOptions?: readonly string[] | null;
  readonly ServerErrors?: readonly string[];
  readonly ClientInfo?: { readonly Context?: string };
}

interface PodmanInfo {
  readonly host: {
    readonly arch: string;
    readonly hostname: string;
    readonly memTotal: number;
    readonly security?: { readonly rootless?: boolean };
  };
  readonly store: { readonly graphRoot: string };
}

const answerSeconds = 30;

/** @throws KeelsonError KEELSON_MACHINE_FAILED if the engine does not respond; KEELSON_TOOL_MISSING if it is not installed */
export async function readEngineInfo(engine: Engine): Promise<EngineInfo> {
  const fix = startAdvice[engine];
  const unreachable = (cause: string): KeelsonError =>
    new KeelsonError("KEELSON_MACHINE_FAILED", `Cannot reach ${engine}: ${cause}`, { fix });
  const options = { signal: AbortSignal.timeout(answerSeconds * 1000), fix };
  const args = ["info", "--format", "{{json .}}"];
  const text = await runEngine(engine, `reach ${engine}`, args, options).catch((error: unknown) => {
    throw options.signal.aborted ? unreachable(`it did not respond in ${String(answerSeconds)} s`) : error;
  });
  const info = JSON.parse(text) as DockerInfo | PodmanInfo;
  // The format follows the program and not its name, because `docker` may be an alias of Podman.
  if ("host" in info) return fromPodman(info);
  if (info.ServerErrors?.[0] !== undefined) throw unreachable(info.ServerErrors[0]);
  return fromDocker(info);
}

function fromDocker(info: DockerInfo): EngineInfo {
  return {
    id: info.ID,
    description: `Docker's context "${info.ClientInfo?.Context ?? "default"}"`,
    arch: architectureOf(info.Architecture),
    host: info.Name ?? hostname(),
    memory: info.MemTotal,
    isRootless: info.SecurityOptions?.some((option) => /^name=(rootless|userns)$/.test(option)) ?? false,
    isWindows: info.OSType === "windows",
  };
}

function fromPodman({ host, store }: PodmanInfo): EngineInfo {
  // Podman has no ID.
  const id = `${host.hostname}:${store.graphRoot}`;
  return {
    id,
    description: `Podman's storage "${id}"`,
    arch: architectureOf(host.arch),
    host: host.hostname,
    memory: host.memTotal,
    isRootless: host.security?.rootless ?? false,
    isWindows: false,
  };
}

function architectureOf(name: string): EngineFacts["arch"] {
  if (name === "x86_64" || name === "amd64") return "amd64";
  if (name === "aarch64" || name === "arm64") return "arm64";
  throw new KeelsonError("KEELSON_NOT_SUPPORTED", `Cannot use the engine: its architecture is "${name}"`, {
    fix: "Use an engine on amd64 or arm64",
  });
}
