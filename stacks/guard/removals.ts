import * as pulumi from "@pulumi/pulumi";
import { partOfLabel, setId } from "../../delivery/inventory/apply-set.ts";
import { findLossesOf, type IsLeaving, type Loss } from "../../delivery/deletion/data-loss.ts";
import {
  annotateFix,
  describeDeleted,
  describeKept,
  lossProblems,
} from "../../delivery/deletion/describe-losses.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { planRemoval } from "../../delivery/apply/remove.ts";
import { allowsDeletion, isKept } from "../../internal/kube/model/retention.ts";
import type { UninstallPlan } from "../../delivery/plan/uninstall-plan.ts";
import type { Problem } from "../../internal/errors.ts";
import type { RecordedAccess } from "../../fleet/store/stack-records.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { deletesUnreachable, withRemovalAdvice } from "../provider/core/consent.ts";
import { skippedDeleteHooks } from "../provider/core/skipped-hooks.ts";
import { currentStackId } from "../sdk/current-stack.ts";
import { openReleases } from "../state/releases.ts";
import { movedReleases } from "./moved-charts.ts";
import { ignoreGone, ignoreUnreachable, inventoryOf, withClusterSession, storedAccess } from "./access.ts";
import { stateDeleteCommand, stateDeleteAppCommand, stillDeclared } from "./problems.ts";
import type { DeclaredApp, ProgramRun } from "./program-run.ts";
import type { StoredApp, StoredObject } from "./stored-apps.ts";

/** A stored app from which some or all objects are deleted. */
export interface Removal {
  readonly run: ProgramRun;
  readonly app: StoredApp;
  /** The declared apps on the same cluster. */
  readonly neighbours: readonly DeclaredApp[];
  readonly access: () => Promise<RecordedAccess | undefined>;
  readonly allowRemoval: boolean;
  /** How the user consents, as the start of a sentence. */
  readonly consent: string;
  /** The resource on which warnings are shown. @default - the stack */
  readonly row?: pulumi.Resource;
}

/** An object that Pulumi deletes. */
export interface Deleted {
  readonly object: StoredObject;
  /** What Pulumi then creates in its place. @default - nothing */
  readonly successor?: KubeObject;
}

/** Warns about the data that Pulumi would delete with these objects, and returns problems where consent is missing. */
export async function checkObjects(removal: Removal, all: readonly Deleted[]): Promise<readonly Problem[]> {
  const { neighbours, allowRemoval } = removal;
  const deleted = all.filter(({ object }) => !object.isRetained);
  const shared = deleted.flatMap(({ object: { key, urn }, successor }) => {
    const other = successor === undefined ? neighbours.find(({ wanted }) => wanted.has(key)) : undefined;
    return other === undefined ? [] : [stillDeclared(key, other, stateDeleteCommand([urn]))];
  });
  const access = deleted.length === 0 || shared.length > 0 ? undefined : await removal.access();
  if (access === undefined) return shared;
  const isLeaving = await deletedByOwnApp(removal);
  const objects = deleted.map(({ object }) => object.live);
  const found = await withClusterSession(access, (session) =>
    findLossesOf(session, objects, isLeaving),
  ).catch((error: unknown) => {
    if (!deletesUnreachable()) throw withRemovalAdvice(error);
    ignoreGone(error);
    return [];
  });
  const byKey = new Map(deleted.map((each) => [each.object.key, each]));
  const losses = found.map((loss) => withSuccessorConsent(loss, byKey.get(loss.object)?.successor));
  const fix = (key: string): string => fixFor(removal, byKey.get(key));
  const problems = lossProblems(losses, { allowRemoval, fix });
  if (problems.length === 0) await warn(removal, describeDeleted(losses));
  return problems;
}

/**
 * Warns about the data that removing a set deletes or keeps, and returns problems for members that another engine
 * needs.
 */
