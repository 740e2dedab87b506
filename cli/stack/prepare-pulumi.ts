import { settleKilledRuns } from "../../stacks/engine/killed-runs.ts";
import { loginOf } from "../../stacks/engine/login.ts";
import { PulumiRunner } from "../../stacks/engine/pulumi-run.ts";
import { openState } from "../../stacks/engine/state.ts";
import { resolvePulumi } from "../../toolchain/index.ts";

/**
 * Finds Pulumi, and the stacks of the project in a folder. What it returns opens a runner, whose programs inherit what is among
 * this process's variables then.
 */
export async function preparePulumi(folder: string, signal: AbortSignal): Promise<() => PulumiRunner> {
  const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);
  // A checkout may have to build the Kubernetes provider, for minutes, and `keelson ssh` after `npm start` needs none.
  const providerWhenAsked = import.meta.url.endsWith(".ts");
  const [tools, state] = await Promise.all([
    resolvePulumi({ onProgress, signal, providerWhenAsked }),
    openState(),
  ]);
  Object.assign(process.env, await loginOf(folder, state));
  const open = (): PulumiRunner => new PulumiRunner(tools, state, folder);
  // A backend of the user's own is the user's to look after.
  if (process.env["PULUMI_BACKEND_URL"] === undefined) await settleKilledRuns(open(), state);
  return open;
}
