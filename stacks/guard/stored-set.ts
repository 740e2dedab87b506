import * as pulumi from "@pulumi/pulumi";
import type { Session } from "../../delivery/api/session.ts";
import { planRemoval, type RemovalPlan } from "../../delivery/apply/remove.ts";
import { describeDeleted, describeKept, isRetained } from "../../delivery/deletion/describe-losses.ts";
import { isHook } from "../../delivery/hooks.ts";
import { readClusterUid, readParentOf, readSet } from "../../delivery/inventory/live-state.ts";
import { hasMoved } from "../../delivery/inventory/siblings.ts";
import type { UninstallPlan } from "../../delivery/plan/uninstall-plan.ts";
import type { RecordedAccess } from "../../fleet/store/stack-records.ts";
import type { Problem } from "../../internal/errors.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isKept } from "../../internal/kube/model/retention.ts";
import { hasSameServices } from "../provider/apps/own-cluster.ts";
import { skippedDeleteHooks } from "../provider/core/skipped-hooks.ts";
import { findApp, isRecordedCluster } from "../state/app-location.ts";
import {
  ignoreGone,
  inventoryOf,
  noEvidence,
  storedAccess,
  warnIfUnreachable,
  withClusterSession,
  wrongCluster,
} from "./access.ts";
import { movedReleases } from "./moved-charts.ts";
import { notHandedOver, stateDeleteAppCommand, stillDeclared } from "./problems.ts";
import type { DeclaredApp } from "./program-run.ts";
import { deletedByOwnApp, type Removal, type StoredChecks, type UidOf, warn } from "./removals.ts";
import type { StoredApp } from "./stored-apps.ts";
import { storedObjects } from "./stored-objects.ts";
import { engineLog } from "../pulumi-internals/engine-log.ts";

/** The checks of an app that the state has with the "set" engine. */
export const storedSet: StoredChecks = {
  leadsToApp,
  sharesCluster,
  nodePortHolders,
  namespaces: (app) => [inventoryOf(app).namespace],
  // The state may also have objects from before the set, which Pulumi deletes too.
  checkRemoved: async (removal) => [
    ...(await storedObjects.checkRemoved(removal)),
    // The update checks this after the other sets have been applied, so what they declare has left this one by then.
    ...(await checkSet(removal, { isBeforeHandover: pulumi.runtime.isDryRun() })),
  ],
  checkMovedAway: (removal, namespace) =>
    checkSet({ ...removal, allowRemoval: removal.app.allowRemoval }, { namespace }),
};

interface SetCheck {
  readonly namespace?: string | undefined;
  /** Whether the other sets have yet to take the members that they declare. @default false */
  readonly isBeforeHandover?: boolean;
}

/** Warns about the data that removing a set deletes or keeps, and returns problems for members that another app declares. */
async function checkSet(
  removal: Removal,
  { namespace, isBeforeHandover }: SetCheck,
): Promise<readonly Problem[]> {
  const { run, app, neighbours } = removal;
  const deleteRetained = app.set?.target?.whenDeleted === "Delete" && !run.continued.has(app);
  const allowRemoval = removal.allowRemoval || deleteRetained;
  const access = await removal.access();
  if (access === undefined) return [];
  const wantedBy = (key: string): readonly DeclaredApp[] =>
    neighbours.filter(({ wanted }) => wanted.has(key));
  const options = {
    keepData: !allowRemoval,
    allowRemoval,
    deleteRetained,
    skipDeleteHooks: await skippedHooksOf(removal),
    isLeaving: await deletedByOwnApp(removal),
    isTakenOver: (member: KubeObject) =>
      (isBeforeHandover === true || isHook(member)) &&
      wantedBy(keyOf(member)).some(({ engine }) => engine.name === "set"),
  };
  // An unreachable cluster is left to the provider, which reports it and checks again before it deletes.
  const plan = await withClusterSession(access, (session) =>
    planRemoval(session, inventoryOf(app, namespace), options),
  ).catch(ignoreGone);
  if (plan === undefined) return [];
  const problems = [...declaredElsewhere(removal, plan), ...plan.uninstalls.problems];
  const lines = plan.leftovers.flatMap(({ stays, losses = [] }) =>
    (stays ? describeKept : describeDeleted)(losses),
  );
  // In an update, the provider names these when it removes the app.
  const retained = pulumi.runtime.isDryRun() ? describeRetained(plan) : [];
  if (problems.length === 0) await warn(removal, [...lines, ...retained, ...describeHooks(plan.uninstalls)]);
  if (problems.length === 0) await previewDeletions(removal, plan);
  return problems;
}