export async function checkSet(removal: Removal, namespace?: string): Promise<readonly Problem[]> {
  const { app, neighbours, allowRemoval } = removal;
  const access = await removal.access();
  if (access === undefined) return [];
  const wantedBy = (key: string): readonly DeclaredApp[] =>
    neighbours.filter(({ wanted }) => wanted.has(key));
  const options = {
    keepData: !allowRemoval,
    allowRemoval,
    skipDeleteHooks: await skippedHooksOf(removal),
    isLeaving: await deletedByOwnApp(removal),
    isTakenOver: (member: Parameters<IsLeaving>[0]) =>
      wantedBy(keyOf(member)).some(({ set }) => set !== undefined),
  };
  // An unreachable cluster is left to the provider, which reports it and checks again before it deletes.
  const { leftovers = [], uninstalls } =
    (await withClusterSession(access, (session) =>
      planRemoval(session, inventoryOf(app, namespace), options),
    ).catch(ignoreGone)) ?? {};
  const problems = leftovers.flatMap(({ object, stays }) => {
    const [other] = stays ? [] : wantedBy(keyOf(object));
    return other === undefined ? [] : [stillDeclared(keyOf(object), other, stateDeleteAppCommand(app))];
  });
  problems.push(...(uninstalls?.problems ?? []));
  const lines = leftovers.flatMap(({ stays, losses = [] }) =>
    (stays ? describeKept : describeDeleted)(losses),
  );
  if (problems.length === 0) await warn(removal, [...lines, ...describeHooks(uninstalls)]);
  return problems;
}

/** An app that the program continues is replaced, not removed. */
async function skippedHooksOf({ run, app }: Removal): ReturnType<typeof skippedDeleteHooks> {
  if (run.continued.has(app)) return true;
  const change = {
    stack: currentStackId(),
    store: app.set?.target?.store,
    workload: app.workload,
    cluster: app.cluster,
    inventory: inventoryOf(app),
    release: null,
  };
  const skipped = await skippedDeleteHooks(openReleases, change);
  return skipped === true || [...skipped, ...(await movedReleases(run, app))];
}

function describeHooks(plan: UninstallPlan | undefined): readonly string[] {
  const batches = (plan?.due ?? []).flatMap(({ pre, post }) => [pre, post]);
  return [
    ...batches.flatMap(({ phase, hooks }) => hooks.map(({ key }) => `${key} runs as a ${phase} hook`)),
    ...(plan?.skipped ?? []).map(({ warning }) => warning),
  ];
}

/** Reports the PVCs in an app's namespaces, for a run that replaces its cluster with an empty one. */
export async function checkClusterData(app: StoredApp, fix: string): Promise<readonly Problem[]> {
  const access = await storedAccess(app);
  if (access === undefined) return [];
  const names = app.set
    ? [inventoryOf(app).namespace]
    : app.objects.flatMap(({ live }) => live.metadata.namespace ?? []);
  const namespaces = [...new Set(names)].map((name) => ({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name },
  }));
  // It must remain possible to replace an unreachable cluster.
  const losses = await withClusterSession(access, (session) => findLossesOf(session, namespaces)).catch(
    ignoreUnreachable,
  );
  return lossProblems(losses ?? [], { allowRemoval: false, fix: () => fix });
}

/** When an object is replaced, the consent of the old one counts only if the program still gives it. */
function withSuccessorConsent(loss: Loss, successor: KubeObject | undefined): Loss {
  if (successor === undefined || loss.consent === "retained") return loss;
  if (isKept(successor)) return { ...loss, consent: "retained" };
  return allowsDeletion(successor) ? loss : { ...loss, consent: "missing" };
}

function fixFor({ consent }: Removal, deleted: Deleted | undefined): string {
  if (deleted?.successor !== undefined) {
    const keep = "Undo the change to its immutable fields, or declare a second volume and copy the data";
    return `${keep}. ${consent} to replace it with an empty one`;
  }
  const keep = `To keep it in the cluster, run \`${stateDeleteCommand([deleted?.object.urn ?? ""])}\``;
  return `${consent}, or ${annotateFix}, to delete data that is not retained. ${keep}`;
}

/** A custom resource that this stack manages and the program no longer declares is deleted by its own app. */
async function deletedByOwnApp({ run, app, neighbours }: Removal): Promise<IsLeaving> {
  const apps = (await run.stored).filter(({ clusterId }) => clusterId === app.clusterId);
  const keys = new Set(apps.flatMap(({ objects }) => objects.map(({ key }) => key)));
  const sets = new Set(apps.flatMap((each) => (each.set === undefined ? [] : [setId(inventoryOf(each))])));
  return (instance) => {
    const key = keyOf(instance);
    const isManaged = keys.has(key) || sets.has(instance.metadata.labels?.[partOfLabel] ?? "");
    return isManaged && !isKept(instance) && !neighbours.some(({ wanted }) => wanted.has(key));
  };
}

async function warn({ app, row }: Removal, lines: readonly string[]): Promise<void> {
  if (lines.length > 0) await pulumi.log.warn(lines.map((line) => `${app.label}: ${line}`).join("\n"), row);
}
