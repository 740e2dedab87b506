import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { importState } from "./import-state.ts";
import type { PulumiRunner } from "./runner.ts";
import type { StateFolder } from "../state/state-folder.ts";
import { parseExport, type PendingOperation } from "../pulumi-internals/stack-export.ts";

/**
 * Clears the pending creations that a killed run left in a stack. Pulumi would keep them until a person says what
 * became of them. If any belong to other providers, all are kept, because those do need that decision.
 */
export async function clearPendingCreations(
  pulumi: Pick<PulumiRunner, "read">,
  state: StateFolder,
  { project, stack }: { readonly project: string; readonly stack: string },
): Promise<void> {
  const file = join(state.backend, ".pulumi/stacks", project, `${stack}.json`);
  const text = await readFile(file, "utf8").catch(() => "");
  if (!text.includes('"pending_operations"')) return;
  const name = `organization/${project}/${stack}`;
  const exported = await pulumi.read(["stack", "export", "--stack", name]);
  const { pending } = parseExport(exported, "omit");
  if (pending.length === 0 || !pending.every(isRepeatable)) return;
  await importState(pulumi, name, exported);
}

/** Creating these again adopts what the killed run created, because hosts and objects have fixed names. */
function isRepeatable({ type, resource }: PendingOperation): boolean {
  return type !== "creating" || /^(keelson|kubernetes|pulumi):/.test(resource.type);
}
