import { KeelsonError } from "../../internal/errors.ts";
import { printToStderr } from "../stdio.ts";
import type { PulumiFleetBackend } from "./pulumi/pulumi-backend.ts";

/**
 * Extends the exit code of the rollouts to the rest of the last update. A command that names its `apps` only warns of the others.
 *
 * @throws KeelsonError KEELSON_COMMAND_FAILED if the rollouts have succeeded, but something else has not
 */
export async function exitCodeOfStack(
  ofRollouts: number,
  fleet: Pick<PulumiFleetBackend, "lastFailure" | "areUnreachable">,
  apps: readonly string[],
): Promise<number> {
  if (fleet.lastFailure === undefined) return ofRollouts;
  const { app, message, sets } = fleet.lastFailure;
  // The rollout has reported these.
  if (ofRollouts !== 0 && sets?.every((set) => isSetOf(set, [app])) === true) return ofRollouts;
  const own = sets?.filter((set) => apps.length === 0 || isSetOf(set, apps));
  const isDecided = ofRollouts !== 0 || own?.length === 0;
  if (isDecided || (own !== undefined && (await fleet.areUnreachable(own)))) {
    printToStderr(`Warning: the stack's update is incomplete. ${message}`);
    return isDecided ? ofRollouts : 4;
  }
  throw new KeelsonError("KEELSON_COMMAND_FAILED", message, {
    fix: "The releases are complete, but another part of the stack is not. Fix the cause, and run the same command again",
  });
}

function isSetOf(set: string, apps: readonly string[]): boolean {
  return apps.some((app) => set.endsWith(`/${app}`));
}
