import { type Artifact, hostTarget } from "../../internal/toolchain/artifact.ts";
import { moduleSource } from "./module-source.ts";

const upstream = "istio.io/istio";

/** A snapshot of Istio between two releases, for tests only: istiod, the sidecar's agent and the CNI plugin. */
export function istioArtifact(): Artifact {
  const version = "1.31.0";
  const packages = {
    "pilot-discovery": `${upstream}/pilot/cmd/pilot-discovery`,
    "pilot-agent": `${upstream}/pilot/cmd/pilot-agent`,
    "istio-cni": `${upstream}/cni/cmd/istio-cni`,
    "install-cni": `${upstream}/cni/cmd/install-cni`,
  };
  const values = { [`${upstream}/pkg/version.buildVersion`]: version };
  const build = { module: "istio", packages, values, go: "1.26.1", minutes: 5 };
  return { name: "istio", version, target: hostTarget(), files: Object.keys(packages), build };
}

/** The folder of Istio's source, which has its charts and Envoy's bootstrap template. */
export function istioSource(): Promise<string> {
  return moduleSource(istioArtifact(), upstream);
}
