import { apiServerNames } from "../api/api-names.ts";
import type { Plane } from "./plane.ts";
import { bringUpToDate, staleBeginnings } from "../services/living-endpoint.ts";
import { grantKubeletAccess } from "../upgrade/kubelet-access.ts";

/**
 * Brings the names for certificates of API servers, and the version, in kubeadm's configuration up to date: before a control plane joins,
 * since it begins with those. What its certificates are allowed is granted before, too. `kubeadm init` does all this itself.
 */
export async function recordNames({ operation, request, client, begin }: Plane): Promise<void> {
  if (begin !== undefined) return;
  const { cluster, hosts } = request;
  const names = apiServerNames(cluster, hosts);
  await grantKubeletAccess(operation, client, cluster);
  for (const record of await staleBeginnings(
    client,
    { names, kubernetes: cluster.kubernetes, ...(hosts.length > 1 && { endpoint: cluster.endpoint }) },
    operation.signal,
  ))
    await bringUpToDate(operation, client, { cluster, record });
}
