import type { OpenCall } from "./call.ts";
import { priorOf } from "./prior.ts";
import type { AnyResource } from "./resource.ts";
import { sharedOutput } from "./stack-view.ts";
import { mergeOutputs, type ResourceState } from "./state.ts";
import { reveal, type Value, type ValueRecord } from "./values.ts";

/** A resource's outputs after a read. */
export type LiveState = ValueRecord | "gone";

/** Whether a resource is read before every update. */
export function isReadFirst(resource: AnyResource, outputs: Value): boolean {
  return resource.refreshes?.(reveal(outputs) as Record<string, unknown>) ?? resource.refreshBeforeUpdate;
}

/**
 * Reads a resource. A failure is recorded in the outputs, where Diff finds it. It does not end the run, whose update may
 * be what repairs it.
 */
export async function readLiveState(
  resource: AnyResource,
  call: OpenCall,
  stored: ResourceState,
): Promise<LiveState> {
  const merged = (outputs: Record<string, unknown>, unread: string | undefined): ValueRecord => ({
    ...mergeOutputs(resource, { before: stored.outputs, outputs, keepUnfinished: true, unread }),
    ...sharedOutput(resource, stored.inputs),
  });
  try {
    const found = await resource.read(call, priorOf(resource, stored));
    return found === "gone" ? found : merged(found === "unchanged" ? {} : found, call.silence);
  } catch (error) {
    const reason = call.explain(error);
    call.warn(
      `Could not read the live state with the inputs of the last update, so an update is pending: ${reason}`,
    );
    return merged({}, reason);
  }
}
