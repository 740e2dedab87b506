import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KeelsonError } from "../../../internal/errors.ts";
import type { ChartEngine } from "./engine.ts";

/** One run of helm. */
export interface HelmCommand {
  /** Completes "Cannot …". */
  readonly action: string;
  readonly args: readonly string[];
  /** @default - nothing */
  readonly input?: string;
  /** More environment variables. @default {} */
  readonly env?: Readonly<Record<string, string>>;
  /** What the user can do if helm fails. */
  readonly fix: string;
}

/** Runs helm and returns its standard output. */
export type Helm = (command: HelmCommand) => string;

/**
 * Finds helm on the PATH, or else has the engine prepare it.
 *
 * @throws KeelsonError KEELSON_TOOL_MISSING
 */
export function findHelm(engine: Pick<ChartEngine, "prepareTool"> | undefined): Helm {
  const version = versionOnPath();
  const [major = 0, minor = 0] = version.split(".").map(Number);
  const program = major > 3 || (major === 3 && minor >= 16) ? "helm" : engine?.prepareTool("helm");
  if (program !== undefined) return (command) => run(program, command);
  const found = version === "" ? "helm is not on the PATH" : `the helm on the PATH has version ${version}`;
  throw new KeelsonError("KEELSON_TOOL_MISSING", `Cannot render a Helm chart: ${found}`, {
    fix: "Install Helm 3.16 or later: https://helm.sh/docs/intro/install/",
  });
}

/** Runs `work` with a private folder, and deletes the folder afterwards. */
export function withTemporaryFolder<Result>(work: (folder: string) => Result): Result {
  const folder = mkdtempSync(join(tmpdir(), "keelson-chart-"));
  try {
    return work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

const timeoutMs = 300_000;
const maxOutputBytes = 256 * 2 ** 20;
const noise =
  /^Error: |\s*Use --debug flag.*$|^level=\w+ msg="(This chart or one of|unable to (get|retrieve)).*\n/gmu;
const versionsByPath = new Map<string | undefined, string>();

function versionOnPath(): string {
  const path = process.env["PATH"];
  const ask = (): string => {
    const { status, stdout } = spawnSync("helm", ["version", "--short"], { timeout: timeoutMs });
    return status === 0 ? (/\d+\.\d+\.\d+/u.exec(stdout.toString())?.[0] ?? "") : "";
  };
  const version = versionsByPath.get(path) ?? ask();
  versionsByPath.set(path, version);
  return version;
}

function run(program: string, { action, args, env, input = "", fix }: HelmCommand): string {
  const { status, stdout, stderr, error } = spawnSync(program, args, {
    input,
    encoding: "utf8",
    timeout: timeoutMs,
    maxBuffer: maxOutputBytes,
    // In debug mode, helm's errors contain the rendered Secrets.
    env: { ...process.env, ...env, HELM_DEBUG: "false" },
  });
  if (status === 0 && error === undefined) return stdout;
  if (error !== undefined && "code" in error && error.code === "ETIMEDOUT")
    throw new KeelsonError("KEELSON_TIMEOUT", `Cannot ${action}: helm did not finish in 5 minutes`, { fix });
  const said = status === null ? "" : stderr.replace(noise, "").trim();
  const cause = said || (error?.message ?? "helm ended without a message");
  throw new KeelsonError("KEELSON_COMMAND_FAILED", `Cannot ${action}: ${cause}`, { fix });
}
