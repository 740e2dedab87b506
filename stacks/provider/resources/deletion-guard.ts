import { setTimeout } from "node:timers/promises";
import { pickDefined } from "../../../validation/pick-defined.ts";
import { type Inventory, partOfLabel, setId } from "../../../delivery/apply-set.ts";
import { findLosses, type IsLeaving } from "../../../delivery/data-loss.ts";
import { annotateFix, describeKept, lossProblems } from "../../../delivery/describe-losses.ts";
import { findAllLive } from "../../../delivery/live-state.ts";
import { groupOf } from "../../../delivery/object-id.ts";
import { detachData } from "../../../delivery/remove.ts";
import { isKept } from "../../../delivery/retention.ts";
import { openSession, type Session, signalOf } from "../../../delivery/session.ts";
import { isUnreachable } from "../../../delivery/unreachable.ts";
import { type Problem, ProblemsError } from "../../../errors.ts";
import { readAccess, type SshRoute } from "../../../fleet/store/stack-records.ts";
import type { KubeObject } from "../../../kube/object.ts";
import type { KnownMachine } from "../../../machines/absence.ts";
import { flag, list } from "../../../validation/schema.ts";
import { assertApiMachineRunning } from "../../state/absent-machines.ts";
import { deletesUnreachable, redeclareToAllowRemoval } from "../consent.ts";
import type { Call, Resource } from "../resource.ts";
import { nonEmptyText, resourceInputs } from "../schemas.ts";
import { skippedDeleteHooks } from "../skipped-hooks.ts";
import { appliedSet } from "./applied-set.ts";

export interface DeletionGuardInputs {
  /** The cluster's name, for messages. */
  readonly cluster: string;
  /** Unknown in the preview of a new cluster, as the kubeconfig is. */
  readonly clusterId?: string;
  readonly kubeconfig?: string;
  /** The local machine that the kubeconfig points to. @default - the cluster is not local */
  readonly machine?: KnownMachine;
  readonly allowRemoval: boolean;
  /** The objects of an app of the engine "objects". */
  readonly objects?: readonly GuardedObject[];
  /** The inventory of an app of the engine "set". */
  readonly inventory?: Inventory;
  /** The ID of that set. When Pulumi replaces the set, it deletes the guard first because of this input. */
  readonly set?: string;
}

/** A reference to an object. */
export interface GuardedObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string;
  /** Whether Pulumi leaves it in the cluster. @default false */
  readonly retained?: boolean;
}

/** What a program needs to know about an app that it no longer declares. */
type DeletionGuardOutputs = Pick<DeletionGuardInputs, (typeof outputs)[number]>;

const outputs = ["clusterId", "kubeconfig", "machine", "allowRemoval", "set"] as const;

/**
 * Protects an app's data when no program runs, as in `pulumi destroy`. Pulumi deletes the guard before the app's
 * resources, and skips it when it deletes the cluster too. With the engine "objects", deleting the guard fails if data
 * would be lost. With the engine "set", it detaches the members that hold data.
 */
export const deletionGuard: Resource<DeletionGuardInputs, DeletionGuardOutputs> = {
  type: "keelson:index:DeletionGuard",
  outputs,
  secretOutputs: ["kubeconfig"],
  // With `--target-dependents`, Pulumi fails to read a dependent whose provider no direct target has loaded.
  refreshBeforeUpdate: false,
  // A set, which is always read, must know that it has a guard even if Pulumi skips deleting that.
  refreshes: ({ set }) => set !== undefined,
  diff: { replaces: ([head]) => head === "set" },
  inputs: resourceInputs(
    { cluster: nonEmptyText, clusterId: nonEmptyText, kubeconfig: nonEmptyText, allowRemoval: flag },
    { objects: list(resourceInputs({ apiVersion: nonEmptyText, kind: nonEmptyText, name: nonEmptyText })) },
  ),
  id: () => "guard",
  create: (_call, inputs) => Promise.resolve({ outputs: pickDefined(inputs, outputs) }),
  update: (_call, inputs) => Promise.resolve(pickDefined(inputs, outputs)),
  read: () => Promise.resolve({}),
  async delete(call, { inputs }) {
    const {
      backend,
      operation: { signal },
      warn,
      recorded,
    } = call;
    const { cluster, kubeconfig = "", machine, inventory, allowRemoval } = inputs;
    await assertApiMachineRunning({ name: cluster, kubeconfig, ...(machine && { machine }) });
    const client = await backend.delivery.connect(kubeconfig, await sshRouteOf(call, inputs));
    const session = openSession({ name: cluster, client }, [], { signal });
    try {
      if (inventory === undefined)
        await assertNoDataLoss(session, inputs, () => neighboursOf(recorded, inputs));
      else if (!allowRemoval)
        describeKept(await detachData(session, inventory, await skippedHooksOf(call, inputs))).forEach(warn);
    } catch (error) {
      if (inventory !== undefined || !deletesUnreachable() || !isUnreachable(error)) throw error;
    } finally {
      client.close();
    }
  },
};

