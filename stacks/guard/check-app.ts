// Which stored app a declared one is, and on which cluster. Each engine's comparison builds on these checks.
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import type { Problem } from "../../internal/errors.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { scopeBelow } from "../pulumi-internals/urn.ts";
import { declaredAccess, storedAccess } from "./access.ts";
import { checkCredentials, findOnSameCluster } from "./check-cluster.ts";
import { checkClusterData } from "./check-removed.ts";
import { checkNodePortsOfRemoved } from "./node-ports.ts";
import { clusterRenamed, renameUnchecked, throwIfProblems } from "./problems.ts";
import { type AppDeclaration, type DeclaredApp, ProgramRun } from "./program-run.ts";
import type { Removal } from "./removals.ts";
import type { StoredApp, StoredObject } from "./stored-apps.ts";
import { checksOf } from "./stored-checks.ts";

/** An app and the state, side by side. */
export interface Comparison {
  readonly run: ProgramRun;
  readonly app: DeclaredApp;
  /** The same app in the state. */
  readonly own: StoredApp | undefined;
  /** The other stored apps on the same cluster. */
  readonly beside: readonly StoredApp[];
}

/** Declares an app, and finds what the state has on its cluster. Rejects if the state knows that cluster by another ID. */
export async function compareWithState(declaration: AppDeclaration): Promise<Comparison> {
  const run = ProgramRun.current();
  const app = run.declare(declaration);
  await app.complete;
  const stored = await run.stored;
  await run.requireNoFailure();
  if (stored.length === 0) return { run, app, own: undefined, beside: [] };
  const namesake = await findStoredByName(run, app);
  const id = await idOf(app, namesake);
  const isHere = ({ clusterId, cluster }: StoredApp): boolean =>
    clusterId === undefined || id === undefined ? cluster === app.cluster.name : clusterId === id;
  const own = namesake !== undefined && isHere(namesake) ? namesake : undefined;
  if (own === undefined || own.set?.isUnreached === true) {
    const elsewhere = stored.filter(
      (each) => !isHere(each) && (each === namesake || isUndeclared(run, each)),
    );
    const same = await findOnSameCluster(app, elsewhere).catch((error: unknown) => {
      if (!app.engine.toleratesUnreachable || !isUnreachable(error)) throw error;
      // A cluster that the state knows by this ID has not been renamed in this run.
      if (stored.some((each) => isHere(each) && each.set?.isUnreached !== true)) return undefined;
      // Pulumi deletes a replaced set first, and the others only after the program has ended.
      if (namesake !== undefined && own === undefined)
        throwIfAppProblems(app, [renameUnchecked(namesake, app)]);
      for (const other of elsewhere) run.uncompared.set(other, app);
      return undefined;
    });
    if (same !== undefined) throwIfAppProblems(app, [clusterRenamed(same, app)]);
  }
  if (own === undefined && namesake !== undefined)
    throwIfAppProblems(app, await checkReplacedCluster(run, app, namesake));
  return { run, app, own, beside: stored.filter((each) => each !== own && isHere(each)) };
}

/** Finds the stored app that this one continues. An interrupted rename has moved objects to the new name, but not their guard. */
export function continueStored(
  comparison: Comparison,
  taken: readonly StoredObject[] = [],
): StoredApp | undefined {
  const { run, app, own, beside } = comparison;
  const found = own ?? predecessorOf(comparison, taken);
  if (found === undefined) return undefined;
  run.continued.add(found);
  if ((found.guard ?? found.set?.urn) !== undefined) return found;
  const guarded = beside.filter(
    (each) =>
      each.engine === found.engine &&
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

/** Rejects credentials that lead to another cluster than that of the stored apps. */
export async function checkLocation({ run, app, own, beside }: Comparison): Promise<void> {
  // The two engines reach a cluster behind a bastion in different ways.
  const alike = [...(own ? [own] : []), ...beside].filter(({ engine }) => engine === app.engine.name);
  const access = alike.length === 0 ? undefined : await declaredAccess(app);
  if (access !== undefined) await checkCredentials(run, alike, access, app.parent);
}

/** Rejects a node port that an app still holds which the program no longer declares. */
export async function checkFreedNodePorts(
  { run, app, beside }: Comparison,
  before?: StoredApp,
): Promise<void> {
  for (const removed of beside.filter((each) => each !== before && isUndeclared(run, each)))
    throwIfAppProblems(app, await checkNodePortsOfRemoved(app, removed));
}

/** The removal of objects that an app had before, from the cluster that it is declared on. */
export function removalOf(run: ProgramRun, app: DeclaredApp, before: StoredApp): Removal {
  const { workload, allowRemoval, parent: row } = app;
  const consent = `Set allowRemoval: true on workload "${workload}"`;
  return { run, app: before, neighbours: [], access: () => declaredAccess(app), allowRemoval, consent, row };
}

export function throwIfAppProblems({ workload, cluster }: DeclaredApp, problems: readonly Problem[]): void {
  throwIfProblems(`deploy workload "${workload}" on cluster "${cluster.name}"`, problems);
}

export function isUndeclared(run: ProgramRun, stored: StoredApp): boolean {
  const { label, set } = stored;
  const awaitsWave = set?.isReserved === true && run.unreleased.has(label);
  return run.declaredAs(label).length === 0 && !awaitsWave && !run.leavesAlone(stored);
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

/**
 * The stored app with the same cluster and workload names. Its parent may differ, unless several apps have those names.
 */
async function findStoredByName(run: ProgramRun, app: DeclaredApp): Promise<StoredApp | undefined> {
  const scope = scopeBelow((await promiseOf(app.parent.urn)) ?? "");
  const namesakes = await run.storedAs(app.label);
  const isAlone = run.declaredAs(app.label).length === 1 && namesakes.length === 1;
  return namesakes.find((each) => each.scope === scope || isAlone);
}

/** The stored app that was renamed to this one, and that the program no longer declares. */
function predecessorOf(
  { run, app, beside }: Comparison,
  taken: readonly StoredObject[],
): StoredApp | undefined {
  const inherited = new Set(taken);
  const free = beside.filter((each) => isUndeclared(run, each) && !run.continued.has(each));
  return (
    free.find(({ workload }) => workload === app.workload || app.formerNames?.includes(workload) === true) ??
    free.find(({ objects }) => objects.some((each) => inherited.has(each)))
  );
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
  const removal = { ...removalOf(run, app, before), access: () => storedAccess(before) };
  return checksOf(before).checkMovedAway(removal, app.namespace);
}
