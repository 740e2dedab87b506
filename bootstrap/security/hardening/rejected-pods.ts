import type { Cluster } from "../../../clusters/cluster.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { Namespace } from "../../../internal/kube/model/kinds.ts";
import { parallel } from "../../../internal/waiting/parallel.ts";
import type { Operation } from "../../core/host/operation.ts";
import { defaultPodSecurity, exemptNamespace } from "./admission.ts";
import { isGenerated } from "./generated-files.ts";

const label = "pod-security.kubernetes.io/enforce";

export const admissionFlag = "admission-control-config-file";

/**
 * Warns in the run that introduces the default Pod Security level.
 *
 * @param running - The value of `admissionFlag` for each API server. Empty if the API is down.
 */
export async function warnOfRejectedPods(
  { signal, onWarning }: Operation,
  { name, hardening, controlPlane }: Cluster,
  running: readonly (string | undefined)[],
  withApi: (ask: (client: KubeClient) => Promise<string[]>) => Promise<string[]>,
): Promise<void> {
  if (hardening === undefined || controlPlane?.apiServer?.extraArgs?.[admissionFlag] !== undefined) return;
  if (running.length === 0 || running.some((file) => isGenerated(file))) return;
  const warnings = await withApi((client) => rejectedPodWarnings(client, signal)).catch((error: unknown) => {
    // This run may be the one that brings the API back.
    if (!isUnreachable(error)) throw error;
    return [`cannot tell whether the running pods meet Pod Security: ${error.message}`];
  });
  for (const message of warnings) onWarning?.({ host: name, message });
}

/**
 * One warning for each namespace with running pods that the default Pod Security level would not admit again. The API
 * server names them in a dry run of labelling the namespace, which changes nothing.
 */
export async function rejectedPodWarnings(client: KubeClient, signal: AbortSignal): Promise<string[]> {
  const api = new KubeApi(client, signal);
  const names = (await api.list(Namespace))
    .filter(({ metadata: { name, labels = {} } }) => name !== exemptNamespace && !(label in labels))
    .map(({ metadata }) => metadata.name);
  const options = { what: "check the running pods' security", where: (name: string) => name, signal };
  return (await parallel(names, options, (name) => warningOf(api, name))).flat();
}

async function warningOf(api: KubeApi, name: string): Promise<string[]> {
  const pods: string[] = [];
  try {
    const patch = { metadata: { labels: { [label]: defaultPodSecurity } } };
    // A warning is not worth waiting for a webhook that is down.
    await api.patch(Namespace, name, patch, {
      dryRun: true,
      isRepeatable: false,
      onWarning: (message) => pods.push(message),
    });
  } catch (error) {
    // A webhook may reject dry runs, or the label.
    if (!KeelsonError.is(error) || error.code !== "KEELSON_API_REFUSED") throw error;
    return [`cannot tell whether the pods in namespace "${name}" meet Pod Security: ${error.message}`];
  }
  if (pods.length === 0) return [];
  return [
    `with hardening, pods like these keep running but cannot be created again: ${pods.slice(0, 4).join("; ")}. To allow them, run \`kubectl label namespace ${name} ${label}=privileged\``,
  ];
}
