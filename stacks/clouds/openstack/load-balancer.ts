import { Listener } from "@pulumi/openstack/loadbalancer/listener.js";
import { LoadBalancer } from "@pulumi/openstack/loadbalancer/loadBalancer.js";
import { Member } from "@pulumi/openstack/loadbalancer/member.js";
import { Monitor } from "@pulumi/openstack/loadbalancer/monitor.js";
import { Pool } from "@pulumi/openstack/loadbalancer/pool.js";
import { FloatingIp } from "@pulumi/openstack/networking/floatingIp.js";
import { FloatingIpAssociate } from "@pulumi/openstack/networking/floatingIpAssociate.js";
import * as pulumi from "@pulumi/pulumi";
import { type LoadBalancerPlan, type CloudLoadBalancer, healthCheck } from "../load-balancer.ts";

interface Place {
  readonly parent: pulumi.Resource;
  readonly where: { readonly region?: string };
  readonly tags: string[];
  /** The range of the cluster's network. */
  readonly cidr: string;
  readonly subnetId: pulumi.Input<string>;
  /** The subnet of each machine, by its logical name. */
  readonly subnets: ReadonlyMap<string, pulumi.Input<string>>;
  /** The network that provides floating IPs. */
  readonly pool: pulumi.Output<string>;
  /** The router's interface, and the rules that let the load balancer reach its members. */
  readonly links: pulumi.Input<pulumi.Resource>[];
}

/** In milliseconds. By default, Octavia closes watches, log streams and WebSockets after 50 idle seconds. */
const idle = { timeoutClientData: 3_600_000, timeoutMemberData: 3_600_000 };

/** An Octavia load balancer with a floating IP. */
export function openstackBalancer(
  { name, size, listeners, from, healthPath }: LoadBalancerPlan,
  { parent, where, tags, cidr, subnetId, subnets, pool, links }: Place,
): CloudLoadBalancer {
  const balancer = new LoadBalancer(
    name,
    { ...where, tags, vipSubnetId: subnetId, ...(size !== undefined && { flavorId: size }) },
    { parent, dependsOn: links },
  );
  const description = pulumi.interpolate`The address of load balancer ${balancer.id}`;
  const { address } = new FloatingIp(`${name}-balancer`, { ...where, tags, pool, description }, { parent });
  const { interval: delay, timeout, retries } = healthCheck;
  const probe = healthPath === undefined ? { type: "TCP" } : { type: "HTTPS", urlPath: healthPath };
  const tcp = { ...where, protocol: "TCP" };
  const pools = listeners.map(({ port, to, isGateway }) => {
    const own = `${name}-${port}`;
    const listening = { ...tcp, ...idle, loadbalancerId: balancer.id, protocolPort: port };
    const listenerId = new Listener(own, { ...listening, ...(from && { allowedCidrs: from }) }, { parent })
      .id;
    const poolId = new Pool(
      own,
      { ...where, protocol: isGateway ? "PROXY" : "TCP", listenerId, lbMethod: "ROUND_ROBIN" },
      // A listener has only one pool, and switching it to the PROXY protocol replaces that.
      { parent, deleteBeforeReplace: isGateway },
    ).id;
    new Monitor(
      own,
      { ...where, ...probe, poolId, delay, timeout, maxRetries: 1, maxRetriesDown: retries },
      { parent },
    );
    return { port, member: { ...where, poolId, protocolPort: to } };
  });
  return {
    address,
    // Amphorae connect from addresses of their own in the subnet, which change when Octavia replaces them.
    clientAddress: { by: "proxyProtocol", from: [cidr] },
    afterMembers: (dependsOn) => {
      const link = { ...where, floatingIp: address, portId: balancer.vipPortId };
      return [new FloatingIpAssociate(`${name}-balancer`, link, { parent, dependsOn })];
    },
    add: (machine, { privateAddress }, dependsOn) =>
      pools.map(
        ({ port, member }) =>
          new Member(
            `${machine}-${port}`,
            { ...member, subnetId: subnets.get(machine) ?? subnetId, address: privateAddress },
            { parent, dependsOn },
          ),
      ),
  };
}
