// Which apps belong to this stack. The state must have an owner's ID before the cluster does, or an interrupted run would
// leave an app that no stack can claim. So a new app's ID derives from the ID of keelson's provider, which Pulumi
// generates at random and stores before it creates any of that provider's resources (pkg/resource/deploy/providers/registry.go).
import { createHash, randomUUID } from "node:crypto";
import { readParent } from "../../../delivery/inventory/apply-set.ts";
import type { Sibling } from "../../../delivery/inventory/siblings.ts";
import { recordedOwner, type StackOwner, takeOverVariable } from "../../../delivery/inventory/stack-owner.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { runEnvironment } from "../../pulumi-internals/workspace.ts";
import type { AppLocation } from "../../state/app-location.ts";
import type { Call } from "../core/resource.ts";

/** The stack of this run as the owner of an app that has this inventory. */
export function storedOwner(
  call: Call,
  location: Partial<AppLocation>,
  parent: KubeObject | undefined,
): StackOwner {
  const owner = ownerOf(call, location);
  const isUnrecorded = !location.ownerId && parent !== undefined && isLeftByOlderRun(call, parent);
  return isUnrecorded ? { ...owner, needsSameId: false } : owner;
}

/** Like `storedOwner`, for a run that deploys the app. It may take over from a stack of the same name. */
export function deployingOwner(
  call: Call,
  location: Partial<AppLocation>,
  parent: KubeObject | undefined,
): StackOwner {
  const owner = storedOwner(call, location, parent);
  // To recover a cluster that it creates, a stack has had to present that cluster's keys.
  const takesOver = isTakeOverRequested() || call.stored.app()?.ownsCluster === true;
  return takesOver ? { ...owner, needsSameId: false } : owner;
}

/** The stack's other sets on the cluster of the set that a call is about. */
export function siblingsOf(call: Call): readonly Sibling[] {
  const { siblings = [] } = call.stored.app() ?? {};
  return siblings.map(({ ownerId, ...sibling }) => ({ ...sibling, owner: ownerOf(call, { ownerId }) }));
}

/** Whether the user has asked to take over the apps of a stack with the same name. */
export function isTakeOverRequested(): boolean {
  return runEnvironment()[takeOverVariable] === "true";
}

function ownerOf({ operation, providerId }: Call, { ownerId }: Partial<AppLocation>): StackOwner {
  const { project = "", stack: name = "" } = operation.owner ?? {};
  const stack = `${project}/${name}`;
  if (ownerId) return { stack, id: ownerId, needsSameId: true };
  if (providerId === undefined) return { stack, id: randomUUID() };
  // `pulumi state move` copies the provider to the other stack.
  const id = createHash("sha256").update(`${providerId} ${stack}`).digest("hex").slice(0, 32);
  return { stack, id, needsSameId: true };
}

/** keelson 0.4 wrote a UUID to the cluster first, and stored it only if the run succeeded. */
function isLeftByOlderRun({ existing }: Call, parent: KubeObject): boolean {
  if (recordedOwner(parent)?.id.includes("-") !== true) return false;
  const { name, namespace = "" } = parent.metadata;
  const { release, kinds } = readParent({ name, namespace }, parent);
  return existing !== undefined || (release === "" && kinds.size > 0);
}
