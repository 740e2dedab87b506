import { cp, readFile } from "node:fs/promises";
import { join } from "node:path";
import { EngineProject } from "../support/engine/project.ts";

/** The key of the recorded release stores. */
export const storeKey = "0f".repeat(32);

/** What stands for the kubeconfig in a recorded state. */
export const recordedKubeconfig = "the cluster's kubeconfig";

/** What stands for the release store in a recorded state. */
export const recordedStore = "file:///srv/releases";

/** A project with a version's `helm.ts` and its chart, and the empty stack "prod". */
export async function helmProject(
  version: string,
  kubeconfig: string,
  checkout?: string,
): Promise<EngineProject> {
  const folder = join(import.meta.dirname, version);
  const program = await readFile(join(folder, "helm.ts"), "utf8");
  const project = await EngineProject.create({
    program,
    checkout,
    defaults: "compatible",
    env: { TEST_KUBECONFIG: kubeconfig },
  });
  await cp(join(folder, "chart"), join(project.folder, "chart"), { recursive: true });
  await project.must("prod", ["stack", "init"]);
  return project;
}
