import type { Network } from "../../../clusters/cluster.ts";
import type { KubeApi } from "../../../internal/kube/api.ts";
import type { Checks } from "../checks.ts";
import { sudoOn } from "../command-line.ts";
import type { Member } from "../members.ts";
import type { VisitedHost } from "../volumes.ts";
import { entrancePaths } from "./entrances.ts";
import { gatewayPaths } from "./gateway.ts";
import { outboundPaths } from "./outbound.ts";
import { followPaths, type Sender } from "./path.ts";
import { readSnapshot } from "./snapshot.ts";

/** A cluster whose hosts keelson manages. */
export interface OwnCluster {
  readonly network: Network;
  readonly hosts: readonly VisitedHost[];
}

/**
 * Follows the paths from the apps' addresses to their pods, and from those to what they depend on. Without hosts to
 * send from, it checks only what the objects show.
 */
export async function checkPaths(
  checks: Checks,
  api: KubeApi,
  members: readonly Member[],
  own: OwnCluster | undefined,
): Promise<void> {
  if (members.length === 0) return;
  await checks.run("the apps' traffic", "path", async () => {
    const hosts = own?.network.check === false ? [] : (own?.hosts ?? []);
    const [snapshot, senders] = await Promise.all([
      readSnapshot(api, members),
      Promise.all(hosts.map(senderOf)),
    ]);
    const scene = { ...snapshot, senders: new Map(senders.flat()), network: own?.network };
    await followPaths(checks, api, [
      ...entrancePaths(scene),
      ...gatewayPaths(scene),
      ...outboundPaths(scene),
    ]);
    return [];
  });
}

async function senderOf({ host, login }: VisitedHost): Promise<readonly (readonly [node: string, Sender])[]> {
  const { name, nodeName, nodeAddress: address, connection } = host;
  const runner = await login;
  const isDirect = connection?.address === address && connection.bastion === undefined;
  return runner ? [[nodeName, { name, address, runner, isDirect, sudo: sudoOn(host) }]] : [];
}
