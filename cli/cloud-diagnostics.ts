import manifest from "../package.json" with { type: "json" };
import type { CloudDiagnostics } from "../stacks/clouds/diagnostics.ts";

const names = Object.keys(manifest.exports).flatMap((path) => /^\.\/clouds\/(.+)$/.exec(path)?.[1] ?? []);

/** The diagnostics of every cloud that package.json exports. A managed service shares those of its cloud. */
export const cloudDiagnostics: readonly CloudDiagnostics[] = [...new Set(await Promise.all(names.map(load)))];

async function load(name: string): Promise<CloudDiagnostics> {
  const module = (await import(`../stacks/clouds/${name}/doctor.ts`)) as { diagnostics: CloudDiagnostics };
  return module.diagnostics;
}
