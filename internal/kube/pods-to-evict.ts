import { KubeApi } from "./api.ts";
import type { BorrowedClient } from "./client.ts";
import { Pod } from "./model/kinds.ts";
import { hasEnded } from "./model/pod-state.ts";

/** The label of the network check's pods. They have no controller and expire by themselves, so a drain ignores them. */
export const networkCheckLabel = "keelson.dev/network-check";

/** Lists the pods that a drain must evict from a node: all except DaemonSet pods, static pods and finished pods. */
export async function podsToEvict(
  client: BorrowedClient,
  node: string,
  signal?: AbortSignal,
): Promise<readonly Pod[]> {
  return (await podsOn(client, node, signal)).filter((pod) => !staysOnNode(pod));
}

/** Lists all pods of a node. */
export function podsOn(client: BorrowedClient, node: string, signal?: AbortSignal): Promise<readonly Pod[]> {
  return new KubeApi(client, signal).list(Pod, { fields: { "spec.nodeName": node } });
}

/** `shop/web-0`, for messages. */
export function podName({ metadata }: Pod): string {
  return `${metadata.namespace}/${metadata.name}`;
}

/** The kind of the pod's controller, or undefined if it has none. */
export function controllerOf({ metadata }: Pod): string | undefined {
  return metadata.ownerReferences?.find(({ controller }) => controller === true)?.kind;
}

function staysOnNode(pod: Pod): boolean {
  const { metadata } = pod;
  if (hasEnded(pod)) return true;
  if (metadata.annotations?.["kubernetes.io/config.mirror"] !== undefined) return true;
  return controllerOf(pod) === "DaemonSet" || metadata.labels?.[networkCheckLabel] !== undefined;
}
