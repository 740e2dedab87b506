import { isRecord } from "../../internal/validation/is-record.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";
import { openReleases } from "../../stacks/state/releases.ts";
import { accessOfSet } from "../../stacks/state/set-inputs.ts";
import { setsIn } from "../fleet/pulumi/stack-state.ts";
import { resourcesIn } from "./clusters.ts";

/** A managed or an existing cluster, of which only the API is known. */
export interface OtherCluster {
  readonly name: string;
  /** Resolves with undefined if the stack records none. */
  readonly readKubeconfig: (signal: AbortSignal) => Promise<string | undefined>;
}

/** The clusters in a stack export whose hosts keelson does not manage. */
export function otherClustersIn(exported: string): readonly OtherCluster[] {
  const resources = resourcesIn(exported);
  const sets = [...setsIn(exported).values()];
  // An `ExistingCluster` records no kubeconfig. The engine that deploys to it does.
  const usedKubeconfig = async (name: string, signal: AbortSignal): Promise<string | undefined> => {
    const provider = resources.find(({ urn }) =>
      urn.endsWith(`keelson:index:ExistingCluster$pulumi:providers:kubernetes::${name}`),
    );
    const { inputs } = sets.find((set) => set.inputs.cluster === name) ?? {};
    return (
      kubeconfigIn(provider?.inputs) ??
      (inputs && (await accessOfSet(inputs, (store) => openReleases(store, { signal }))))?.kubeconfig
    );
  };
  return resources
    .filter(({ type }) => /^keelson:index:(Existing|Eks|Aks|Gke)Cluster$/.test(type))
    .map(({ urn, outputs }) => {
      const { name } = parseUrn(urn);
      return {
        name,
        readKubeconfig: async (signal) => kubeconfigIn(outputs) ?? (await usedKubeconfig(name, signal)),
      };
    });
}

function kubeconfigIn(properties: unknown): string | undefined {
  const kubeconfig = isRecord(properties) ? properties["kubeconfig"] : undefined;
  return typeof kubeconfig === "string" ? kubeconfig : undefined;
}
