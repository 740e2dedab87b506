import * as pulumi from "@pulumi/pulumi";
import type { Session } from "../../../../delivery/api/session.ts";
import { isUnreachable } from "../../../../internal/kube/unreachable.ts";
import { partOfLabel, setId } from "../../../../delivery/inventory/apply-set.ts";
import { listsObject } from "../../../../delivery/inventory/listed-objects.ts";
import { findAllLive } from "../../../../delivery/inventory/live-state.ts";
import { assertOwner, otherOwner } from "../../../../delivery/inventory/stack-owner.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { declaredAccess, inventoryFor, withClusterSession } from "../../../guard/access.ts";
import type { DeclaredApp } from "../../../guard/program-run.ts";
import type { StoredApp } from "../../../guard/stored-apps.ts";
import { assertClusterOfObjects } from "../../../guard/stored-objects.ts";
import { findOwnerRecord, listInventories } from "../../../provider/apps/owner-record.ts";
import { isMocked } from "../../../pulumi-internals/current-run.ts";
import { currentStackId } from "../../../sdk/current-stack.ts";
import { usesRecommendedDefaults } from "../../../sdk/project-settings.ts";
import { engineLog } from "../../../pulumi-internals/engine-log.ts";

/**
 * Checks the cluster and the owner of an app of the "objects" engine before Pulumi applies it. The provider does that
 * for a set.
 *
 * @throws KeelsonError KEELSON_APP_OWNED, KEELSON_WRONG_CLUSTER, KEELSON_API_UNAVAILABLE
 */
export async function checkOwner(
  app: DeclaredApp,
  before: StoredApp | undefined,
  beside: readonly StoredApp[],
): Promise<void> {
  const access = isMocked() ? undefined : await declaredAccess(app);
  if (access === undefined) return;
  try {
    await withClusterSession(access, (session) => compare(session, app, before, beside));
  } catch (error) {
    if (!KeelsonError.is(error) || !isTolerated(error, app)) throw error;
    await engineLog.warn(`${app.label}: the app could not be checked: ${error.message}`, app.parent);
  }
}

async function compare(
  session: Session,
  app: DeclaredApp,
  before: StoredApp | undefined,
  beside: readonly StoredApp[],
): Promise<void> {
  const found = await findOwnerRecord(session, inventoryFor(app.workload, app.namespace));
  // A cluster that this stack creates is identified by its keys, even after its data was lost.
  if (before?.location.clusterUid && before.ownCluster === undefined)
    await assertClusterOfObjects(session, before, found);
  const owner = { stack: currentStackId(), id: before?.location.ownerId ?? "" };
  if (owner.id !== "") assertOwner(app.cluster.name, found.parent, owner);
  await assertNothingTaken(session, app, before === undefined ? beside : [before, ...beside], found.parent);
}

/** Workloads of two stacks may share a name and a namespace, as long as neither takes the other's objects. */
async function assertNothingTaken(
  session: Session,
  app: DeclaredApp,
  stored: readonly StoredApp[],
  namesake: KubeObject | undefined,
): Promise<void> {
  const known = new Set(stored.flatMap(({ objects }) => objects.map(({ key }) => app.wanted.get(key))));
  const added = app.objects.filter((object) => !known.has(object));
  if (added.length === 0) return;
  const owner = { stack: currentStackId(), id: "" };
  const ids = ["", ...stored.map(({ location }) => location.ownerId ?? "")];
  const listed = await listInventories(session, app.namespace);
  for (const parent of namesake === undefined ? listed : [namesake, ...listed]) {
    if (ids.some((id) => otherOwner(parent, { ...owner, id }) === undefined)) continue;
    const isMember = ({ metadata }: KubeObject): boolean =>
      metadata.labels?.[partOfLabel] === setId({ name: parent.metadata.name, namespace: app.namespace });
    if (
      added.some((object) => listsObject(parent, object)) ||
      (await findAllLive(session, added)).some(isMember)
    )
      assertOwner(app.cluster.name, parent, owner);
  }
}

/** Pulumi's Kubernetes provider fails by itself if it has to change anything on an unreachable cluster. */
function isTolerated(error: KeelsonError, { cluster }: DeclaredApp): boolean {
  const isPreview = pulumi.runtime.isDryRun();
  if (error.code === "KEELSON_APP_OWNED") return false;
  if (isUnreachable(error)) return isPreview || !usesRecommendedDefaults();
  // The preview of a CA rotation has credentials that do not work yet.
  return isPreview && (cluster.deletedWith ?? cluster.destroyedWith) !== undefined;
}
