import * as pulumi from "@pulumi/pulumi";
import type { Problem } from "../../../../internal/errors.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import {
  checkFreedNodePorts,
  checkLocation,
  compareWithState,
  type Comparison,
  continueStored,
  removalOf,
  throwIfAppProblems,
} from "../../../guard/check-app.ts";
import { engineChanged } from "../../../guard/problems.ts";
import type { AppDeclaration, DeclaredApp, ProgramRun } from "../../../guard/program-run.ts";
import type { Removal } from "../../../guard/removals.ts";
import type { StoredApp, StoredObject } from "../../../guard/stored-apps.ts";
import { checkObjects, type Deleted } from "../../../guard/stored-objects.ts";
import { type PinGroup, pinGroups, pinOf } from "../../../provider/apps/pinned-objects.ts";
import { version } from "../../../provider/version.ts";
import { isMocked } from "../../../pulumi-internals/current-run.ts";
import { checkOwner } from "./check-owner.ts";
import { checkForbiddenChanges } from "./forbidden-changes.ts";
import { isReplaced } from "./replaced.ts";

/** What the state has of an app of the "objects" engine. */
export interface StoredObjects {
  /** By the object that the program declares in its place. */
  readonly kept: ReadonlyMap<KubeObject, StoredObject>;
  /** The objects that Pulumi deletes from the cluster. */
  readonly dropped: readonly StoredObject[];
  /** The URN of its guard. */
  readonly guard: string | undefined;
}

/**
 * Compares an app with the stack's state before any of its resources is registered. It rejects if the app is on another
 * cluster or belongs to another stack, or if Pulumi would delete data without consent or objects that the program still
 * declares.
 */
export async function compareObjects(declaration: AppDeclaration): Promise<StoredObjects> {
  const comparison = await compareWithState(declaration);
  const { run, app, beside } = comparison;
  const kept = matchObjects(comparison);
  const before = continueStored(comparison, [...kept.values()]);
  await checkLocation(comparison);
  await checkOwner(app, before, beside);
  if (before !== undefined) throwIfAppProblems(app, await checkChange(comparison, before, kept));
  await checkFreedNodePorts(comparison, before);
  const isDeclared = (key: string): boolean =>
    run.declared.some(({ cluster, wanted }) => cluster.name === app.cluster.name && wanted.has(key));
  const dropped = (before?.objects ?? []).filter(({ key, isRetained }) => !isRetained && !isDeclared(key));
  return { kept, dropped, guard: before?.guard };
}

/** Sets which objects of a stored app Pulumi must not replace. `guard` is the URN of its guard in the state. */
export async function holdPins(
  guard: string | undefined,
  held: readonly PinGroup[],
  parent: pulumi.Resource,
  except: readonly string[] = [],
): Promise<void> {
  if (guard === undefined || isMocked()) return;
  await pulumi.runtime.invoke("keelson:index:holdPins", { guard, held, except }, { parent, version });
}

/**
 * Matches each declared object with a stored one: the app's own, or one that another app on the cluster has dropped.
 */
function matchObjects({ run, app, own, beside }: Comparison): ReadonlyMap<KubeObject, StoredObject> {
  const taken = new Map<KubeObject, StoredObject>();
  const released = beside.flatMap(({ label, objects }) =>
    objects.filter(
      ({ key }) =>
        !run.declaredAs(label).some(({ wanted, engine }) => engine !== app.engine || wanted.has(key)),
    ),
  );
  for (const stored of [...(own?.objects ?? []), ...released]) {
    const object = app.wanted.get(stored.key);
    if (object === undefined || taken.has(object) || run.carried.has(stored.urn)) continue;
    taken.set(object, stored);
    run.carried.add(stored.urn);
  }
  return taken;
}

async function checkChange(
  { run, app }: Comparison,
  before: StoredApp,
  taken: ReadonlyMap<KubeObject, StoredObject>,
): Promise<readonly Problem[]> {
  if (before.engine !== app.engine.name) return [engineChanged(before)];
  const neighbours = run.declared.filter(({ cluster }) => cluster.name === app.cluster.name);
  const removal = { ...removalOf(run, app, before), neighbours };
  const deleted = await deletedBy(app, removal, taken);
  const replacedPins = deleted.flatMap(({ successor }) => (successor && pinOf(successor)) ?? []);
  await holdPins(before.guard, app.allowRemoval ? ["namespaces"] : pinGroups, app.parent, replacedPins);
  const losses = await checkObjects(removal, deleted);
  const dropped = deleted.flatMap(({ object, successor }) => (successor === undefined ? [object.live] : []));
  return losses.length > 0 ? losses : checkForbiddenChanges(app, taken, dropped);
}

/** The objects that an app drops, and those that its changes replace. */
async function deletedBy(
  app: DeclaredApp,
  { run, app: before, neighbours }: Removal,
  taken: ReadonlyMap<KubeObject, StoredObject>,
): Promise<readonly Deleted[]> {
  const deleted: Deleted[] = [];
  for (const object of before.objects)
    if (!run.carried.has(object.urn) && !(await movesTo(run, neighbours, app, object)))
      deleted.push({ object });
  for (const [successor, object] of taken)
    if (await isReplaced(object.inputs, successor, app.late)) deleted.push({ object, successor });
  return deleted;
}

/**
 * Whether another app will take over an object. That app's check may be waiting for this one, so its result is not
 * used.
 */
async function movesTo(
  run: ProgramRun,
  neighbours: readonly DeclaredApp[],
  from: DeclaredApp,
  { key }: StoredObject,
): Promise<boolean> {
  for (const other of neighbours.filter(
    (each) => each !== from && each.engine === from.engine && each.wanted.has(key),
  )) {
    const stored = await run.storedAs(other.label);
    if (!stored.some(({ objects }) => objects.some((each) => each.key === key))) return true;
  }
  return false;
}
