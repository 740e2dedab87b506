import { KeelsonError, type Problem } from "../../errors.ts";
import { memoryProblems } from "../memory.ts";
import { type Engine, runEngine, startAdvice } from "./engine.ts";

/** The output of `info`. It follows the program and not its name, because `docker` may be an alias of Podman. */
interface Info {
  readonly MemTotal?: number;
  readonly OSType?: string;
  readonly SecurityOptions?: readonly string[] | null;
  readonly ServerErrors?: readonly string[];
  readonly host?: { readonly memTotal: number; readonly security?: { readonly rootless?: boolean } };
}

const answerMs = 8000;

const advice = {
  docker: {
    install: "Install Docker Desktop or Docker Engine",
    rootful:
      "Use Docker Desktop, or the system's Docker Engine without userns-remap, as a member of the group docker",
    memory: "Raise the memory limit in Docker Desktop under Settings > Resources, or in .wslconfig",
  },
  podman: {
    install: "Install Podman 4.3 or later",
    rootful:
      "Run `podman machine set --rootful`. On Linux, get access to the system's podman.socket, and set CONTAINER_HOST=unix:///run/podman/podman.sock",
    memory: "Run `podman machine stop`, `podman machine set --memory 4096` and `podman machine start`",
  },
} as const;

/** What keeps an engine from running local machines that need `memory` GiB. */
export async function engineProblems(engine: Engine, memory?: number): Promise<readonly Problem[]> {
  const problem = (code: Problem["code"], message: string, fix: string): readonly Problem[] => [
    { code, where: engine, message, fix },
  ];
  const variable = engine === "docker" ? "DOCKER_HOST" : "CONTAINER_HOST";
  if (isRemote(process.env[variable])) {
    const message = "the engine is on another computer, so its published ports are not on this one";
    return problem("KEELSON_NOT_SUPPORTED", message, `Unset ${variable}, or run keelson on that computer`);
  }
  const info = await readInfo(engine);
  if (info === "missing")
    return problem("KEELSON_TOOL_MISSING", `${engine} is not installed`, advice[engine].install);
  if (typeof info === "string") return problem("KEELSON_MACHINE_FAILED", info, startAdvice[engine]);
  if (info.OSType === "windows")
    return problem("KEELSON_NOT_SUPPORTED", "it runs Windows containers", "Switch to Linux containers");
  const rootless = "the engine is rootless or remaps users, but the kubelet needs privileged containers";
  return [
    ...(isRootless(info) ? problem("KEELSON_PRIVILEGE_MISSING", rootless, advice[engine].rootful) : []),
    ...memoryProblems(engine, info.host?.memTotal ?? info.MemTotal ?? 0, memory, advice[engine].memory),
  ];
}

/** Returns "missing" if the engine is not installed, and the reason if it does not respond. */
async function readInfo(engine: Engine): Promise<Info | string> {
  try {
    const signal = AbortSignal.timeout(answerMs);
    const text = await runEngine(engine, "reach the engine", ["info", "--format", "{{json .}}"], { signal });
    const info = JSON.parse(text) as Info;
    return info.ServerErrors?.[0] ?? info;
  } catch (error) {
    if (!KeelsonError.is(error)) throw error;
    if (error.code === "KEELSON_TOOL_MISSING") return "missing";
    if (error.code === "KEELSON_ABORTED") return `the engine did not respond in ${String(answerMs / 1000)} s`;
    // The lines before the reason are advice, or the client's own JSON.
    return error.message.split("\n").findLast((line) => !line.includes('{"')) ?? "the engine is not running";
  }
}

function isRootless({ host, SecurityOptions }: Info): boolean {
  return (
    host?.security?.rootless ??
    SecurityOptions?.some((option) => /^name=(rootless|userns)$/.test(option)) ??
    false
  );
}

function isRemote(host: string | undefined): boolean {
  const { protocol = "", hostname = "" } = URL.parse(host ?? "") ?? {};
  return /^(tcp|ssh):$/.test(protocol) && !/^(localhost|127\..*|\[::1\])$/.test(hostname);
}
