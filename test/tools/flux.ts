import { join } from "node:path";
import { type Artifact, localTarget } from "../../internal/toolchain/artifact.ts";
import { moduleSource } from "./module-source.ts";

/** The Flux controllers that pull an artifact and apply it. */
export const fluxControllers = ["source", "kustomize"] as const;
export type FluxController = (typeof fluxControllers)[number];

/** One of Flux's controllers. */
export function fluxArtifact(controller: FluxController): Artifact {
  const name = `${controller}-controller`;
  const packages = { [name]: `github.com/fluxcd/${name}` };
  const build = { module: `flux-${controller}`, packages, go: "1.26.1", minutes: 3 };
  return { name, version: "1.9.6", target: localTarget(), files: [name], build };
}

/** The folder with a controller's CRDs. */
export async function fluxCrds(controller: FluxController): Promise<string> {
  const source = await moduleSource(fluxArtifact(controller), `github.com/fluxcd/${controller}-controller`);
  return join(source, "config/crd/bases");
}
