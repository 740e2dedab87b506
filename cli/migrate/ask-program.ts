import { readFile } from "node:fs/promises";
import { type DeclaredSet, type MigrationRequest, migrationVariable } from "../../stacks/guard/migration.ts";
import type { StoredApp } from "../../stacks/guard/stored-apps.ts";
import { withSecretFile } from "../stack/with-secret-file.ts";
import type { MigratedStack } from "./stack-state.ts";

/** Pulumi rejects a target that does not exist, unless it is a pattern. */
const noResource = "**::keelson:index:Nothing::*";

/**
 * The sets that the program declares if `apps` no longer default to the "objects" engine. The preview targets no
 * resource, because Pulumi would otherwise plan to delete the objects, and the sets would refuse to adopt them.
 */
export function askProgram(
  { openPulumi, stackFlags }: MigratedStack,
  apps: readonly StoredApp[],
): Promise<readonly DeclaredSet[]> {
  return withSecretFile("", async (file) => {
    const request: MigrationRequest = { file, workloads: [...new Set(apps.map(({ workload }) => workload))] };
    process.env[migrationVariable] = JSON.stringify(request);
    try {
      const flags = ["--non-interactive", "--suppress-outputs", "--target", noResource, ...stackFlags];
      await openPulumi().read(["preview", ...flags], { explain: true });
    } finally {
      Reflect.deleteProperty(process.env, migrationVariable);
    }
    const lines = (await readFile(file, "utf8")).split("\n").filter((line) => line !== "");
    return lines.map((line) => JSON.parse(line) as DeclaredSet);
  });
}
