import assert from "node:assert/strict";
import { runLocal } from "../../../internal/machines/command.ts";

/**
 * Starts this test process again in a network namespace with no route out, and returns only there. Traffic for a host
 * that is gone then cannot leave the computer. Call it in the first hook of a file.
 *
 * @param download - Fills the caches first, while the network is still there.
 */
export async function enterOwnNetwork(download: () => Promise<unknown>): Promise<void> {
  if (process.env["TEST_OWN_NETWORK"] === undefined) {
    await download();
    const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
    const env = { ...process.env, TEST_OWN_NETWORK: "1" };
    process.execve?.("/usr/bin/env", ["env", "unshare", "--net", ...command], env);
  }
  await runLocal("ip", ["link", "set", "lo", "up"]);
  assert.doesNotMatch(await runLocal("ip", ["route", "show", "table", "all"]), /^default/m);
}
