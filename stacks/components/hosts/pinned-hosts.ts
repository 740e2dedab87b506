import type { ClusterHosts, ConnectionArgs, HostArgs } from "../../sdk/resources.ts";

/**
 * Adds the SSH host keys that the preflight check pinned for a host and its bastions, so that later runs verify them on
 * any machine. A host whose keys are all in the program needs no pins.
 */
export function pinnedHost(name: string, host: HostArgs, { pins }: ClusterHosts): HostArgs {
  if (isKnown(host.connection)) return host;
  return { ...host, connection: { ...host.connection, pins: pins.apply((all) => all?.[name]) } };
}

function isKnown({ hostKey, bastion, sshConfig }: ConnectionArgs): boolean {
  // The SSH configuration may have a ProxyJump, which is a bastion that the program does not know.
  return hostKey !== undefined && sshConfig === undefined && (bastion === undefined || isKnown(bastion));
}
