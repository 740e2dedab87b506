import {
  type ClusterSetService,
  exportedAnnotation,
} from "../../../constructs/networking/cluster-set/names.ts";
import type { ExportedPort } from "../../rendering/cluster-set-objects.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { Cluster } from "../../cluster/cluster.ts";

/** A Service that an app exports from one cluster. */
export interface ServiceExport extends ClusterSetService {
  readonly cluster: Cluster;
  readonly ports: readonly ExportedPort[];
  /** The fixed node ports that the Service requests. */
  readonly nodePorts: readonly number[];
}

/** Finds the exported Services among the objects that were rendered for a cluster. */
export function serviceExportsIn(cluster: Cluster, objects: readonly KubeObject[]): readonly ServiceExport[] {
  const services = objects.filter(({ kind }) => kind === "Service") as readonly RenderedService[];
  return objects.flatMap((object) => {
    const { kind, metadata } = object as RenderedService;
    const { name, namespace = "" } = metadata;
    const isMarked = kind === "Service" && metadata.annotations?.[exportedAnnotation] === "true";
    if (!isMarked && kind !== "ServiceExport") return [];
    const own = services.find((each) => each.metadata.name === name && each.metadata.namespace === namespace);
    const ports = own?.spec?.ports ?? [];
    const nodePorts = ports.flatMap(({ nodePort }) => nodePort ?? []);
    return [{ name, namespace, cluster, ports: ports.map(portOf), nodePorts }];
  });
}

interface RenderedService extends KubeObject {
  readonly spec?: { readonly ports?: readonly RenderedPort[] };
}

type RenderedPort = ExportedPort & { readonly nodePort?: number };

function portOf({ name, port, protocol, appProtocol }: RenderedPort): ExportedPort {
  return {
    ...(name !== undefined && { name }),
    port,
    ...(protocol !== undefined && { protocol }),
    ...(appProtocol !== undefined && { appProtocol }),
  };
}
