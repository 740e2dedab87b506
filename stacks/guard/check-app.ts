import { isDeepStrictEqual } from "node:util";
import type { Inventory } from "../../delivery/inventory/apply-set.ts";
import type { Problem } from "../../internal/errors.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { declaredAccess, storedAccess } from "./access.ts";
import { checkJoiningSet, checkLeavingSet } from "./between-engines.ts";
import { checkCredentials } from "./check-cluster.ts";
import { checkOwner } from "./check-owner.ts";
import { aliasMovesApp, clusterRenamed, engineChanged, inventoryTaken, throwIfProblems } from "./problems.ts";
import { checkClusterData, checkObjects, checkSet, type Deleted, type Removal } from "./removals.ts";
import { dropMovedHooks, movedReleases } from "./moved-charts.ts";
import { isReplaced } from "./replaced.ts";
import { type AppDeclaration, type DeclaredApp, ProgramRun } from "./program-run.ts";
import { findOnSameCluster } from "./same-cluster.ts";
import { scopeBelow } from "../pulumi-internals/urn.ts";
import type { StoredApp, StoredObject } from "./stored-apps.ts";
import { pinGroups, pinOf } from "../provider/apps/pinned-objects.ts";
import { holdPins } from "./deletion-guard.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { checkForbiddenChanges } from "./forbidden-changes.ts";
import { checkNodePortsOfRemoved } from "./node-ports.ts";

/** The URNs of an app's resources in the state. They become aliases, so that a rename deletes nothing. */
export interface PreviousUrns {
  readonly objects: ReadonlyMap<KubeObject, string>;
  readonly set: string | undefined;
  readonly guard: string | undefined;
  /** The inventory that a set keeps, even if its Workload was renamed. */
  readonly inventory: Inventory | undefined;
  /** The Helm releases that the app loses to another one. */
  readonly movedReleases?: readonly string[];
}

/** What the state has of an app of the "objects" engine. */
export interface StoredObjects {
  /** By the object that the program declares in its place. */
  readonly kept: ReadonlyMap<KubeObject, StoredObject>;
  /** The objects that Pulumi deletes from the cluster. */
  readonly dropped: readonly StoredObject[];
}

/**
 * Compares an app with the stack's state before any of its resources is registered. It rejects if the app is on another
 * cluster or belongs to another stack, or if Pulumi would delete data without consent or objects that the program still
 * declares.
 */
export function checkApp(declaration: AppDeclaration): Promise<PreviousUrns & StoredObjects> {
  const run = ProgramRun.current();
  return check(run, run.declare(declaration));
}

/** An app and the state, side by side. */
interface Comparison {
  readonly run: ProgramRun;
  readonly app: DeclaredApp;
  /** The same app in the state. */
  readonly own: StoredApp | undefined;
  /** The other stored apps on the same cluster. */
  readonly beside: readonly StoredApp[];
}

async function check(run: ProgramRun, app: DeclaredApp): Promise<PreviousUrns & StoredObjects> {
  await app.complete;
  const comparison = await compare(run, app);
  const taken = matchObjects(comparison);
  const before = continueStored(comparison, taken);
  await checkLocation(comparison, before);
  if (before !== undefined) throwIfAppProblems(app, await checkChange(comparison, before, taken));
  // An undeclared app may still be declared after an `await`. If the set is in the state too, the two have coexisted
  // before.
  const others = comparison.beside.filter((each) => comparison.own === undefined || !isUndeclared(run, each));
  if (app.set !== undefined) throwIfAppProblems(app, checkJoiningSet(run, app, others));
  const { own, beside } = comparison;
  for (const removed of beside.filter((each) => each !== before && isUndeclared(run, each)))
    throwIfAppProblems(app, await checkNodePortsOfRemoved(app, removed));
  await dropMovedHooks(
    run,
    app,
    own === undefined ? beside.filter((each) => each !== before) : [own, ...beside],
  );
  const isDeclared = (key: string): boolean =>
    run.declared.some(({ cluster, wanted }) => cluster.name === app.cluster.name && wanted.has(key));
  const objects = new Map([...taken].map(([object, { urn }]) => [object, urn]));
  return {
    objects,
    kept: taken,
    dropped: (before?.objects ?? []).filter(({ key, isRetained }) => !isRetained && !isDeclared(key)),
    set: before?.set?.urn,
    guard: before?.guard,
    inventory: keptInventory(app, before),
    movedReleases: own === undefined ? [] : await movedReleases(run, own),
  };
}

