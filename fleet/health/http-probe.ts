import { KubeApi } from "../../internal/kube/api.ts";
import type { HttpProbe } from "../waves/probes.ts";
import type { TargetCluster } from "../../delivery/index.ts";
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { KubeError } from "../../internal/kube/errors.ts";

const probeTimeoutMs = 5000;

/**
 * Probes a Service through the API server's proxy, and returns the reason if it fails. The API server has just
 * responded.
 */
export async function probeHttp(
  { client }: TargetCluster,
  appNamespace: string,
  { service, namespace = appNamespace, port, path }: HttpProbe,
  signal: AbortSignal,
): Promise<readonly string[]> {
  try {
    await new KubeApi(client, signal, probeTimeoutMs).proxy({ namespace, name: service, port }, path);
    return [];
  } catch (error) {
    const why = describeFailure(error);
    if (why === undefined) throw error;
    return [`${service}:${port}${path} ${why}`];
  }
}

// A timeout here means a slow Service, not an unreachable cluster.
function describeFailure(error: unknown): string | undefined {
  // The API server's explanation, such as a missing endpoint, is shown. The app's own response body is not.
  if (error instanceof KubeError)
    return `returned HTTP ${error.status}${error.reason === "" ? "" : `: ${error.serverMessage}`}`;
  return isUnreachable(error) ? "did not respond" : undefined;
}
