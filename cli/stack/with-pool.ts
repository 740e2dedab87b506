import { join } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";
import { SshPool } from "../../internal/ssh/pool.ts";
import type { Connection } from "../../internal/ssh/runner.ts";
import { assertHostMachineRunning } from "../../stacks/state/absent-machines.ts";
import { stateDirectory } from "../../stacks/state/state-folder.ts";
import { debug } from "../debug.ts";

/**
 * Runs `work` with an SSH connection pool that verifies hosts against keelson's known_hosts file, and closes the pool
 * afterwards.
 *
 * @param dialDeadlineMs how long an unreachable host is retried, by default as long as the pool does
 */
export async function withPool<Result>(
  work: (pool: SshPool) => Promise<Result>,
  dialDeadlineMs?: number,
): Promise<Result> {
  let hasEnded = false;
  // After one parallel task fails, another could reconnect, and that connection would keep the process from exiting.
  const beforeDial = async (connection: Connection): Promise<void> => {
    if (hasEnded)
      throw new KeelsonError(
        "KEELSON_ABORTED",
        `Cannot open an SSH connection to ${connection.address}: keelson is already exiting, usually because another step failed`,
        { fix: "Fix the error that was reported first, if any, then run the same command again" },
      );
    debug(`opening an SSH connection to ${connection.address}`);
    await assertHostMachineRunning(connection);
  };
  const pool = new SshPool({
    knownHosts: join(stateDirectory(), "known_hosts"),
    beforeDial,
    ...(dialDeadlineMs !== undefined && { dialDeadlineMs }),
  });
  try {
    return await work(pool);
  } finally {
    hasEnded = true;
    await pool.close();
  }
}
