import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import { type Inventory, partOfLabel, setId } from "../../../../delivery/inventory/apply-set.ts";
import { findAllLive } from "../../../../delivery/inventory/live-state.ts";
import type { Problem } from "../../../../internal/errors.ts";
import { keyOf } from "../../../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { isKept } from "../../../../internal/kube/model/retention.ts";
import { declaredAccess, warnIfUnreachable, withClusterSession } from "../../../guard/access.ts";
import {
  checkFreedNodePorts,
  checkLocation,
  compareWithState,
  type Comparison,
  continueStored,
  isUndeclared,
  removalOf,
  throwIfAppProblems,
} from "../../../guard/check-app.ts";
import { migrationRequest } from "../../../guard/migration.ts";
import { dropMovedHooks, lostCharts, movedReleases } from "../../../guard/moved-charts.ts";
import {
  aliasMovesApp,
  engineChanged,
  inventoryTaken,
  needsWholeRun,
  stateDeleteCommand,
  stillDeclared,
} from "../../../guard/problems.ts";
import type { AppDeclaration, DeclaredApp, ProgramRun } from "../../../guard/program-run.ts";
import type { StoredApp } from "../../../guard/stored-apps.ts";
import { storedSet } from "../../../guard/stored-set.ts";
import type { AppFacts } from "../../../provider/core/stack-facts.ts";
import { factsAbout } from "./app-facts.ts";

/** What the state has of a set. */
export interface PreviousSet {
  /** The URNs of its resources become aliases, so that a rename deletes nothing. */
  readonly before: StoredApp | undefined;
  /** The inventory that the set keeps, even if its Workload was renamed. */
  readonly inventory: Inventory;
  /** The Helm releases that the app loses to another one. */
  readonly moved: readonly string[];
  /** From `factsAbout`. */
  readonly facts: AppFacts | undefined;
}

/** Compares an app with the stack's state before its set is registered. The provider checks its owner and its pruning. */
export async function compareSet(declaration: AppDeclaration, wanted: Inventory): Promise<PreviousSet> {
  const comparison = await compareWithState(declaration);
  const { run, app, own, beside } = comparison;
  const before = continueStored(comparison);
  // A set deletes objects while the program runs, so it must first know the apps to which they may have moved.
  if (before !== undefined && !pulumi.runtime.isDryRun())
    await run.awaitWorkloads(beside.filter((each) => each !== before && !run.leavesAlone(each)));
  if (run.updatesAlone(app.workload)) throwIfAppProblems(app, await checkAlone(comparison, before));
  await checkLocation(comparison);
  const inventory = before?.inventory?.namespace === wanted.namespace ? before.inventory : wanted;
  const others = beside.filter((each) => each !== before);
  const holder = others.find(
    (each) => each.set && each.workload !== app.workload && isDeepStrictEqual(each.inventory, inventory),
  );
  if (holder !== undefined) throwIfAppProblems(app, [inventoryTaken(holder.workload, inventory)]);
  if (before !== undefined) throwIfAppProblems(app, await checkChange(comparison, before, inventory));
  throwIfAppProblems(app, checkJoiningSet(comparison));
  await checkFreedNodePorts(comparison, before);
  await dropMovedHooks(run, app, own === undefined ? others : [own, ...beside]);
  const moved = own === undefined ? [] : await movedReleases(run, own);
  return { before, inventory, moved, facts: await factsAbout(comparison) };
}

/** Reports the changes with which a set would delete objects, instead of keeping them for a whole run. */
async function checkAlone(
  { run, app, own, beside }: Comparison,
  before: StoredApp | undefined,
): Promise<readonly Problem[]> {
  const former = before ?? (await run.storedAs(app.label)).find((each) => run.continued.has(each));
  if (former === undefined) {
    if ((await run.stored).some(({ workload }) => workload === app.workload)) return [];
    const change = `the program no longer declares it while "${app.workload}" is new, as after a rename`;
    return (await run.awaitWorkloads(beside)).map((dropped) => needsWholeRun(dropped, change));
  }
  if (former !== own || former.label !== app.label)
    return [needsWholeRun(former, "the app's cluster has changed")];
  if ((own.inventory?.namespace ?? app.namespace) !== app.namespace)
    return [needsWholeRun(own, "the app's namespace has changed")];
  return lostCharts(run, own).map(({ id }) => needsWholeRun(own, `the app has lost the chart "${id}"`));
}

