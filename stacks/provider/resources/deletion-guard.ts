import { isDeepStrictEqual } from "node:util";
import type { Inventory } from "../../../delivery/inventory/apply-set.ts";
import { findAllLive } from "../../../delivery/inventory/live-state.ts";
import type { Session } from "../../../delivery/api/session.ts";
import { otherOwner, recordedOwner } from "../../../delivery/inventory/stack-owner.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { KnownMachine } from "../../../internal/machines/absence.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { flag, list } from "../../../internal/validation/schema.ts";
import { type AppLocation, packAccess } from "../../state/app-location.ts";
import { removeUnlessGone, locateApp, type LocatedApp, onCluster } from "../apps/app-cluster.ts";
import { ownerOf } from "../apps/stack-owner.ts";
import type { Call, Drifting, Prior, Resource } from "../core/resource.ts";
import { nonEmptyText, resourceInputs } from "../core/schemas.ts";
import { assertNoDataLoss, type GuardedObjects, objectOf } from "../apps/guarded-objects.ts";
import { deleteOwnerRecord, findOwnerRecord, writeOwnerRecord } from "../apps/owner-record.ts";

export interface DeletionGuardInputs extends GuardedObjects {
  /** The cluster's name, for messages. */
  readonly cluster: string;
  /** With the engine "objects", the credentials from `packAccess`. A secret. Unknown in the preview of a new cluster. */
  readonly access?: string;
  /** Older keelson versions recorded this and `machine` in place of `access`. */
  readonly kubeconfig?: string;
  readonly machine?: KnownMachine;
  /** The project and stack. A new name updates the inventory. */
  readonly stack?: string;
  /** The ID of the guarded set. When Pulumi replaces the set, it deletes the guard first because of this input. */
  readonly set?: string;
}

/** What a program needs to know about an app that it no longer declares. */
const echoed = ["clusterId", "access", "allowRemoval", "inventory", "set"] as const;

type Outputs = Pick<DeletionGuardInputs, (typeof echoed)[number]> & AppLocation & Drifting;
type PriorGuard = Prior<DeletionGuardInputs, Outputs>;

/**
 * Protects an app when no program runs, as in `pulumi destroy`. Pulumi deletes the guard before the app's resources,
 * and skips it when it deletes the cluster too. With the engine "objects", the guard records the app's cluster and owner,
 * and deleting it fails if either has changed or data would be lost. With the engine "set", deleting it only tells the
 * set that its cluster stays.
 */
export const deletionGuard: Resource<DeletionGuardInputs, Outputs> = {
  type: "keelson:index:DeletionGuard",
  outputs: [...echoed, "clusterUid", "ownerId", "pending"],
  secretOutputs: ["access"],
  // Format 2 has `access`, which an older keelson cannot read.
  migrations: [{}],
  // With `--target-dependents`, Pulumi fails to read a dependent whose provider no direct target has loaded.
  refreshBeforeUpdate: false,
  // A set, which is always read, must know that it has a guard even if Pulumi skips deleting that.
  refreshes: ({ set }) => set !== undefined,
  diff: { replaces: ([head]) => head === "set" },
  inputs: resourceInputs(
    { cluster: nonEmptyText, clusterId: nonEmptyText, allowRemoval: flag },
    {
      access: nonEmptyText,
      objects: list(resourceInputs({ apiVersion: nonEmptyText, kind: nonEmptyText, name: nonEmptyText })),
    },
  ),
  id: () => "guard",
  create: async (call, inputs) => ({ outputs: await record(call, inputs, call.existing?.outputs ?? {}) }),
  update: (call, inputs, { outputs }) => record(call, inputs, outputs),
  async read(call, prior) {
    const { inputs, outputs } = prior;
    const isPending = (outputs.pending ?? []).length > 0;
    if (inputs.access === undefined || isPending || !call.backend.delivery.isWatched(inputs.cluster))
      return "unchanged";
    const { parent, isReplaced } = await locate(call, prior);
    const isRecorded = !outputs.ownerId || recordedOwner(parent)?.stack === inputs.stack;
    return isRecorded && !isReplaced ? {} : unrecorded(inputs);
  },
  async delete(call, prior) {
    const { cluster, set } = prior.inputs;
    if (set !== undefined) {
      call.backend.delivery.unguardedSets.add(set);
      return;
    }
    await removeUnlessGone(call, cluster, async () => {
      const found = await locate(call, prior);
      await onCluster(call, found.access, (session) => releaseObjects(call, session, prior, found));
    });
  },
};

