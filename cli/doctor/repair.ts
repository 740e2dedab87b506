import type { ReachableHost } from "../../bootstrap/index.ts";
import { cloudLabel } from "../../fleet/members/node-labels.ts";

/** The last sentence of the fix for a broken node: what to do if an update cannot repair it. Pure. */
export function repairAdvice({ role, labels }: ReachableHost): string {
  if (cloudLabel in labels) return "If that does not help, replace the machine";
  const when = role === "worker" ? "" : " and other control plane hosts are healthy";
  return `If that does not help${when}, change the host's \`generation\`, which rebuilds the node and keeps its local volumes`;
}
