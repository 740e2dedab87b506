import { isIP } from "node:net";
import * as pulumi from "@pulumi/pulumi";
import {
  type ClusterSetService,
  clusterSetNamespace,
  derivedName,
} from "../../constructs/networking/cluster-set/names.ts";
import { KeelsonError } from "../../internal/errors.ts";
import type { ServiceSpec } from "./addresses.ts";
import type { ObjectInputs } from "./kubernetes-object.ts";

/** A port of an exported Service, which is the same on every cluster of the ClusterSet. */
export interface ExportedPort {
  readonly name?: string;
  readonly port: number;
  readonly protocol?: string;
  readonly appProtocol?: string;
}

const labels = { "app.kubernetes.io/managed-by": "keelson" };

/**
 * The objects of every member cluster: the namespace for imported Services, and the CoreDNS zone `clusterset.local`.
 */
export function memberObjects(dnsDomain: string): readonly ObjectInputs[] {
  const level = "pod-security.kubernetes.io/enforce";
  return [
    {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name: clusterSetNamespace, labels: { ...labels, [level]: "restricted" } },
    },
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "coredns-clusterset", namespace: "kube-system", labels },
      data: { "clusterset.server": dnsServer(dnsDomain) },
    },
  ];
}

/**
 * A CoreDNS server block that rewrites `clusterset.local` names to local Services, which the cluster's main block
 * resolves. Other names in the zone get NXDOMAIN, because forwarding them would loop.
 */
function dnsServer(dnsDomain: string): string {
  return `clusterset.local:53 {
    errors
    rewrite name regex ^(.+\\.)?([^.]+)\\.([^.]+)\\.svc\\.clusterset\\.local\\.$ {1}{2}--{3}.${clusterSetNamespace}.svc.${dnsDomain} answer auto
    template ANY ANY clusterset.local {
        rcode NXDOMAIN
    }
    forward ${dnsDomain} 127.0.0.1
}
`;
}

/** The Service that stands for a Service of other clusters. Its endpoints come from `endpointSlice`. */
export function importedService(service: ClusterSetService, ports: readonly ExportedPort[]): ObjectInputs {
  return { ...named(service), spec: { type: "ClusterIP", ports } };
}

/** On a cluster that exports the Service, the imported name is an alias of the local Service. */
export function ownService(service: ClusterSetService, dnsDomain: string): ObjectInputs {
  const externalName = `${service.name}.${service.namespace}.svc.${dnsDomain}`;
  return { ...named(service), spec: { type: "ExternalName", externalName } };
}

/** Where one cluster serves a Service that it exports. */
export interface Exporter {
  readonly cluster: string;
  readonly ports: readonly ExportedPort[];
  /** The live spec of the exported Service. */
  readonly spec: pulumi.Output<ServiceSpec | undefined>;
  readonly addresses: pulumi.Output<readonly string[]>;
}

/** The EndpointSlice that points to a Service on another cluster. */
export function endpointSlice(
  service: ClusterSetService,
  { cluster, ports, spec, addresses }: Exporter,
): ObjectInputs {
  const name = derivedName(service);
  const family = addresses.apply(familyOf);
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      name: `${name}-${cluster}`,
      namespace: clusterSetNamespace,
      labels: {
        ...labels,
        "kubernetes.io/service-name": name,
        "endpointslice.kubernetes.io/managed-by": "keelson",
        "multicluster.kubernetes.io/source-cluster": cluster,
      },
    },
    addressType: family,
    endpoints: pulumi
      .all([addresses, family])
      .apply(([all, type]) =>
        all
          .filter((address) => familyOf([address]) === type)
          .map((address) => ({ addresses: [address], conditions: { ready: true } })),
      ),
    ports: ports.map((port) => ({ ...port, port: spec.apply((given) => nodePortOf(given, port)) })),
  };
}

function named(service: ClusterSetService): ObjectInputs {
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: derivedName(service), namespace: clusterSetNamespace, labels },
  };
}

/** Undefined until the Service exists, for example on an unreachable cluster, which then receives no traffic. */
function nodePortOf(given: ServiceSpec | undefined, { name }: ExportedPort): number | undefined {
  return given?.ports?.find((port) => (port.name ?? "") === (name ?? ""))?.nodePort;
}

/** The IP family of the first address. An EndpointSlice holds only one family. */
function familyOf([address = ""]: readonly string[]): "IPv4" | "IPv6" {
  const version = isIP(address);
  if (version !== 0) return version === 4 ? "IPv4" : "IPv6";
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot export a Service through node ports on "${address}": an EndpointSlice needs IP addresses, not host names`,
    {
      fix: "Set nodeAddress on the cluster's hosts, or list the cluster's IP addresses in the ClusterSet's addresses",
    },
  );
}