function locate(call: Call, { inputs, outputs }: PriorGuard): Promise<LocatedApp> {
  const { cluster: name, clusterId, kubeconfig = "", machine, inventory } = inputs;
  const { access = packAccess({ name, kubeconfig, machine }) } = inputs;
  return locateApp(call, {
    clusterId,
    access,
    location: outputs,
    find: (session) => findOwnerRecord(session, inventory),
  });
}

/** Records the app's cluster and owner. If the cluster is unreachable, the next run does so. */
async function record(
  call: Call,
  inputs: DeletionGuardInputs,
  before: Partial<Outputs>,
): Promise<Partial<Outputs>> {
  const { access, inventory, cluster } = inputs;
  const known = pickDefined(inputs, echoed);
  if (call.operation.preview || access === undefined || inventory === undefined) return known;
  try {
    const written = await onCluster(call, access, (session) =>
      recordOwner(call, session, { ...inputs, inventory }, before),
    );
    return { ...known, pending: [], ...written };
  } catch (error) {
    if (!isUnreachable(error)) throw error;
    call.warn(`Cluster "${cluster}" is unreachable, so the next run will update the app's inventory`);
    return { ...known, ...pickDefined(before, ["clusterUid", "ownerId"]), ...unrecorded(inputs) };
  }
}

/** The program has already refused to apply objects that belong to another stack. */
async function recordOwner(
  call: Call,
  session: Session,
  { inventory, objects = [], clusterId = "" }: GuardedObjects & { readonly inventory: Inventory },
  before: Partial<Outputs>,
): Promise<Partial<Outputs>> {
  const { parent, clusterUid } = await findOwnerRecord(session, inventory);
  const owner = ownerOf(call, { ...before, clusterId });
  const other = otherOwner(parent, owner);
  const obstacle =
    other === undefined
      ? await writeOwnerRecord(session, { inventory, owner, objects }, parent)
      : `stack "${other}" has a Workload with the same name in this namespace`;
  if (obstacle !== undefined)
    call.warn(
      `This stack is not recorded as the app's owner, so another stack could change its objects: ${obstacle}`,
    );
  if (before.inventory && !isDeepStrictEqual(before.inventory, inventory))
    await deleteOwnerRecord(session, before.inventory, owner.id);
  return { clusterUid, ownerId: obstacle === undefined ? owner.id : "" };
}

function unrecorded({ cluster }: { readonly cluster: string }): Drifting {
  return { pending: [{ host: cluster, what: "update the app's inventory" }] };
}

/** Pulumi deletes the objects by name once this has passed, and cannot skip any. */
async function releaseObjects(
  call: Call,
  session: Session,
  { inputs, outputs }: PriorGuard,
  { parent, isReplaced }: LocatedApp,
): Promise<void> {
  const { cluster, inventory, objects = [] } = inputs;
  const owner = ownerOf(call, outputs);
  const other = outputs.ownerId ? otherOwner(parent, owner) : undefined;
  if ((isReplaced || other !== undefined) && (await findAllLive(session, objects.map(objectOf))).length > 0) {
    const why =
      other === undefined
        ? "the cluster was replaced since this stack deployed it"
        : `it belongs to stack "${other}"`;
    throw new KeelsonError(
      other === undefined ? "KEELSON_WRONG_CLUSTER" : "KEELSON_APP_OWNED",
      `Cannot remove the app from cluster "${cluster}": ${why}`,
      {
        fix: "Remove its Workload from the state with `pulumi state delete --target-dependents`, which leaves the objects in the cluster",
      },
    );
  }
  await assertNoDataLoss(call, session, inputs);
  if (inventory !== undefined) await deleteOwnerRecord(session, inventory, owner.id);
}
