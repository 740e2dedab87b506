import type { ReachableHost } from "../../bootstrap/index.ts";
import {
  type ComponentState,
  readComponents,
} from "../../bootstrap/control-plane/static-pods/component-states.ts";
import { quote } from "../../internal/shell/quote.ts";
import { printable } from "../../internal/printable.ts";
import type { Runner } from "../../internal/ssh/runner.ts";
import { sudoOn } from "./command-line.ts";
import type { Finding } from "./finding.ts";
import { repairAdvice } from "./repair.ts";

/**
 * Reports failing control-plane components with their restart counts and last log lines. Works without the API server.
 */
export async function checkComponents(
  host: ReachableHost,
  runner: Runner,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  return (await readComponents(runner, signal)).flatMap((state) => problemOf(host, state) ?? []);
}

function problemOf(host: ReachableHost, state: ComponentState): Finding | undefined {
  const failure = failureOf(state);
  if (failure === undefined) return undefined;
  const { name, restarts, logFile, lines } = state;
  const count = `${String(restarts)} ${restarts === 1 ? "restart" : "restarts"}`;
  const log =
    lines.length === 0 ? "It has no log" : ["Last log lines:", ...lines.map(printable)].join("\n      ");
  return {
    code: "KEELSON_NODE_NOT_READY",
    where: host.name,
    message: `${name} ${failure} (${count}). ${log}`,
    fix: `Fix the cause that the log shows, then run \`pulumi up\`. ${repairAdvice(host)}`,
    run:
      logFile === undefined
        ? ["logs", host.name]
        : ["ssh", host.name, `${sudoOn(host)}tail -n 200 ${quote(printable(logFile))}`],
  };
}

function failureOf({ isRunning, isCrashLooping, failingChecks }: ComponentState): string | undefined {
  if (isCrashLooping) return "is crash-looping";
  if (!isRunning) return "is not running";
  if (failingChecks === undefined) return undefined;
  return `is not ready: /readyz ${failingChecks.length === 0 ? "does not respond" : `fails for ${failingChecks.join(", ")}`}`;
}