/** Rejects another cluster, another stack's app, and another set's inventory. */
async function checkLocation(
  { run, app, own, beside }: Comparison,
  before: StoredApp | undefined,
): Promise<void> {
  // The two engines reach a cluster behind a bastion in different ways.
  const alike = [...(own ? [own] : []), ...beside].filter(
    ({ set }) => (set === undefined) === (app.set === undefined),
  );
  const access = alike.length === 0 ? undefined : await declaredAccess(app);
  if (access !== undefined) await checkCredentials(run, alike, access, app.parent);
  await checkOwner(app, before, beside);
  const inventory = keptInventory(app, before);
  const holder = alike.find(
    (each) =>
      each !== before && each.workload !== app.workload && isDeepStrictEqual(each.inventory, inventory),
  );
  if (inventory && holder) throwIfAppProblems(app, [inventoryTaken(holder.workload, inventory)]);
}

function keptInventory({ set }: DeclaredApp, before: StoredApp | undefined): Inventory | undefined {
  return set && before?.inventory?.namespace === set.namespace ? before.inventory : set;
}

/** Finds what the state has on the app's cluster. Rejects if the state knows that cluster by another ID. */
async function compare(run: ProgramRun, app: DeclaredApp): Promise<Comparison> {
  const stored = await run.stored;
  if (stored.length === 0) return { run, app, own: undefined, beside: [] };
  const namesake = await findStoredByName(run, app);
  const id = await idOf(app, namesake);
  const isHere = ({ clusterId, cluster }: StoredApp): boolean =>
    clusterId === undefined || id === undefined ? cluster === app.cluster.name : clusterId === id;
  const own = namesake !== undefined && isHere(namesake) ? namesake : undefined;
  if (own === undefined) {
    const elsewhere = stored.filter(
      (each) => !isHere(each) && (each === namesake || isUndeclared(run, each)),
    );
    const same = await findOnSameCluster(app, elsewhere);
    if (same !== undefined) throwIfAppProblems(app, [clusterRenamed(same, app)]);
    if (namesake !== undefined) throwIfAppProblems(app, await checkReplacedCluster(run, app, namesake));
  }
  return { run, app, own, beside: stored.filter((each) => each !== own && isHere(each)) };
}

/**
 * A managed cluster's ID comes from its cloud, so an unknown ID in a preview means that the cluster is being replaced.
 */
async function idOf({ cluster }: DeclaredApp, namesake: StoredApp | undefined): Promise<string | undefined> {
  return (
    (await promiseOf(cluster.clusterId)) ??
    (cluster.destroyedWith === undefined ? namesake?.clusterId : "new")
  );
}

function throwIfAppProblems({ workload, cluster }: DeclaredApp, problems: readonly Problem[]): void {
  throwIfProblems(`deploy workload "${workload}" on cluster "${cluster.name}"`, problems);
}

/**
 * The stored app with the same cluster and workload names. Its parent may differ, unless several apps have those names.
 */
async function findStoredByName(run: ProgramRun, app: DeclaredApp): Promise<StoredApp | undefined> {
  const scope = scopeBelow((await promiseOf(app.parent.urn)) ?? "");
  const namesakes = await run.storedAs(app.label);
  const isAlone = run.declaredAs(app.label).length === 1 && namesakes.length === 1;
  return namesakes.find((each) => each.scope === scope || isAlone);
}

/**
 * Matches each declared object with a stored one: the app's own, or one that another app on the cluster has dropped.
 */
