import type { AnyResource, Call } from "../../../stacks/provider/core/resource.ts";
import { recordIntent } from "./record-intent.ts";
import { stopAt } from "./stop-at.ts";

/** Wraps a resource type so that environment variables can record its intents and block it at a phase. */
export function watched(resource: AnyResource): AnyResource {
  const onPhase = stopAt(resource.type);
  const seen = (call: Call, mode = call.operation.preview ? "preview" : "work"): Call => {
    const { operation } = call;
    const onIntent: typeof operation.onIntent = (intent, phase) => {
      recordIntent(mode, intent, phase);
      operation.onIntent(intent);
    };
    return { ...call, operation: { ...operation, onIntent, ...(onPhase && { onPhase }) } };
  };
  return {
    ...resource,
    create: (call, inputs) => resource.create(seen(call), inputs),
    update: (call, inputs, prior) => resource.update(seen(call), inputs, prior),
    read: (call, prior) => resource.read(seen(call, "read"), prior),
    delete: (call, prior) => resource.delete(seen(call), prior),
  };
}
