import { allContainers, groupKindOf } from "../../internal/kube/model/pod-template.ts";
import { profileOf } from "../core/profile.ts";
import type { Rendered } from "../core/rendered.ts";
import { at, listAt, nameOf, namespaceOf, numberAt, type Part, partAt } from "../values/manifest-fields.ts";
import {
  backupSidecar,
  istioProxy,
  linkerdProxy,
  type Metadata,
  proxyResources,
} from "./injected-containers.ts";
import type { Workload } from "./workloads.ts";

/** A workload whose `pod` has all the containers that quotas and the scheduler see. */
export interface AdmittedWorkload extends Workload {
  /** The containers that are in no pod template, by name. */
  readonly added: ReadonlyMap<string, AddedContainer>;
}

/** Where the resources of an added container come from. */
interface AddedContainer {
  readonly fieldPath: string;
  /** How to change them, as an imperative sentence. */
  readonly fix: string;
}

/** Adds the mesh's proxy to the workloads that get one, and the instances that CloudNativePG creates. */
export function admitted(
  rendered: readonly Rendered[],
  workloads: readonly Workload[],
): readonly AdmittedWorkload[] {
  const ofKind = (kind: string): readonly Rendered[] =>
    rendered.filter(({ json }) => groupKindOf(json) === kind);
  const namespaces = new Map(ofKind("/Namespace").map((each) => [nameOf(each), each.json]));
  const stores = ofKind("barmancloud.cnpg.io/ObjectStore");
  return [
    ...workloads.map((workload) => withProxy(workload, metadataOf(namespaces.get(workload.namespace)))),
    ...ofKind("postgresql.cnpg.io/Cluster").map((cluster) => instancesOf(cluster, stores)),
  ];
}

const proxies = new Map<unknown, typeof istioProxy>([
  ["istio", istioProxy],
  ["linkerd", linkerdProxy],
]);

function withProxy(workload: Workload, namespace: Metadata): AdmittedWorkload {
  const { rendered, pod, path } = workload;
  const template = path.split(".").slice(0, -1);
  const own = metadataOf(at(rendered.json, ...template));
  const proxy = proxies.get(profileOf(rendered.object).mesh);
  const isLeftAlone =
    pod["hostNetwork"] === true || allContainers(pod).some(({ name }) => name === proxy?.container);
  if (proxy?.isInjected(own, namespace) !== true || isLeftAlone) return { ...workload, added: new Map() };
  const sidecar = sidecarOf(proxy.container, proxyResources(proxy, own, namespace));
  const names = Object.values(proxy.annotations).flatMap((each) => Object.values(each));
  const source = {
    fieldPath: [...template, "metadata", "annotations"].join("."),
    fix: `Set the resources of the mesh's proxy in the pod's annotations (${names.join(", ")})`,
  };
  return {
    ...workload,
    pod: { ...pod, initContainers: [sidecar, ...listAt(pod, "initContainers")] },
    added: new Map([[proxy.container, source]]),
  };
}

function instancesOf(cluster: Rendered, stores: readonly Rendered[]): AdmittedWorkload {
  const [name, spec] = [nameOf(cluster), partAt(cluster.json, "spec")];
  const store = storeOf(cluster, stores);
  const resources = partAt(store?.json, "spec", "instanceSidecarConfiguration", "resources");
  const { nodeSelector, tolerations } = partAt(spec, "affinity");
  const instances = numberAt(spec, "instances") ?? 1;
  const sidecarFix = `Set spec.instanceSidecarConfiguration.resources of ObjectStore "${store ? nameOf(store) : ""}" with the database's \`patch\` property`;
  return {
    rendered: cluster,
    kind: "Cluster",
    name,
    namespace: namespaceOf(cluster),
    pod: {
      initContainers: store ? [sidecarOf(backupSidecar.container, resources)] : [],
      containers: [{ name: "postgres", resources: spec["resources"] }],
      nodeSelector,
      tolerations,
    },
    labels: { "cnpg.io/cluster": name },
    path: "spec",
    minPods: instances,
    maxPods: instances,
    surge: 0,
    autoscaler: undefined,
    added: new Map([
      ["postgres", { fieldPath: "spec.resources", fix: "Change the database's `resources` property" }],
      [backupSidecar.container, { fieldPath: "spec", fix: sidecarFix }],
    ]),
  };
}

/** The plugin takes the sidecar's resources from the store for backups, or else from the one that it restores from. */
function storeOf(cluster: Rendered, stores: readonly Rendered[]): Rendered | undefined {
  const sources = listAt(cluster.json, "spec", "externalClusters").map((each) => partAt(each, "plugin"));
  const plugin = [...listAt(cluster.json, "spec", "plugins"), ...sources].find(
    ({ name }) => name === backupSidecar.plugin,
  );
  const name = at(plugin, "parameters", "barmanObjectName");
  return stores.find((each) => nameOf(each) === name && namespaceOf(each) === namespaceOf(cluster));
}

function sidecarOf(name: string, resources: Part): Part {
  return { name, restartPolicy: "Always", resources };
}

function metadataOf(object: unknown): Metadata {
  return {
    labels: partAt(object, "metadata", "labels"),
    annotations: partAt(object, "metadata", "annotations"),
  };
}
