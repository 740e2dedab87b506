import { setTimeout } from "node:timers/promises";
import { idLabel, type Inventory, partOfLabel, setId } from "../../../delivery/inventory/apply-set.ts";
import { findCascade } from "../../../delivery/deletion/cascade.ts";
import type { IsLeaving } from "../../../delivery/deletion/data-loss.ts";
import { annotateFix, lossProblems, sharedFix } from "../../../delivery/deletion/describe-losses.ts";
import { findAllLive } from "../../../delivery/inventory/live-state.ts";
import { groupOf } from "../../../internal/kube/model/object-id.ts";
import { isKept } from "../../../internal/kube/model/retention.ts";
import { type Session, signalOf } from "../../../delivery/api/session.ts";
import { type Problem, ProblemsError } from "../../../internal/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { redeclareToAllowRemoval } from "../core/consent.ts";
import type { Call } from "../core/resource.ts";
import type { AppliedSetInputs } from "./set-properties.ts";

/** The inputs of a DeletionGuard that decide what an app of the "objects" engine may delete. */
export interface GuardedObjects {
  /** Unknown in the preview of a new cluster. */
  readonly clusterId?: string;
  readonly allowRemoval: boolean;
  /** Undefined with the engine "set". */
  readonly objects?: readonly GuardedObject[];
  /** Where the owner of an app of the engine "objects" is recorded. */
  readonly inventory?: Inventory;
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

/**
 * Pulumi deletes independent guards in parallel. This is how long to wait for the guard of the app that owns the
 * contents of a CRD or Namespace.
 */
const otherGuardsMs = 1000;

/** What this run does with the other apps on a cluster. Without that knowledge, the check only refuses more. */
interface Neighbours {
  /** Whether another app has taken over an object, so that Pulumi does not delete it. */
  readonly hasMoved: (live: KubeObject) => boolean;
  readonly isLeaving: IsLeaving;
}

function neighboursOf(recorded: Call["recorded"], { clusterId }: GuardedObjects): Neighbours {
  const guards = recorded<GuardedObjects, object>({ type: "keelson:index:DeletionGuard" }).filter(
    ({ inputs }) => inputs.clusterId === clusterId,
  );
  const sets = recorded<AppliedSetInputs, object>({ type: "keelson:index:AppliedSet" }).filter(
    ({ inputs }) => inputs.clusterId === clusterId,
  );
  const apps = [...sets, ...guards];
  const idsOf = (some: typeof apps): readonly string[] =>
    some.flatMap(({ inputs: { inventory } }) => (inventory === undefined ? [] : [setId(inventory)]));
  const staying = new Set(idsOf(apps.filter((app) => app.isDeclared())));
  const going = new Set(idsOf(apps).filter((id) => !staying.has(id)));
  return {
    hasMoved: (live) =>
      guards.some(({ inputs, declaredInputs: wanted }) => lists(wanted(), live) && !lists(inputs, live)),
    isLeaving: (live) =>
      !isKept(live) &&
      !guards.some(({ declaredInputs: wanted }) => lists(wanted(), live)) &&
      (guards.some(({ inputs }) => lists(inputs, live)) ||
        [partOfLabel, idLabel].some((label) => going.has(live.metadata.labels?.[label] ?? ""))),
  };
}

/** A guard lists a cluster-scoped object with the namespace of its chart. */
function lists(guard: GuardedObjects | undefined, { apiVersion, kind, metadata }: KubeObject): boolean {
  return (guard?.objects ?? []).some(
    (each) =>
      each.kind === kind &&
      each.name === metadata.name &&
      groupOf(each.apiVersion) === groupOf(apiVersion) &&
      (metadata.namespace === undefined || each.namespace === metadata.namespace),
  );
}

/** @throws ProblemsError if deleting an app's objects would delete data without consent, or another app's objects */
export async function assertNoDataLoss(
  { recorded }: Call,
  session: Session,
  guard: GuardedObjects,
): Promise<void> {
  const { objects = [], allowRemoval } = guard;
  const [retained, others] = await Promise.all(
    [true, false].map((wanted) =>
      findAllLive(session, objects.filter(({ retained = false }) => retained === wanted).map(objectOf)),
    ),
  );
  // A failed update may have removed an object's keep annotation without updating the guard.
  const toDelete = [...(others ?? []), ...(retained ?? []).filter((live) => !isKept(live))];
  const consent = `${redeclareToAllowRemoval}, or ${annotateFix}, to delete data that is not retained`;
  const fix = (_object: string, isShared: boolean): string =>
    `${isShared ? sharedFix : consent}. To keep the app in the cluster, remove its Workload from the state with \`pulumi state delete --target-dependents\``;
  const findProblems = async (): Promise<readonly Problem[]> => {
    const { hasMoved, isLeaving } = neighboursOf(recorded, guard);
    const losses = await findCascade(
      session,
      toDelete.filter((live) => !hasMoved(live)),
      { isLeaving },
    );
    return lossProblems(losses, { allowRemoval, fix });
  };
  let problems = await findProblems();
  if (problems.some(({ where }) => /(^Namespace|CustomResourceDefinition) /u.test(where))) {
    await setTimeout(otherGuardsMs, undefined, signalOf(session));
    problems = await findProblems();
  }
  if (problems.length > 0)
    throw new ProblemsError(`remove the app from cluster "${session.cluster}"`, problems);
}

export function objectOf({ apiVersion, kind, name, namespace }: GuardedObject): KubeObject {
  return { apiVersion, kind, metadata: { name, ...(namespace !== undefined && { namespace }) } };
}
