import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import type { Operation } from "../host/operation.ts";

/**
 * Lets a preview continue without the API, because the previewed run may be the one that brings it back.
 *
 * @throws `error`, in an update or if it has any other cause
 */
export function tolerateOutageInPreview(
  { preview, onSilence }: Pick<Operation, "preview" | "onSilence">,
  error: unknown,
): void {
  if (!preview || !isUnreachable(error)) throw error;
  onSilence?.(error.message);
}
