import type { Operation, ReachableHost } from "../../bootstrap/index.ts";
import { KeelsonError, type Problem } from "../../internal/errors.ts";
import type { Runner } from "../../internal/ssh/runner.ts";
import { parallel } from "../../internal/waiting/parallel.ts";

/** Runs a check on every host that accepts a login. */
export async function checkEachHost(
  { pool, signal }: Pick<Operation, "pool" | "signal">,
  what: string,
  hosts: readonly ReachableHost[],
  check: (name: string, runner: Runner) => Promise<readonly Problem[]>,
): Promise<readonly Problem[]> {
  const options = { what, where: ({ name }: ReachableHost) => name, signal };
  const found = await parallel(hosts, options, async ({ name, connection }) => {
    if (connection === undefined) return [];
    try {
      return await check(name, pool.get(name, connection));
    } catch (error) {
      // checkHosts already reports a host that is unreachable or refuses the login.
      if (!KeelsonError.is(error) || ["KEELSON_ABORTED", "KEELSON_COMMAND_FAILED"].includes(error.code))
        throw error;
      return [];
    }
  });
  return found.flat();
}
