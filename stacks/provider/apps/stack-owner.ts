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

/** The stack of this run as the owner of an app. An inventory with the same stack name counts as its own. */
export function ownerOf({ operation, providerId }: Call, { ownerId }: Partial<AppLocation>): StackOwner {
  const { project = "", stack: name = "" } = operation.owner ?? {};
  const stack = `${project}/${name}`;
  // `pulumi state move` copies the provider to the other stack, so the name is part of the ID.
  const derived = createHash("sha256").update(`${providerId ?? randomUUID()} ${stack}`);
  return { stack, id: ownerId || derived.digest("hex").slice(0, 32) };
}

/** The owner of a set that has this inventory. Another stack of the same name is another owner. */
export function ownerOfSet(call: Call, location: Partial<AppLocation>, parent?: KubeObject): StackOwner {
  const isIdKnown =
    Boolean(location.ownerId) || (call.providerId !== undefined && !isLeftByOlderRun(call, parent));
  return { ...ownerOf(call, location), needsSameId: isIdKnown };
}

/** Like `ownerOfSet`, for a run that deploys the set. It may take over from a stack of the same name. */
export function deployingOwner(call: Call, location: Partial<AppLocation>, parent?: KubeObject): StackOwner {
  // To recover a cluster that it creates, a stack has had to present that cluster's keys.
  const takesOver = runEnvironment()[takeOverVariable] === "true" || call.stored.app()?.ownsCluster === true;
  return takesOver ? ownerOf(call, location) : ownerOfSet(call, location, parent);
}

/** The stack's other sets on the cluster of the set that a call is about. */
export function siblingsOf(call: Call): readonly Sibling[] {
  const { siblings = [] } = call.stored.app() ?? {};
  return siblings.map(({ ownerId, ...sibling }) => ({ ...sibling, owner: ownerOfSet(call, { ownerId }) }));
}

/** keelson 0.4 wrote a UUID to the cluster first, and stored it only if the run succeeded. */
function isLeftByOlderRun({ existing }: Call, parent: KubeObject | undefined): boolean {
  if (parent === undefined || recordedOwner(parent)?.id.includes("-") !== true) return false;
  const { name, namespace = "" } = parent.metadata;
  const { release, kinds } = readParent({ name, namespace }, parent);
  return existing !== undefined || (release === "" && kinds.size > 0);
}
