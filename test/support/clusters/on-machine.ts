import assert from "node:assert/strict";
import { localMachines } from "../../../internal/machines/index.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import type { FileDigest } from "../../../internal/toolchain/verify.ts";

/** Runs a shell command on a local machine with its SSH key, and returns the output. */
export function onMachine(name: string, script: string): Promise<string> {
  return withRunner(name, async (runner) => (await runner.run(script)).stdout);
}

/** Imports an archive of images into the containerd of a local machine. */
export function importImages(name: string, { path, sha256 }: FileDigest): Promise<void> {
  return withRunner(name, async (runner) => {
    await runner.upload(path, "/var/tmp/images.tar", { sha256 });
    await runner.run("ctr -n k8s.io images import --local /var/tmp/images.tar && rm /var/tmp/images.tar");
  });
}

async function withRunner<Result>(
  name: string,
  work: (runner: ReturnType<SshPool["get"]>) => Promise<Result>,
): Promise<Result> {
  const found = await localMachines().inspect(name);
  assert.ok(found, `there is no machine "${name}"`);
  const pool = new SshPool();
  try {
    return await work(pool.get(name, found.machine));
  } finally {
    await pool.close();
  }
}
