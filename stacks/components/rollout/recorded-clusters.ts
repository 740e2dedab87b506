import { apiPortOf } from "../../../clusters/endpoint.ts";
import { compareVersions } from "../../../clusters/kubernetes-versions.ts";
import type { ClientAccess } from "../../../fleet/store/stack-records.ts";
import { text, valueAt } from "../../../internal/kube/model/fields.ts";
import { managedTypes, sharedKey } from "../../provider/core/stack-facts.ts";
import type { SharedControlPlane } from "../../provider/hosts/stored-control-planes.ts";
import type { StoredResource } from "../../pulumi-internals/stack-state.ts";
import { scopeBelow } from "../../pulumi-internals/urn.ts";

/** A running cluster as the state had it before this run. */
export interface RecordedCluster {
  /** The newest Kubernetes version that a run has started to give it. It cannot go back to an older one. */
  readonly version: string;
  /** The version of its last complete update. */
  readonly completed: string;
  readonly access: ClientAccess;
}

/**
 * The clusters of a state whose control plane has been up, by name. The value is undefined in the state of an older
 * keelson version.
 */
export function recordedClusters(
  state: readonly StoredResource[],
): ReadonlyMap<string, RecordedCluster | undefined> {
  const ofType = (name: string): readonly StoredResource[] =>
    state.filter(({ type }) => type === `keelson:index:${name}`);
  const admitted = new Map(
    ofType("ClusterHosts").map(({ name, outputs }) => [name, text(outputs, "kubernetes")]),
  );
  const running = ofType("ControlPlane").filter(({ outputs }) => text(outputs, "kubeconfig") !== "");
  const own = running.map((each) => [each.name, recordOf(each, admitted.get(each.name) ?? "")] as const);
  return new Map([...own, ...managedClusters(state)]);
}

/** The outputs of each cloud's cluster resource that hold its declared version, and its name in the program. */
const managedOutputs: Readonly<Record<string, { readonly version: string; readonly name?: string }>> = {
  "aws:eks/cluster:Cluster": { version: "version" },
  "gcp:container/cluster:Cluster": { version: "minMasterVersion" },
  "azure:containerservice/kubernetesCluster:KubernetesCluster": {
    version: "kubernetesVersion",
    name: "dnsPrefix",
  },
};

function managedClusters(state: readonly StoredResource[]): readonly (readonly [string, RecordedCluster])[] {
  const components = state.filter(({ type }) => managedTypes.includes(type));
  return state.flatMap(({ type, name, scope, outputs }) => {
    const keys = managedOutputs[type];
    if (keys === undefined) return [];
    const cluster = keys.name === undefined ? name : text(outputs, keys.name);
    const component = components.find((each) => each.name === cluster && scopeBelow(each.urn) === scope);
    const [version, kubeconfig] = [text(outputs, keys.version), text(component?.outputs, "kubeconfig")];
    return kubeconfig === ""
      ? []
      : [[cluster, { version, completed: version, access: { kubeconfig } }] as const];
  });
}

/** `admitted` has passed the preflight checks. A run that is killed during the upgrade records nothing else. */
function recordOf({ outputs }: StoredResource, admitted: string): RecordedCluster | undefined {
  const shared = text(outputs, sharedKey);
  if (shared === "") return undefined;
  const { cluster, hosts } = JSON.parse(shared) as SharedControlPlane;
  const tried = valueAt(outputs, "unfinished.inputs.cluster.kubernetes");
  const versions = [cluster.kubernetes, admitted, typeof tried === "string" ? tried : ""].filter(Boolean);
  const ssh = { apiPort: apiPortOf(cluster.endpoint), hosts };
  return {
    version: versions.toSorted(compareVersions).at(-1) ?? cluster.kubernetes,
    completed: cluster.kubernetes,
    access: {
      kubeconfig: text(outputs, "kubeconfig"),
      ...(cluster.hosted === undefined && { ssh }),
      ...(cluster.timeoutScale !== undefined && { timeoutScale: cluster.timeoutScale }),
    },
  };
}
