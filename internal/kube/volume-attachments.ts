import { KubeApi } from "./api.ts";
import type { BorrowedClient } from "./client.ts";
import { claimedVolumes, claimOf, claimsOf } from "./local-volumes.ts";
import { VolumeAttachment } from "./model/kinds.ts";
import { hasEnded } from "./model/pod-state.ts";
import { podsOn } from "./pods-to-evict.ts";

/** The names of the PersistentVolumes that are still attached to a node, although none of its pods runs with them. */
export async function volumesToDetach(
  client: BorrowedClient,
  node: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const attachments = await new KubeApi(client, signal).list(VolumeAttachment);
  const attached = attachments.flatMap(({ spec }) =>
    spec.nodeName === node ? (spec.source.persistentVolumeName ?? []) : [],
  );
  if (attached.length === 0) return [];
  const [pods, volumes] = await Promise.all([podsOn(client, node, signal), claimedVolumes(client, signal)]);
  const { mounted, ephemeral } = claimsOf(pods.filter((pod) => !hasEnded(pod)));
  const used = volumes.filter((volume) => mounted.has(claimOf(volume)) || ephemeral.has(claimOf(volume)));
  return attached.filter((name) => !used.some(({ metadata }) => metadata.name === name));
}
