import type { Operation, ReachableHost } from "../../bootstrap/index.ts";
import { readRenewalFailure } from "../../bootstrap/renewal/status.ts";
import type { Problem } from "../../internal/errors.ts";
import { checkEachHost } from "./each-host.ts";

/** Reports the hosts that do not renew their certificates. */
export function checkRenewals(
  operation: Pick<Operation, "pool" | "signal">,
  hosts: readonly ReachableHost[],
): Promise<readonly Problem[]> {
  return checkEachHost(operation, "check the renewal of certificates", hosts, async (where, runner) => {
    const failure = await readRenewalFailure(runner, operation.signal);
    if (failure === undefined) return [];
    return [{ code: "KEELSON_RENEWAL_FAILED", where, message: `certificate renewal is failing: ${failure}` }];
  });
}
