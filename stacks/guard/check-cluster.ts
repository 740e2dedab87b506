import * as pulumi from "@pulumi/pulumi";
import { findAllLive } from "../../delivery/inventory/live-state.ts";
import { type Session, targetOf } from "../../delivery/api/session.ts";
import { KeelsonError } from "../../internal/errors.ts";
import type { RecordedAccess } from "../../fleet/store/stack-records.ts";
import { hasSameServices } from "../provider/apps/own-cluster.ts";
import { findOwnerRecord } from "../provider/apps/owner-record.ts";
import { version } from "../provider/version.ts";
import { isMocked } from "../pulumi-internals/current-run.ts";
import { findApp, type FoundApp, isRecordedCluster, packAccess } from "../state/app-location.ts";
import { ignoreUnreachable, inventoryOf, recordedAccess, withClusterSession } from "./access.ts";
import { stateDeleteAppCommand } from "./problems.ts";
import type { ProgramRun } from "./program-run.ts";
import type { StoredApp } from "./stored-apps.ts";

/**
 * Checks credentials that differ from those in the state, before Pulumi stores them. If they lead to the cluster of these
 * apps, the whole run uses them, also to remove apps that the program no longer declares.
 *
 * @throws KeelsonError KEELSON_WRONG_CLUSTER
 */
export async function checkCredentials(
  run: ProgramRun,
  apps: readonly StoredApp[],
  access: RecordedAccess,
  parent: pulumi.Resource,
): Promise<void> {
  if (isMocked()) return;
  await Promise.all(
    apps.map((app) => {
      const checked = run.newCredentials.get(app) ?? checkForApp(app, access, parent);
      run.newCredentials.set(app, checked);
      return checked;
    }),
  );
}

/**
 * Pulumi's Kubernetes provider finds objects by their names. On another cluster, it would call them unchanged, or change
 * and delete those of somebody else.
 *
 * @throws KeelsonError KEELSON_WRONG_CLUSTER
 */
export async function assertClusterOfObjects(
  session: Session,
  app: StoredApp,
  found: FoundApp,
): Promise<void> {
  if (app.objects.length === 0 || isRecordedCluster(app.location, found) === true) return;
  const uids = new Set(app.objects.map(({ live }) => live.metadata.uid));
  const existing = await findAllLive(
    session,
    app.objects.map(({ live }) => live),
  );
  if (existing.some(({ metadata }) => uids.has(metadata.uid))) return;
  throw wrongCluster(
    app,
    "If the recorded cluster no longer exists, run `PULUMI_K8S_DELETE_UNREACHABLE=true pulumi refresh`, then `pulumi up`",
  );
}

/** Resolves with the credentials if they are new and lead to the app's cluster. */
async function checkForApp(
  app: StoredApp,
  access: RecordedAccess,
  parent: pulumi.Resource,
): Promise<RecordedAccess | undefined> {
  const before = await recordedAccess(app).catch(noEvidence);
  if (before && packAccess(before) === packAccess(access)) return undefined;
  // The credentials of a cluster that this stack creates come from that cluster's own resources.
  if (app.ownCluster === undefined && !(await leadsToApp(app, access, before))) return undefined;
  const args = { clusterId: app.clusterId ?? app.cluster, access: pulumi.secret(packAccess(access)) };
  await pulumi.runtime.invoke("keelson:index:useCredentials", args, { parent, version });
  return access;
}

async function leadsToApp(
  app: StoredApp,
  access: RecordedAccess,
  before: RecordedAccess | undefined,
): Promise<boolean> {
  if (app.set === undefined) {
    // An unreachable cluster fails the check, because Pulumi would keep the unverified kubeconfig for a later destroy.
    await withClusterSession(access, async (session) =>
      assertClusterOfObjects(session, app, await findOwnerRecord(session, app.inventory)),
    );
    return true;
  }
  const here = await withClusterSession(access, (session) => findApp(session, inventoryOf(app))).catch(
    ignoreUnreachable,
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
    (await hasSameServices(targetOf(session), { inventory }, app.set?.services ?? {}));
  return isRecorded === false ? undefined : found.parent?.metadata.uid;
}

/** For `catch`: credentials that are being replaced may fail in any way. The provider's read reports that. */
function noEvidence(error: unknown): undefined {
  if (!KeelsonError.is(error)) throw error;
  return undefined;
}

function wrongCluster({ cluster, workload }: StoredApp, otherwise: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_WRONG_CLUSTER",
    `Cannot use the kubeconfig of cluster "${cluster}": it leads to a different cluster than the one to which this stack has deployed workload "${workload}"`,
    { fix: `Correct the kubeconfig, or give the cluster a new clusterId to move its apps. ${otherwise}` },
  );
}
