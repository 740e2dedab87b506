/** The clusters that a `keelson fleet` run checks for drift, as a JSON array. Empty means all clusters. */
export const watchedVariable = "KEELSON_FLEET_WATCHED";

/** Set to "true" in every Pulumi command that `keelson fleet` runs. */
export const drivenVariable = "KEELSON_FLEET_DRIVEN";

/** Whether `keelson fleet` runs this command. It needs the release store, and has its own rules for unreachable clusters. */
export function isDrivenByFleet(): boolean {
  return process.env[drivenVariable] === "true";
}

/** Linux limits an environment variable to 128 KiB. */
const longest = 100_000;

/** The variable's value for these clusters. If they do not fit, it selects all clusters. */
export function watchedValue(clusters: readonly string[]): string {
  const value = JSON.stringify(clusters);
  return value.length > longest ? "" : value;
}

/** Returns a test for whether this run checks a cluster for drift even if its release is unchanged. */
export function watchedClusters(value = process.env[watchedVariable] ?? ""): (cluster: string) => boolean {
  if (value === "") return () => true;
  const names = new Set(JSON.parse(value) as readonly string[]);
  return (cluster) => names.has(cluster);
}