function matchObjects({ run, app, own, beside }: Comparison): ReadonlyMap<KubeObject, StoredObject> {
  const taken = new Map<KubeObject, StoredObject>();
  if (app.set !== undefined) return taken;
  const released = beside.flatMap(({ label, objects }) =>
    objects.filter(
      ({ key }) => !run.declaredAs(label).some(({ wanted, set }) => set !== undefined || wanted.has(key)),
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

/** Finds the stored app that this one continues. An interrupted rename has moved objects to the new name, but not their guard. */
function continueStored(
  comparison: Comparison,
  taken: ReadonlyMap<KubeObject, StoredObject>,
): StoredApp | undefined {
  const { run, app, own, beside } = comparison;
  const found = own ?? predecessorOf(comparison, taken);
  if (found === undefined) return undefined;
  run.continued.add(found);
  if (found.guard !== undefined || found.set !== undefined) return found;
  const guarded = beside.filter(
    (each) =>
      each.set === undefined &&
      each.inventory?.namespace === app.namespace &&
      isUndeclared(run, each) &&
      !run.continued.has(each),
  );
  const rest =
    predecessorOf({ ...comparison, beside: guarded }, taken) ??
    guarded.find(({ objects }) => objects.length === 0);
  if (rest === undefined) return found;
  run.continued.add(rest);
  return { ...rest, objects: [...found.objects, ...rest.objects] };
}

/** The stored app that was renamed to this one, and that the program no longer declares. */
function predecessorOf(
  { run, app, beside }: Comparison,
  taken: ReadonlyMap<KubeObject, StoredObject>,
): StoredApp | undefined {
  const inherited = new Set(taken.values());
  const free = beside.filter((each) => isUndeclared(run, each) && !run.continued.has(each));
  return (
    free.find(({ workload }) => workload === app.workload || app.formerNames?.includes(workload) === true) ??
    free.find(({ objects }) => objects.some((each) => inherited.has(each)))
  );
}

async function checkChange(
  { run, app }: Comparison,
  before: StoredApp,
  taken: ReadonlyMap<KubeObject, StoredObject>,
): Promise<readonly Problem[]> {
  if (app.set === undefined ? before.set !== undefined : before.objects.length > 0)
    return [engineChanged(before)];
  const neighbours = run.declared.filter(({ cluster }) => cluster.name === app.cluster.name);
  const removal = { ...removalOf(run, app, before), neighbours, access: () => declaredAccess(app) };
  const namespace = before.set?.target?.inventory.namespace ?? app.namespace;
  if (namespace !== app.namespace && before.workload !== app.workload)
    return [aliasMovesApp(before, namespace)];
  // A set in another namespace replaces the old one, which is deleted first.
  if (namespace !== app.namespace)
    return checkSet({ ...removal, neighbours: [], allowRemoval: before.allowRemoval });
  const inventory = keptInventory(app, before);
  if (inventory !== undefined) return checkLeavingSet(run, app, inventory);
  const deleted = await deletedBy(app, removal, taken);
  await holdPins(
    before.guard,
    app.allowRemoval ? ["namespaces"] : pinGroups,
    app.parent,
    pinsOfReplaced(deleted),
  );
  const losses = await checkObjects(removal, deleted);
  const dropped = deleted.flatMap(({ object, successor }) => (successor === undefined ? [object.live] : []));
  return losses.length > 0 ? losses : checkForbiddenChanges(app, taken, dropped);
}

function pinsOfReplaced(deleted: readonly Deleted[]): readonly string[] {
  return deleted.flatMap(({ successor }) => (successor && pinOf(successor)) ?? []);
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
    (each) => each !== from && each.set === undefined && each.wanted.has(key),
  )) {
    const stored = await run.storedAs(other.label);
    if (!stored.some(({ objects }) => objects.some((each) => each.key === key))) return true;
  }
  return false;
}

/**
 * For a different cluster under the same name: Pulumi deletes either the app from the old cluster, or the old cluster
 * itself.
 */
async function checkReplacedCluster(
  run: ProgramRun,
  app: DeclaredApp,
  before: StoredApp,
): Promise<readonly Problem[]> {
  run.continued.add(before);
  if (before.ownCluster !== undefined) {
    const fix = `Cluster "${before.cluster}" would be replaced by an empty one. Undo the change that replaces it, or set allowRemoval: true on workload "${app.workload}"`;
    return app.allowRemoval ? [] : checkClusterData(before, fix);
  }
  const removal = {
    ...removalOf(run, app, before),
    neighbours: [],
    access: () => storedAccess(before),
  };
  if (before.set !== undefined)
    return checkSet({ ...removal, allowRemoval: before.allowRemoval }, app.namespace);
  return checkObjects(
    removal,
    before.objects.map((object) => ({ object })),
  );
}

function removalOf(
  run: ProgramRun,
  app: DeclaredApp,
  before: StoredApp,
): Omit<Removal, "neighbours" | "access"> {
  const consent = `Set allowRemoval: true on workload "${app.workload}"`;
  return { run, app: before, allowRemoval: app.allowRemoval, consent, row: app.parent };
}

function isUndeclared(run: ProgramRun, { label }: StoredApp): boolean {
  return run.declaredAs(label).length === 0;
}