/** Pulumi lists only the set, and does not ask the provider to preview its deletion. */
async function previewDeletions({ app, row }: Removal, { leftovers }: RemovalPlan): Promise<void> {
  const lines = leftovers.flatMap(({ object, stays }) => (stays ? [] : [`Deletes ${keyOf(object)}`]));
  if (!pulumi.runtime.isDryRun() || lines.length === 0) return;
  await engineLog.info([`${app.label}: ${lines.length} to delete`, ...lines].join("\n"), row);
}

function declaredElsewhere(
  { run, app, neighbours }: Removal,
  { leftovers }: RemovalPlan,
): readonly Problem[] {
  const unreleased = [...run.unreleased.values()].filter(({ cluster }) => cluster.name === app.cluster);
  return leftovers.flatMap(({ object, stays }) => {
    const key = keyOf(object);
    // A wave may remove the app's own set. Only what another set had before must survive that.
    const others = [
      ...neighbours,
      ...unreleased.filter(({ label }) => label !== app.label || hasMoved(object)),
    ];
    const other = stays ? undefined : others.find(({ wanted }) => wanted.has(key));
    if (other === undefined) return [];
    return other.engine.name === "set"
      ? [notHandedOver(key, app, other)]
      : [stillDeclared(key, other, stateDeleteAppCommand(app))];
  });
}

function describeRetained({ leftovers, claims }: RemovalPlan): readonly string[] {
  const kept = leftovers.flatMap(({ object, stays }) => (stays && isKept(object) ? [object] : []));
  return [...kept, ...claims].map((object) => `${keyOf(object)} ${isRetained}`);
}

/** An app that the program continues is replaced, not removed. */
async function skippedHooksOf({ run, app }: Removal): Promise<true | readonly string[]> {
  return run.continued.has(app) || [...skippedDeleteHooks(), ...(await movedReleases(run, app))];
}

function describeHooks({ due, skipped }: UninstallPlan): readonly string[] {
  const batches = due.flatMap(({ pre, post }) => [pre, post]);
  return [
    ...batches.flatMap(({ phase, hooks }) => hooks.map(({ key }) => `${key} runs as a ${phase} hook`)),
    ...skipped.map(({ warning }) => warning),
  ];
}

async function leadsToApp(
  app: StoredApp,
  access: RecordedAccess,
  before: RecordedAccess | undefined,
): Promise<boolean> {
  const here = await withClusterSession(access, (session) => findApp(session, inventoryOf(app))).catch(
    warnIfUnreachable(`the new credentials of "${app.label}"`),
  );
  if (here === undefined) return false;
  if (isRecordedCluster(app.location, here) === true) return true;
  const there =
    before && (await withClusterSession(before, (session) => inventoryUid(session, app)).catch(noEvidence));
  if (there === undefined) return false;
  if (there === here.parent?.metadata.uid) return true;
  throw wrongCluster(
    app,
    `The app still runs on the recorded cluster. To leave it there, run \`${stateDeleteAppCommand(app)}\``,
  );
}

/** The UID of a set's inventory, unless the set is missing or the state shows that this is not its cluster. */
async function inventoryUid(session: Session, app: StoredApp): Promise<string | undefined> {
  const inventory = inventoryOf(app);
  const found = await findApp(session, inventory);
  const isRecorded =
    isRecordedCluster(app.location, found) ??
    (await hasSameServices(session.target, { inventory }, app.set?.services ?? {}));
  return isRecorded === false ? undefined : found.parent?.metadata.uid;
}

async function sharesCluster(app: DeclaredApp, other: StoredApp, uidOf: UidOf): Promise<boolean> {
  const inventory = inventoryOf(other, app.namespace);
  const read = async (session: Session): Promise<string | undefined> =>
    (await readParentOf(session, inventory))?.metadata.uid;
  const uid = await uidOf(`${inventory.namespace}/${inventory.name}`, read);
  if (uid === undefined) return false;
  const access = await storedAccess(other);
  if (access === undefined) return true;
  return await withClusterSession(access, read).then(
    (found) => found === uid,
    // The old credentials no longer work. All clusters of a fleet have such an inventory, so the state decides.
    async () => {
      const found = { clusterUid: (await uidOf("cluster", readClusterUid)) ?? "", parent: undefined };
      return other.set?.isUnreached !== true && isRecordedCluster(other.location, found) !== false;
    },
  );
}

async function nodePortHolders(app: StoredApp): Promise<readonly KubeObject[]> {
  // The state lacks the namespaces of a set's Services, and an older one has only their first node ports.
  const isExposed = Object.values(app.set?.services ?? {}).some(({ nodePort }) => nodePort !== undefined);
  const access = isExposed ? await storedAccess(app) : undefined;
  if (access === undefined) return [];
  const live = await withClusterSession(access, (session) =>
    readSet(session, inventoryOf(app), { crds: "metadata" }),
  ).catch(warnIfUnreachable(`which node ports "${app.label}" holds`));
  return [...(live?.members.values() ?? [])];
}
