import { findMinor } from "../../clusters/kubernetes-versions.ts";

/** How long a new cluster must still get Kubernetes' patches, in months from the day of keelson's release. */
const requiredMonths = 5;

/** Why a version cannot be the default of a release on that day. */
export function findSupportObstacles(kubernetes: string, today: Date): readonly string[] {
  const { endOfLife = "" } = findMinor(kubernetes) ?? {};
  const required = Date.UTC(today.getUTCFullYear(), today.getUTCMonth() + requiredMonths, today.getUTCDate());
  if (Date.parse(endOfLife) >= required) return [];
  return [
    `clusters/kubernetes-versions.ts: Cannot release with the default Kubernetes ${kubernetes}: its support ends on ${endOfLife}, which leaves less than ${String(requiredMonths)} months. CONTRIBUTING.md describes how to raise the default`,
  ];
}
