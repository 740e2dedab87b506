import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { adminKubectl, readIdentity } from "../../bootstrap/adoption/read-identity.ts";
import type { HeldCluster } from "../../bootstrap/index.ts";
import type { Runner } from "../../remote/runner.ts";
import { adoptVariable } from "../../stacks/components/adopt.ts";
import type { AdoptionOrder } from "../../stacks/components/adopt.ts";
import { connectionOf } from "../host-login.ts";
import { openStack } from "../stack/open-stack.ts";
import { withPool } from "../stack/with-pool.ts";
import type { AdoptArguments } from "./options.ts";
import { programFor } from "./program.ts";
import type { ListedNode } from "./program.ts";

/** Finds a cluster by one of its hosts and has the program's own run take it over, and gives the exit code. */
export async function runAdopt(args: AdoptArguments, signal: AbortSignal): Promise<number> {
  const { address } = args;
  const connection = connectionOf(args);
  return withPool(async (pool) => {
    const runner = pool.get(address, connection);
    const found = await readIdentity(address, runner, signal);
    if (!args.program) return await takeOver(args, found, signal);
    process.stdout.write(
      programFor(
        found.owner.clusterName,
        found.owner.kubernetes,
        await nodesOf(runner, signal),
        found.kubeadm,
      ),
    );
    return 0;
  });
}

/** Pulumi shows its preview and asks. The keys are in a file of its own for as long as that takes. */
async function takeOver(
  args: AdoptArguments,
  { owner, identity }: HeldCluster,
  signal: AbortSignal,
): Promise<number> {
  const folder = await mkdtemp(join(tmpdir(), "keelson-adopt-"));
  try {
    const file = join(folder, "identity.json");
    await writeFile(file, JSON.stringify(identity), { mode: 0o600 });
    const order: AdoptionOrder = { cluster: owner.clusterName, file };
    process.env[adoptVariable] = JSON.stringify(order);
    const { openPulumi, words } = await openStack(args, signal);
    const approved = args.yes ? ["--yes"] : [];
    const quiet = args.yes || args.preview ? ["--non-interactive"] : [];
    return await openPulumi().run([args.preview ? "preview" : "up", ...words, ...approved, ...quiet]);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

async function nodesOf(runner: Runner, signal: AbortSignal): Promise<readonly ListedNode[]> {
  const { stdout } = await runner.run(`${adminKubectl} get nodes -o json`, { signal });
  return (JSON.parse(stdout) as { readonly items: readonly ListedNode[] }).items;
}
