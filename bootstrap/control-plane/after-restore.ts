import { hasStatus } from "../../kube/errors.ts";
import type { Plane } from "./plane.ts";

/** The leaders that a snapshot names are gone; the only candidates would wait for their leases to end. */
export async function dropFormerLeaders(plane: Plane): Promise<void> {
  for (const name of ["kube-controller-manager", "kube-scheduler"])
    await remove(plane, `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`, {});
}

/**
 * Makes the pods of the nodes' own services anew, all at once, after a restore without some hosts. They may ask an API that is gone, so
 * that rolling them protects nothing, and it would stop for a minute at a lost host's. Their routes and rules stay meanwhile.
 */
export async function renewNodeServices(plane: Plane): Promise<void> {
  const { removed = [], hosts, cluster } = plane.request;
  if (removed.length === 0) return;
  const pods = "/api/v1/namespaces/kube-system/pods";
  for (const { nodeName } of removed) {
    if (hosts.some((host) => host.nodeName === nodeName)) continue;
    await remove(plane, pods, { fieldSelector: `spec.nodeName=${nodeName}`, gracePeriodSeconds: "0" });
  }
  const apps = cluster.network.cni === "none" ? "kube-proxy" : "kube-proxy,canal";
  await remove(plane, pods, { labelSelector: `k8s-app in (${apps})` });
}

async function remove(
  { client, operation: { signal } }: Plane,
  path: string,
  query: Readonly<Record<string, string>>,
): Promise<void> {
  try {
    await client.request({ method: "DELETE", path, query, signal });
  } catch (error) {
    if (!hasStatus(error, 404)) throw error;
  }
}