async function checkChange(
  { run, app }: Comparison,
  before: StoredApp,
  inventory: Inventory,
): Promise<readonly Problem[]> {
  if (before.objects.length > 0 && migrationRequest() === undefined) return [engineChanged(before)];
  const namespace = before.set?.target?.inventory.namespace ?? app.namespace;
  if (namespace === app.namespace) return checkLeavingSet(run, app, inventory);
  if (before.workload !== app.workload) return [aliasMovesApp(before, namespace)];
  // A set in another namespace replaces the old one, which is deleted first.
  const neighbours = run.declared.filter((each) => each !== app && each.cluster.name === app.cluster.name);
  return storedSet.checkMovedAway({ ...removalOf(run, app, before), neighbours });
}

/** Reports objects that a set would adopt while Pulumi deletes them from Workloads with the engine "objects". */
function checkJoiningSet({ run, app, own, beside }: Comparison): readonly Problem[] {
  // An undeclared app may still be declared after an `await`. If the set is in the state too, the two have coexisted
  // before.
  const others = beside.filter((each) => own === undefined || !isUndeclared(run, each));
  return others.flatMap(({ objects }) =>
    objects
      .filter(({ key, isRetained }) => !isRetained && app.wanted.has(key))
      .filter(({ key }) => !withOtherEngine(run, app).some(({ wanted }) => wanted.has(key)))
      .map(({ key, urn }) => stillDeclared(key, app, stateDeleteCommand([urn]))),
  );
}

/**
 * Reports members that a set would prune while a Workload with the engine "objects" on the same cluster declares them.
 */
async function checkLeavingSet(
  run: ProgramRun,
  app: DeclaredApp,
  inventory: Inventory,
): Promise<readonly Problem[]> {
  const isMember = ({ metadata }: KubeObject): boolean => metadata.labels?.[partOfLabel] === setId(inventory);
  const neighbours = withOtherEngine(run, app);
  const suspects: KubeObject[] = [];
  for (const { label, wanted, objects } of neighbours) {
    // Objects that the state shows are not members need no request.
    const stored = (await run.storedAs(label)).flatMap((each) => each.objects);
    const settled = new Set(stored.filter(({ live }) => !isMember(live)).map(({ key }) => wanted.get(key)));
    suspects.push(...objects.filter((object) => !settled.has(object)));
  }
  const access = suspects.length === 0 ? undefined : await declaredAccess(app);
  if (access === undefined) return [];
  const found = await withClusterSession(access, (session) => findAllLive(session, suspects)).catch(
    warnIfUnreachable(`whether "${app.label}" would delete objects that have moved to the "objects" engine`),
  );
  return (found ?? []).flatMap((live) => {
    const key = keyOf(live);
    const other = neighbours.find(({ wanted }) => wanted.has(key));
    if (other === undefined || !isMember(live) || isKept(live) || app.wanted.has(key)) return [];
    const { kind, metadata } = live;
    const where = metadata.namespace === undefined ? "" : ` --namespace ${metadata.namespace}`;
    return [
      stillDeclared(
        key,
        other,
        `kubectl annotate${where} ${kind} ${metadata.name} cli-utils.sigs.k8s.io/on-remove=keep`,
      ),
    ];
  });
}

function withOtherEngine(run: ProgramRun, app: DeclaredApp): readonly DeclaredApp[] {
  return run.declared.filter(
    ({ cluster, engine }) => engine !== app.engine && cluster.name === app.cluster.name,
  );
}