/** The guard of a set reaches the cluster in the same way as the set. */
async function sshRouteOf(
  { backend, operation: { signal }, recorded }: Call,
  { set }: DeletionGuardInputs,
): Promise<SshRoute | undefined> {
  const inputs = recorded(appliedSet).find(({ id }) => id === set)?.inputs;
  if (inputs === undefined) return undefined;
  const store = await backend.delivery.openStore(inputs.store, { signal });
  return (await readAccess(store, inputs, { signal }))?.ssh;
}

/** The delete hooks that deleting the set will skip, and that therefore need no consent. */
async function skippedHooksOf(
  { backend, operation: { signal }, recorded }: Call,
  { set }: DeletionGuardInputs,
): ReturnType<typeof skippedDeleteHooks> {
  const found = recorded(appliedSet).find(({ id }) => id === set);
  if (found === undefined) return [];
  if (found.isDeclared()) return true;
  const store = await backend.delivery.openStore(found.inputs.store, { signal });
  return skippedDeleteHooks(store, { ...found.inputs, release: null });
}

/**
 * Pulumi deletes independent guards in parallel. This is how long to wait for the guard of the app that owns a CRD's
 * instances.
 */
const otherGuardsMs = 1000;

/** What this run does with the other apps on a cluster. */
interface Neighbours {
  /** Whether another app has taken over an object, so that Pulumi does not delete it. */
  readonly hasMoved: (live: KubeObject) => boolean;
  readonly isLeaving: IsLeaving;
}

function neighboursOf(recorded: Call["recorded"], { clusterId }: DeletionGuardInputs): Neighbours {
  const guards = recorded(deletionGuard).filter(({ inputs }) => inputs.clusterId === clusterId);
  const sets = recorded(appliedSet).filter(({ inputs }) => inputs.clusterId === clusterId);
  const staying = new Set(
    sets.filter((set) => set.isDeclared()).map(({ inputs }) => setId(inputs.inventory)),
  );
  const going = new Set(sets.map(({ inputs }) => setId(inputs.inventory)).filter((id) => !staying.has(id)));
  return {
    hasMoved: (live) =>
      guards.some(({ inputs, declaredInputs: wanted }) => lists(wanted(), live) && !lists(inputs, live)),
    isLeaving: (live) =>
      !isKept(live) &&
      !guards.some(({ declaredInputs: wanted }) => lists(wanted(), live)) &&
      (guards.some(({ inputs }) => lists(inputs, live)) ||
        going.has(live.metadata.labels?.[partOfLabel] ?? "")),
  };
}

/** A guard lists a cluster-scoped object with the namespace of its chart. */
function lists(guard: DeletionGuardInputs | undefined, { apiVersion, kind, metadata }: KubeObject): boolean {
  return (guard?.objects ?? []).some(
    (each) =>
      each.kind === kind &&
      each.name === metadata.name &&
      groupOf(each.apiVersion) === groupOf(apiVersion) &&
      (metadata.namespace === undefined || each.namespace === metadata.namespace),
  );
}

async function assertNoDataLoss(
  session: Session,
  { objects = [], allowRemoval }: DeletionGuardInputs,
  neighbours: () => Neighbours,
): Promise<void> {
  const [retained, others] = await Promise.all(
    [true, false].map((wanted) =>
      findAllLive(session, objects.filter(({ retained = false }) => retained === wanted).map(objectOf)),
    ),
  );
  // A failed update may have removed an object's keep annotation without updating the guard.
  const doomed = [...(others ?? []), ...(retained ?? []).filter((live) => !isKept(live))];
  const fix = `${redeclareToAllowRemoval}, or ${annotateFix}, to delete data that is not retained. To keep the app in the cluster, remove its Workload from the state with \`pulumi state delete --target-dependents\``;
  const findProblems = async (): Promise<readonly Problem[]> => {
    const { hasMoved, isLeaving } = neighbours();
    const losses = await findLosses(
      session,
      doomed.filter((live) => !hasMoved(live)),
      isLeaving,
    );
    return lossProblems(losses, { allowRemoval, fix: () => fix });
  };
  let problems = await findProblems();
  if (problems.some(({ where }) => where.includes("CustomResourceDefinition "))) {
    await setTimeout(otherGuardsMs, undefined, signalOf(session));
    problems = await findProblems();
  }
  if (problems.length > 0)
    throw new ProblemsError(`remove the app from cluster "${session.cluster}"`, problems);
}

function objectOf({ apiVersion, kind, name, namespace }: GuardedObject): KubeObject {
  return { apiVersion, kind, metadata: { name, ...(namespace !== undefined && { namespace }) } };
}
