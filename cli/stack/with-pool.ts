import { join } from "node:path";
import { SshPool } from "../../remote/pool.ts";
import { refuseAbsentHost } from "../../stacks/engine/absent-machines.ts";
import { stateDirectory } from "../../stacks/engine/state.ts";

/** Works with connections to hosts, which are known by the keys that this computer has pinned, and closes them at the end. */
export async function withPool<Result>(work: (pool: SshPool) => Promise<Result>): Promise<Result> {
  const pool = new SshPool({
    knownHosts: join(stateDirectory(), "known_hosts"),
    beforeDial: refuseAbsentHost,
  });
  try {
    return await work(pool);
  } finally {
    await pool.close();
  }
}
