import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { GoBuild } from "../../internal/toolchain/artifact.ts";
import { hasModule, moduleDirectory } from "../../internal/toolchain/go-module.ts";
import { currentArtifacts } from "../../internal/toolchain/current-artifacts.ts";
import { testArtifacts } from "../../test/tools/artifacts.ts";

/** Each minor of controller-runtime is written for one minor of client-go. This one fits the default Kubernetes. */
export const controllerRuntime = { path: "sigs.k8s.io/controller-runtime", version: "v0.24.1" };

/** The modules that keep the libraries of an earlier Kubernetes, each with the reason. */
const heldBack: Readonly<Record<string, string>> = {
  contour: "1.33 sets a field of synctrack.SingleFileTracker that client-go 0.36 does not export",
  "kube-state-metrics": "the store of 2.19 lacks methods that client-go 0.36 requires",
  "aws-cloud-controller-manager": "each release is written for one minor, and this one for 1.35",
  "spark-operator": "its release is written for the libraries of 1.35",
};

/** Everything that keelson and its tests build from a Go module. */
export function goBuilds(): readonly GoBuild[] {
  return [...currentArtifacts(), ...testArtifacts()].flatMap((artifact) =>
    "build" in artifact && artifact.files.length > 0 && hasModule(artifact) ? [artifact.build] : [],
  );
}

/** The modules that `scripts/align-module.ts` maintains. Like Kubernetes itself, they require client-go v0.0.0. */
export function alignedModules(): readonly string[] {
  const modules = new Set(goBuilds().map(({ module }) => module));
  return [...modules].filter(
    (module) => !(module in heldBack) && readGoMod(module).includes("k8s.io/client-go v0.0.0"),
  );
}

/** The text of a module's go.mod. */
export function readGoMod(module: string): string {
  return readFileSync(join(moduleDirectory(module), "go.mod"), "utf8");
}
