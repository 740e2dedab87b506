import { createHash } from "node:crypto";
import * as pulumi from "@pulumi/pulumi";
import { type DeliveryOptions, openSession, type Session } from "../../delivery/api/session.ts";
import { isGone, isUnreachable } from "../../internal/kube/unreachable.ts";
import type { Inventory } from "../../delivery/inventory/apply-set.ts";
import { readAccess, type RecordedAccess } from "../../fleet/store/stack-records.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { traitsOf } from "../cluster/traits.ts";
import { withRemovalAdvice } from "../provider/core/consent.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { currentStackId } from "../sdk/current-stack.ts";
import { assertApiMachineRunning } from "../state/absent-machines.ts";
import { packAccess, unpackAccess } from "../state/app-location.ts";
import { openReleases } from "../state/releases.ts";
import { type DeclaredApp, ProgramRun } from "./program-run.ts";
import type { StoredApp } from "./stored-apps.ts";
import { engineLog } from "../pulumi-internals/engine-log.ts";

/** How a declared app reaches its cluster; undefined if a preview does not know it. */
export async function declaredAccess(
  app: Pick<DeclaredApp, "cluster" | "engine">,
): Promise<RecordedAccess | undefined> {
  const packed = await promiseOf(accessInput(app));
  return packed === undefined ? undefined : unpackAccess(packed);
}

/** How to reach the cluster of a stored app: with the program's credentials if they lead there, or else the recorded ones. */
export async function storedAccess(app: StoredApp): Promise<RecordedAccess | undefined> {
  return (await ProgramRun.current().newCredentials.get(app)) ?? recordedAccess(app);
}

/** How a stored app last reached its cluster; undefined if that was not recorded. */
export async function recordedAccess({
  set,
  clusterId,
  access,
}: StoredApp): Promise<RecordedAccess | undefined> {
  if (access !== undefined || set?.isLegacy !== true || clusterId === undefined) return access;
  return await readAccess(await openReleases(set.target?.store), { stack: currentStackId(), clusterId });
}

/** The credentials of a cluster, as an input of an AppliedSet or a DeletionGuard. */
export function accessInput({
  cluster,
  engine,
}: Pick<DeclaredApp, "cluster" | "engine">): pulumi.Output<string> {
  const { machine, managed } = traitsOf(cluster);
  const timeoutScale = managed?.cluster.timeoutScale;
  return pulumi
    .secret({ name: cluster.name, machine, timeoutScale, ...engine.routeTo(cluster) })
    .apply((access) => packAccess(access as RecordedAccess));
}

/** The inventory of a Workload. The "objects" engine accepts Workload names that a Secret cannot have. */
export function inventoryFor(workload: string, namespace: string): Inventory {
  const isValid = /^[a-z0-9-]{0,54}[a-z0-9]$/u.test(workload);
  const name = isValid ? workload : createHash("sha256").update(workload).digest("hex").slice(0, 16);
  return { name: `keelson-${name}`, namespace };
}

/** The inventory of a stored set. Older keelson versions did not record it, so it is assumed to be in `namespace`. */
export function inventoryOf({ inventory, workload }: StoredApp, namespace = workload): Inventory {
  return inventory ?? { name: `keelson-${workload}`, namespace };
}

/** Connects the program itself to a cluster for the duration of `work`. */
export async function withClusterSession<Result>(
  access: RecordedAccess,
  work: (session: Session) => Promise<Result>,
  options: DeliveryOptions = {},
): Promise<Result> {
  // Most runs delete nothing, and need not load the Kubernetes client.
  const { connectRecorded } = await import("../state/connect-recorded.ts");
  await assertApiMachineRunning(access);
  const client = await connectRecorded(access);
  try {
    return await work(openSession({ name: access.name, client }, [], options));
  } finally {
    client.close();
  }
}

/** For `catch`: resolves with undefined if the cluster is unreachable. */
export function ignoreUnreachable(error: unknown): undefined {
  if (isUnreachable(error)) return undefined;
  throw error;
}

/** For `catch` in a check that must not hold up the run. `check` completes "Cannot check …". */
export function warnIfUnreachable(check: string): (error: unknown) => Promise<undefined> {
  return async (error) => {
    if (!isUnreachable(error)) throw error;
    await engineLog.warn(`Cannot check ${check}, because its cluster is unreachable: ${error.message}`);
    return undefined;
  };
}

/** For `catch` before a removal: resolves with undefined if the cluster may no longer exist. */
export function ignoreGone(error: unknown): undefined {
  if (isGone(error)) return undefined;
  throw withRemovalAdvice(error);
}

/** For `catch`: credentials that are being replaced may fail in any way. The provider's read reports that. */
export function noEvidence(error: unknown): undefined {
  if (!KeelsonError.is(error)) throw error;
  return undefined;
}

/** The error for credentials that lead to another cluster. `otherwise` is a second way to fix that. */
export function wrongCluster({ cluster, workload }: StoredApp, otherwise: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_WRONG_CLUSTER",
    `Cannot use the kubeconfig of cluster "${cluster}": it leads to a different cluster than the one to which this stack has deployed workload "${workload}"`,
    { fix: `Correct the kubeconfig, or give the cluster a new clusterId to move its apps. ${otherwise}` },
  );
}
