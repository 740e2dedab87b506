import { execFile } from "node:child_process";
import { tmpdir } from "node:os";
import { promisify } from "node:util";
import { compareVersions, minorOf } from "../../clusters/kubernetes-versions.ts";
import { messageOf } from "../../internal/errors.ts";
import { type Shipped, shipped, shippedCharts } from "./shipped.ts";
import { heldPatches, upstreamModules } from "./upstream-modules.ts";

type Component = Pick<Shipped, "name" | "version">;

const table = "scripts/pins/upstream-modules.ts";

/**
 * Why the shipped versions cannot be released: a component has a newer patch and no recorded reason, or its patches are
 * unknown because its Go module cannot be listed.
 */
export async function findPatchObstacles(): Promise<readonly string[]> {
  const components = newestOfEachMinor([...shipped(), ...shippedCharts()]);
  const lists = new Map<string, Promise<readonly string[]>>();
  const found = components.map(async ({ name, version }) => {
    const module = upstreamModules[name];
    const cannot = `${table}: Cannot release with ${name} ${version}`;
    if (module === undefined) return `${cannot}: its Go module is not listed. Add it to upstreamModules`;
    if (typeof module !== "string") return [];
    const list = lists.get(module) ?? listReleases(module);
    lists.set(module, list);
    try {
      const newest = newestPatch(version, await list);
      if (newest === version || `${name} ${newest}` in heldPatches) return [];
      return `${cannot}: ${newest} is available. Update it, or add "${name} ${newest}" to heldPatches with the reason`;
    } catch (error) {
      return `${cannot}: its patches are unknown. Check that Go is installed and reaches its module proxy: ${messageOf(error).trim()}`;
    }
  });
  return (await Promise.all(found)).flat();
}

/** keelson also knows earlier patches of Kubernetes, for the clusters that run them. */
function newestOfEachMinor(components: readonly Component[]): readonly Component[] {
  const ordered = components.toSorted((one, other) => compareVersions(one.version, other.version));
  return [...new Map(ordered.map((each) => [`${each.name} ${minorOf(each.version)}`, each])).values()];
}

function newestPatch(version: string, releases: readonly string[]): string {
  const patches = releases.filter((each) => minorOf(each) === minorOf(version));
  return [version, ...patches].toSorted(compareVersions).at(-1) ?? version;
}

/** The module's versions, without prereleases and retracted ones. */
async function listReleases(module: string): Promise<readonly string[]> {
  const options = { cwd: tmpdir(), timeout: 120_000, env: { ...process.env, GOTOOLCHAIN: "local" } };
  const args = ["list", "-m", "-versions", module];
  const { stdout } = await promisify(execFile)("go", args, options);
  const releases = stdout.split(/\s+/).flatMap((word) => /^v(\d+\.\d+\.\d+)$/.exec(word)?.[1] ?? []);
  if (releases.length === 0) throw new Error(`Go lists no release of ${module}`);
  return releases;
}
