import { createRequire } from "node:module";
import type { Provider } from "@pulumi/kubernetes/provider.js";
import { KeelsonError } from "../../internal/errors.ts";

const load = createRequire(import.meta.url);

/**
 * Loads `@pulumi/kubernetes` on first use. A project that uses only the "set" engine does not install it, because Pulumi
 * downloads the plugin of every installed package.
 *
 * @param action what needs the package, as in "Cannot <action>"
 * @throws KeelsonError KEELSON_TOOL_MISSING
 */
export function kubernetesSdk(action: string): { Provider: typeof Provider; version: string } {
  const version = installedVersion(action);
  return { ...(load("@pulumi/kubernetes/provider.js") as { Provider: typeof Provider }), version };
}

function installedVersion(action: string): string {
  try {
    return (load("@pulumi/kubernetes/package.json") as { version: string }).version;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "MODULE_NOT_FOUND") throw error;
    throw new KeelsonError(
      "KEELSON_TOOL_MISSING",
      `Cannot ${action}: "@pulumi/kubernetes" is not installed`,
      {
        fix: 'Add it to the project, for example with `npm install @pulumi/kubernetes@4`. Only cluster.provider, a ClusterSet and the "objects" engine need it. With `keelson:defaults: recommended` in Pulumi.yaml, new Workloads use the "set" engine',
      },
    );
  }
}
