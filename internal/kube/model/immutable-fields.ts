// Changes that the API server refuses, and the steps that make them instead.
import type { Problem } from "../../errors.ts";
import { integer, itemsAt, text } from "./fields.ts";
import { keyOf, kindOf } from "./object-id.ts";
import type { KubeObject } from "./object.ts";

/** A field that cannot be changed, or only in some ways. */
export interface ImmutableField {
  readonly path: string;
  /** What Kubernetes forbids, as a clause. */
  readonly rule: string;
  /** How to make the change, or what to do instead. */
  readonly steps: string;
}

export const claimTemplatesField = "spec.volumeClaimTemplates";
export const claimSizeField = "spec.resources.requests.storage";

/** The fields of an object that Kubernetes protects. Jobs are left out, because keelson replaces them. */
export function immutableFieldsOf(object: KubeObject): readonly ImmutableField[] {
  const { name, namespace } = object.metadata;
  const where = namespace === undefined ? "" : ` -n ${namespace}`;
  const remove = `kubectl delete ${object.kind.toLowerCase()} ${name}${where}`;
  const fields = (steps: string, ...paths: readonly string[]): readonly ImmutableField[] =>
    paths.map((path) => ({ path, rule: `Kubernetes does not allow a change of ${path}`, steps }));
  const rename = "Give the object another name, so that the new one is created before the old one is deleted";
  const recreate = `Run \`${remove}\`, then deploy again`;
  const orphan = `\`${remove} --cascade=orphan\`, which keeps its pods running`;
  const copy = "a second volume, copy the data to it, and then remove the first";
  const table: Readonly<Record<string, () => readonly ImmutableField[]>> = {
    "apps/Deployment": () => fields(rename, "spec.selector"),
    "apps/DaemonSet": () => fields(rename, "spec.selector"),
    "apps/StatefulSet": () => [
      ...fields(
        `To expand a volume, first run \`kubectl patch pvc <claim>${where} -p '{"spec":{"resources":{"requests":{"storage":"<size>"}}}}'\` for the claim of each pod. Then run ${orphan}, and deploy again. Existing claims keep their class and access mode`,
        claimTemplatesField,
      ),
      ...fields(`${recreate}. This stops its pods`, "spec.selector"),
      ...fields(`Run ${orphan}, then deploy again`, "spec.serviceName", "spec.podManagementPolicy"),
    ],
    PersistentVolumeClaim: () => [
      ...fields(
        `Declare ${copy}`,
        "spec.accessModes",
        "spec.storageClassName",
        "spec.volumeMode",
        "spec.volumeName",
      ),
      {
        path: claimSizeField,
        rule: "a claim can only grow, only once it is bound, and only if its StorageClass has allowVolumeExpansion",
        steps: `Undo the change. For another size, declare ${copy}`,
      },
    ],
    Service: () =>
      fields(
        `${recreate}. Its clients fail in between, unless you give it another name instead`,
        "spec.clusterIP",
        "spec.loadBalancerClass",
      ),
    Secret: () => fields(rename, "type"),
    "rbac.authorization.k8s.io/RoleBinding": () => fields(rename, "roleRef"),
    "rbac.authorization.k8s.io/ClusterRoleBinding": () => fields(rename, "roleRef"),
    "storage.k8s.io/StorageClass": () =>
      fields(
        `${recreate}. Existing volumes stay as they are`,
        "provisioner",
        "parameters",
        "reclaimPolicy",
        "volumeBindingMode",
      ),
  };
  return table[kindOf(object)]?.() ?? [];
}

/** The node ports that the API server allocates for a Service. The protocols of one `port` may share an allocation. */
export function nodePortsOf(object: object): readonly number[] {
  if (text(object, "apiVersion") !== "v1" || text(object, "kind") !== "Service") return [];
  const ports = itemsAt(object, "spec.ports");
  const protocolOf = (entry: unknown): string => text(entry, "protocol") || "TCP";
  const allocated = ports.map((entry) => {
    const nodePort = integer(entry, "nodePort");
    const first = ports.find((each) => integer(each, "nodePort") === nodePort);
    const isSamePort = integer(entry, "port") === integer(first, "port");
    return isSamePort && protocolOf(entry) !== protocolOf(first) ? undefined : nodePort;
  });
  return [...allocated, integer(object, "spec.healthCheckNodePort")].flatMap((port) => (port ? [port] : []));
}

/** The problems of Services that ask for the node port of one that the release drops, and deletes only at its end. */
export function takenNodePorts(
  wanted: readonly KubeObject[],
  dropped: readonly KubeObject[],
  fix = "Keep the Service's name with the construct's name property. Or deploy with another node port first, and change it back in the next release",
): readonly Problem[] {
  const holders = new Map(
    dropped.flatMap((old) => nodePortsOf(old).map((port) => [port, old.metadata.name] as const)),
  );
  return wanted.flatMap((service) =>
    nodePortsOf(service)
      .filter((port) => holders.has(port))
      .map((port) => ({
        code: "KEELSON_API_REFUSED",
        where: keyOf(service),
        message: `node port ${port} belongs to Service "${holders.get(port) ?? ""}" until this release has finished`,
        fix,
      })),
  );
}
