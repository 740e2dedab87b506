import type { Change } from "../core/changes.ts";

/** Whether a change only affects how a host is reached. */
export function isConnection(parts: Change["parts"]): boolean {
  const field = hostField(parts);
  return field === "connection" || field === "mirror";
}

/**
 * The host field that a change is in: `labels` for `hosts.cp1.labels.zone`. It goes by position, since hosts can have
 * any name.
 */
export function hostField([head, next, field]: Change["parts"]): unknown {
  if (head === "host") return next;
  return head === "hosts" || head === "controlPlane" ? field : undefined;
}

/** Whether a change only removes the inputs of a restore, which happens in the run after it and needs no update. */
export function isRestoreFinished([head, next]: Change["parts"], kind: Change["kind"]): boolean {
  const input = head === "on" ? next : head;
  return (input === "restore" || input === "restored") && kind === "delete";
}

/** Whether a change is in a setting that only affects the control plane. */
export function isControlPlaneSetting([head, next]: Change["parts"]): boolean {
  return head === "cluster" && next === "controlPlane";
}

/** Whether a change is in `oidc`, which affects the control plane and the cluster's services, but no worker. */
export function isOidcSetting([head, next]: Change["parts"]): boolean {
  return head === "cluster" && next === "oidc";
}

/** Whether a `keyGeneration` or `secretGeneration` asks for a rotation. Removing it from the program does not. */
export function isNewGeneration(now: number | undefined, before: number | undefined): boolean {
  return now !== undefined && now !== before;
}

/** Removing `keyGeneration` or `secretGeneration` from the program leaves the keys unchanged. */
export function isGenerationRemoved([head]: Change["parts"], kind: Change["kind"]): boolean {
  return (head === "keyGeneration" || head === "secretGeneration") && kind === "delete";
}
