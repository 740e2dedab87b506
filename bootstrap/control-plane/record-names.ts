import { apiPortOf, type Endpoint } from "../../clusters/endpoint.ts";
import { apiServerNames } from "../api/api-names.ts";
import type { Plane } from "./plane.ts";
import { bringUpToDate, comesNodeByNode, staleBeginnings } from "../services/living-endpoint.ts";
import { grantKubeletAccess } from "../upgrade/kubelet-access.ts";

/**
 * Brings the names for certificates of API servers, and the version, in kubeadm's configuration up to date: before a control plane joins,
 * since it begins with those. What its certificates are allowed is granted before, too. `kubeadm init` does all this itself.
 */
export async function recordNames(plane: Plane): Promise<void> {
  const { operation, request, client, begin } = plane;
  if (begin !== undefined) return;
  const { cluster, hosts } = request;
  const names = apiServerNames(cluster, hosts);
  await grantKubeletAccess(operation, client, cluster);
  for (const record of await staleBeginnings(
    client,
    { names, kubernetes: cluster.kubernetes, ...(hosts.length > 1 && { endpoint: reachedByAll(plane) }) },
    operation.signal,
  ))
    await bringUpToDate(operation, client, { cluster, record });
}

/** kube-proxy follows the recorded endpoint, and workers get their own balancers only later in the run. */
function reachedByAll({ request: { cluster }, hosts }: Plane): Endpoint {
  const serving = hosts.find(({ view }) => view?.facts.kubernetes.apiReady === true);
  if (serving === undefined || !comesNodeByNode(cluster.endpoint)) return cluster.endpoint;
  return { mode: "address", host: serving.host.nodeAddress, port: apiPortOf(cluster.endpoint) };
}
