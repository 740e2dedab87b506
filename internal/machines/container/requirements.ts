import { hostname } from "node:os";
import { KeelsonError, type Problem } from "../../errors.ts";
import { loopback, type MachineOptions } from "../driver.ts";
import { memoryProblems } from "../memory.ts";
import { retryUntil } from "../retry.ts";
import { hasSshBanner } from "../ssh-banner.ts";
import { readEngineInfo } from "./engine-info.ts";
import { type Engine, runEngine } from "./engine.ts";
import { freePorts } from "./network.ts";
import { ensureDebianImage } from "./node-image.ts";

/** Greets like sshd, and exits by itself if keelson is killed. Every Debian image has Perl with this module. */
const greeter = `
use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalPort => 22, Listen => 5, Timeout => 60);
while (my $client = $server->accept) { print $client "SSH-2.0-probe" }
`;

const greetingMs = 15_000;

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
export async function engineProblems(
  engine: Engine,
  memory: number | undefined,
  options: MachineOptions,
): Promise<readonly Problem[]> {
  try {
    return await findProblems(engine, memory, options);
  } catch (error) {
    if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
    const { code, fix } = error;
    if (code === "KEELSON_TOOL_MISSING")
      return [{ code, where: engine, message: `${engine} is not installed`, fix: advice[engine].install }];
    // The lines before the reason are advice, or the client's own JSON.
    const reason = error.message.split("\n").findLast((line) => !line.includes('{"'));
    return [{ code, where: engine, message: reason ?? "the engine is not running", fix }];
  }
}

async function findProblems(
  engine: Engine,
  memory: number | undefined,
  options: MachineOptions,
): Promise<readonly Problem[]> {
  const problem = (code: Problem["code"], message: string, fix: string): readonly Problem[] => [
    { code, where: engine, message, fix },
  ];
  const variable = engine === "docker" ? "DOCKER_HOST" : "CONTAINER_HOST";
  if (isRemote(process.env[variable])) {
    const message = "the engine is on another computer, so its published ports are not on this one";
    return problem("KEELSON_NOT_SUPPORTED", message, `Unset ${variable}, or run keelson on that computer`);
  }
  const info = await readEngineInfo(engine);
  if (info.isWindows)
    return problem("KEELSON_NOT_SUPPORTED", "it runs Windows containers", "Switch to Linux containers");
  const rootless = "the engine is rootless or remaps users, but the kubelet needs privileged containers";
  const problems = [
    ...(info.isRootless ? problem("KEELSON_PRIVILEGE_MISSING", rootless, advice[engine].rootful) : []),
    ...memoryProblems(engine, info.memory, memory, advice[engine].memory),
  ];
  if (problems.length > 0) return problems;
  const image = await ensureDebianImage(engine, info.arch, options);
  // An engine with another host name may be in a VM that forwards its ports, or out of reach.
  if (info.host === hostname() || (await reachesPublishedPort(engine, image, options))) return [];
  return problem(
    "KEELSON_NOT_SUPPORTED",
    `the engine runs on "${info.host}", and a port that it publishes is not reachable at ${loopback} here`,
    "Run keelson on the engine's computer. In a dev container, use Docker-in-Docker instead of the host's socket",
  );
}

async function reachesPublishedPort(
  engine: Engine,
  image: string,
  options: MachineOptions,
): Promise<boolean> {
  const purpose = "test a published port";
  const port = Number((await freePorts([22], []))[22]);
  const flags = ["--detach", "--rm", "--stop-signal=SIGKILL", `--publish=${loopback}:${String(port)}:22`];
  const id = await runEngine(engine, purpose, ["run", ...flags, image, "perl", "-e", greeter], options);
  try {
    const attempt = async (): Promise<true | undefined> => (await hasSshBanner(loopback, port)) || undefined;
    return (await retryUntil(greetingMs, attempt, options.signal)) ?? false;
  } finally {
    await runEngine(engine, purpose, ["rm", "--force", id.trim()]);
  }
}

function isRemote(host: string | undefined): boolean {
  const { protocol = "", hostname: name = "" } = URL.parse(host ?? "") ?? {};
  return /^(tcp|ssh):$/.test(protocol) && !/^(localhost|127\..*|\[::1\])$/.test(name);
}
