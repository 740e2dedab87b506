import { isHook } from "../../../../delivery/hooks.ts";
import type { Declaration } from "../../../../delivery/inventory/siblings.ts";
import { createsCluster } from "../../../cluster/cluster.ts";
import { inventoryFor, inventoryOf } from "../../../guard/access.ts";
import type { Comparison } from "../../../guard/check-app.ts";
import type { DeclaredApp, ProgramRun } from "../../../guard/program-run.ts";
import type { StoredApp } from "../../../guard/stored-apps.ts";
import type { AppFacts, ReleaseFacts, SetOnCluster, StackFacts } from "../../../provider/core/stack-facts.ts";
import { isMocked } from "../../../pulumi-internals/current-run.ts";
import { writeSharedFacts } from "./facts-file.ts";

/** What only the program can tell the provider about the surroundings of a set. Undefined if there is nothing. */
export async function factsAbout(comparison: Comparison): Promise<AppFacts | undefined> {
  const { only, undeployed } = comparison.run;
  const facts: AppFacts = {
    ownsCluster: createsCluster(comparison.app.cluster),
    ...(await siblingsOf(comparison)),
    ...(comparison.app.isLocked === true && { nextRelease: declarationOf(comparison.app) }),
    ...((only?.others.length ?? 0) + undeployed.size > 0 && { isPartial: true }),
  };
  return Object.values(facts).some(Boolean) ? facts : undefined;
}

/** A set's input `stackFacts`. Undefined if there is nothing to tell. */
export function factsInput(app: AppFacts | undefined, release: ReleaseFacts): string | undefined {
  if (isMocked() || (app === undefined && Object.keys(release).length === 0)) return undefined;
  return JSON.stringify({ others: [], ...(app && { app }), release } satisfies StackFacts);
}

/** All sets of a cluster get the same list, so it is passed once, and each set names its own entries. */
async function siblingsOf({ run, app, own, beside }: Comparison): Promise<Pick<AppFacts, "siblings">> {
  const here = new Set([own, ...beside]);
  const stored = (await run.stored).filter((each) => here.has(each) && each.set !== undefined);
  const declared = [...run.declared, ...run.unreleased.values()].filter(
    ({ cluster, engine }) => cluster.name === app.cluster.name && engine === app.engine,
  );
  const isOwn = [
    ...stored.map((each) => each === own),
    ...declared.map(({ parent }) => parent === app.parent),
  ];
  if (isMocked() || isOwn.every(Boolean)) return {};
  const file = await fileWith(run, app.cluster, stored, declared);
  return { siblings: { file, except: isOwn.flatMap((is, index) => (is ? [index] : [])) } };
}

/** The last list of each cluster, and the apps that it was made from. */
const lists = new WeakMap<object, { readonly apps: readonly object[]; readonly file: Promise<string> }>();

function fileWith(
  run: ProgramRun,
  cluster: object,
  stored: readonly StoredApp[],
  declared: readonly DeclaredApp[],
): Promise<string> {
  const [apps, last] = [[...stored, ...declared], lists.get(cluster)];
  if (last?.apps.length === apps.length && last.apps.every((each, index) => each === apps[index]))
    return last.file;
  const file = writeSharedFacts([
    ...stored.map((each) => storedSet(run, each)),
    ...declared.map(declaredSet),
  ]);
  lists.set(cluster, { apps, file });
  return file;
}

/** It may have been removed from the program, or have an inventory from before a rename. */
function storedSet(run: ProgramRun, stored: StoredApp): SetOnCluster {
  return {
    name: stored.workload,
    inventory: inventoryOf(stored),
    ownerId: stored.location.ownerId ?? "",
    objects: [],
    isLocked: run.leavesAlone(stored) || run.declaredAs(stored.label).some(({ isLocked }) => isLocked),
  };
}

function declaredSet(app: DeclaredApp): SetOnCluster {
  const inventory = inventoryFor(app.workload, app.namespace);
  return { ...declarationOf(app), inventory, ownerId: "", isLocked: app.isLocked === true };
}

function declarationOf({ workload, wanted, provisional }: DeclaredApp): Declaration {
  return {
    name: workload,
    // A set creates its Helm hooks only when they are due, so it would never take those over.
    objects: [...wanted].flatMap(([key, object]) => (isHook(object) ? [] : [key])),
    ...(provisional && { charts: provisional.unrendered.map(({ id }) => id) }),
  };
}
