import * as pulumi from "@pulumi/pulumi";
import { openSession, type Session } from "../../delivery/api/session.ts";
import type { Inventory } from "../../delivery/inventory/apply-set.ts";
import { isGone, isUnreachable } from "../../delivery/api/unreachable.ts";
import { providerKubeconfig } from "../cluster/kubernetes-provider.ts";
import { traitsOf } from "../cluster/traits.ts";
import { currentStackId } from "../sdk/current-stack.ts";
import { assertApiMachineRunning } from "../state/absent-machines.ts";
import { openReleases } from "../state/releases.ts";
import { readAccess, type RecordedAccess } from "../../fleet/store/stack-records.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { type DeclaredApp, ProgramRun } from "./program-run.ts";
import type { StoredApp } from "./stored-apps.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { withRemovalAdvice } from "../provider/core/consent.ts";
import { packAccess, unpackAccess } from "../state/app-location.ts";

/** How a declared app reaches its cluster; undefined if a preview does not know it. */
export async function declaredAccess({ cluster, set }: DeclaredApp): Promise<RecordedAccess | undefined> {
  const packed = await promiseOf(accessInput(cluster, set === undefined ? "objects" : "set"));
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
export function accessInput(cluster: Cluster, engine: "objects" | "set"): pulumi.Output<string> {
  const { machine, ssh } = traitsOf(cluster);
  const route =
    engine === "set" ? { kubeconfig: cluster.kubeconfig, ssh } : { kubeconfig: providerKubeconfig(cluster) };
  return pulumi
    .secret({ name: cluster.name, machine, ...route })
    .apply((access) => packAccess(access as RecordedAccess));
}

/** The inventory of a stored set. Older keelson versions did not record it, so it is assumed to be in `namespace`. */
export function inventoryOf({ inventory, workload }: StoredApp, namespace = workload): Inventory {
  return inventory ?? { name: `keelson-${workload}`, namespace };
}

/** Connects the program itself to a cluster for the duration of `work`. */
export async function withClusterSession<Result>(
  access: RecordedAccess,
  work: (session: Session) => Promise<Result>,
): Promise<Result> {
  // Most runs delete nothing, and need not load the Kubernetes client.
  const { connectRecorded } = await import("../state/connect-recorded.ts");
  await assertApiMachineRunning(access);
  const client = await connectRecorded(access);
  try {
    return await work(openSession({ name: access.name, client }, [], {}));
  } finally {
    client.close();
  }
}

/** For `catch`: resolves with undefined if the cluster is unreachable. */
export function ignoreUnreachable(error: unknown): undefined {
  if (isUnreachable(error)) return undefined;
  throw error;
}

/** For `catch` before a removal: resolves with undefined if the cluster may no longer exist. */
export function ignoreGone(error: unknown): undefined {
  if (isGone(error)) return undefined;
  throw withRemovalAdvice(error);
}
