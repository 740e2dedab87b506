import type { Operation, ReachableHost } from "../../bootstrap/index.ts";
import { type ComponentState, readComponents } from "../../bootstrap/static-pods/component-states.ts";
import type { Problem } from "../../internal/errors.ts";
import { printable } from "../../internal/ssh/printable.ts";
import { checkEachHost } from "./each-host.ts";

/**
 * Reports failing control-plane components with their restart counts and last log lines. Works without the API server.
 */
export function checkComponents(
  operation: Pick<Operation, "pool" | "signal">,
  hosts: readonly ReachableHost[],
): Promise<readonly Problem[]> {
  return checkEachHost(operation, "check the control plane components", hosts, async (name, runner) => {
    const states = await readComponents(runner, operation.signal);
    return states.flatMap((state) => problemOf(name, state) ?? []);
  });
}

function problemOf(host: string, state: ComponentState): Problem | undefined {
  const failure = failureOf(state);
  if (failure === undefined) return undefined;
  const { name, restarts, logFile, lines } = state;
  const count = `${String(restarts)} ${restarts === 1 ? "restart" : "restarts"}`;
  const log =
    lines.length === 0 ? "It has no log" : ["Last log lines:", ...lines.map(printable)].join("\n      ");
  const read =
    logFile === undefined ? `keelson logs ${host}` : `keelson ssh ${host} sudo cat ${printable(logFile)}`;
  return {
    code: "KEELSON_NODE_NOT_READY",
    where: host,
    message: `${name} ${failure} (${count}). ${log}`,
    fix: `Fix the cause, then run \`pulumi up\`. For more of the log, run: ${read}`,
  };
}

function failureOf({ isRunning, isCrashLooping, failingChecks }: ComponentState): string | undefined {
  if (isCrashLooping) return "is crash-looping";
  if (!isRunning) return "is not running";
  if (failingChecks === undefined) return undefined;
  return `is not ready: /readyz ${failingChecks.length === 0 ? "does not respond" : `fails for ${failingChecks.join(", ")}`}`;
}
