import * as pulumi from "@pulumi/pulumi";
import { isLoadBalancerService } from "../../delivery/health/load-balancer.ts";
import type { Service } from "../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { traitsOf } from "../cluster/traits.ts";

/** The addresses at which a Service is reachable. */
export interface ServiceAddress {
  /** The Service's cluster IP. Undefined for a headless Service. */
  readonly clusterIp: string | undefined;
  /** The port that is open on every node. Undefined if the Service has no node port. */
  readonly nodePort: number | undefined;
  /** The IP address or host name of the load balancer. Undefined if the Service has none, or none is assigned yet. */
  readonly loadBalancer: string | undefined;
  /**
   * The Service's URLs: that of its load balancer first, then one for the node port on each node. A LocalCluster in Docker
   * or Podman has one URL instead, on loopback.
   */
  readonly urls: readonly string[];
}

/** The addresses and ports that the cluster has assigned to a Service. */
export interface ServiceSpec extends Pick<NonNullable<Service["spec"]>, "clusterIP" | "ports"> {
  /** The IP address or host name of its load balancer. */
  readonly loadBalancer?: string;
}

/** A workload's Services on one cluster, by name. */
export type Services = Readonly<
  Record<
    string,
    {
      readonly spec: pulumi.Output<ServiceSpec | undefined>;
      readonly address: ReturnType<typeof serviceAddress>;
    }
  >
>;

/**
 * A Service's addresses. They are known once it exists, except for a fixed node port, which a preview already knows.
 */
export function serviceAddress(
  object: KubeObject,
  spec: pulumi.Output<ServiceSpec | undefined>,
  {
    cluster,
    workload,
    parent,
  }: { readonly cluster: Cluster; readonly workload: string; readonly parent: pulumi.Resource },
): { readonly [K in keyof ServiceAddress]: pulumi.Output<ServiceAddress[K]> } {
  const declared = (object as Service).spec;
  const wanted = nodePortOf(declared);
  const nodePort = wanted === undefined ? spec.apply(nodePortOf) : pulumi.output(wanted);
  const clusterIp = spec.apply((actual) => (actual?.clusterIP === "None" ? undefined : actual?.clusterIP));
  // Under mocks, machines have no addresses.
  const nodes = pulumi.all(Object.values(cluster.nodeAddresses)).apply((all) => all.filter(Boolean));
  // Other Services never get a load balancer, so their URLs must not be unknown in a preview because of it.
  const loadBalancer = isLoadBalancerService(object)
    ? spec.apply((actual) => actual?.loadBalancer)
    : pulumi.output(undefined);
  const [first] = declared?.ports ?? [];
  const targets = pulumi
    .all([nodes, nodePort, loadBalancer])
    .apply(([addresses, port, balancer]) => [
      ...(balancer === undefined ? [] : [{ address: balancer, port: first?.port ?? 80 }]),
      ...(port === undefined ? [] : addresses.map((address) => ({ address, port }))),
    ]);
  const direct = targets.apply((all): readonly string[] => all.map(urlOf));
  const { publishPort } = traitsOf(cluster);
  const { namespace = "", name } = object.metadata;
  const service = { name: `${workload}/${namespace}/${name}`, parent };
  // A fixed node port is known in advance, but is published only once its Service exists.
  const best = pulumi.all([targets, clusterIp]).apply(([[target]]) => target);
  const urls = publishPort && acceptsOutsideTcp(declared) ? publishPort(service, best, direct) : direct;
  return { clusterIp, nodePort, loadBalancer, urls };
}

function acceptsOutsideTcp({ type, ports: [first] = [] }: NonNullable<Service["spec"]> = {}): boolean {
  return (type === "NodePort" || type === "LoadBalancer") && (first?.protocol ?? "TCP") === "TCP";
}

function urlOf({ address, port }: { readonly address: string; readonly port: number }): string {
  const host = address.includes(":") ? `[${address}]` : address;
  return `http://${host}${port === 80 ? "" : `:${port}`}`;
}

function nodePortOf(spec: ServiceSpec | undefined): number | undefined {
  return spec?.ports?.find(({ nodePort }) => nodePort !== undefined)?.nodePort;
}
