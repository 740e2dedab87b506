import * as pulumi from "@pulumi/pulumi";
import { openSession, type Session } from "../../delivery/session.ts";
import type { Inventory } from "../../delivery/apply-set.ts";
import { isUnreachable } from "../../delivery/unreachable.ts";
import { providerKubeconfig } from "../cluster/kubernetes-provider.ts";
import { traitsOf } from "../cluster/traits.ts";
import { currentStackId } from "../sdk/current-stack.ts";
import { assertApiMachineRunning } from "../state/absent-machines.ts";
import { openReleases } from "../state/releases.ts";
import { readAccess, type RecordedAccess } from "../../fleet/store/stack-records.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import type { DeclaredApp } from "./program-run.ts";
import type { StoredApp } from "./stored-apps.ts";

/** How a declared app reaches its cluster; undefined if a preview does not know it. */
export async function declaredAccess({ cluster, set }: DeclaredApp): Promise<RecordedAccess | undefined> {
  const kubeconfig = await promiseOf(set === undefined ? providerKubeconfig(cluster) : cluster.kubeconfig);
  const machine = await promiseOf(pulumi.output(traitsOf(cluster).machine));
  const route = set === undefined ? undefined : traitsOf(cluster).ssh;
  const ssh = route && (await promiseOf(route));
  return kubeconfig === undefined || (route !== undefined && ssh === undefined)
    ? undefined
    : { name: cluster.name, kubeconfig, ...(machine && { machine }), ...(ssh && { ssh }) };
}

/** How a stored app last reached its cluster; undefined if that was not recorded. */
export async function storedAccess({
  set,
  clusterId,
  access,
}: StoredApp): Promise<RecordedAccess | undefined> {
  if (set === undefined || clusterId === undefined) return access;
  return await readAccess(await openReleases(set.target?.store), { stack: currentStackId(), clusterId });
}

/** The inventory of a stored set. Older keelson versions did not record it, so it is assumed to be in `namespace`. */
export function inventoryOf({ set, workload }: StoredApp, namespace = workload): Inventory {
  return set?.target?.inventory ?? { name: `keelson-${workload}`, namespace };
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
