import { LoadBalancer } from "@pulumi/hcloud/loadBalancer.js";
import { LoadBalancerNetwork } from "@pulumi/hcloud/loadBalancerNetwork.js";
import { LoadBalancerService } from "@pulumi/hcloud/loadBalancerService.js";
import { LoadBalancerTarget } from "@pulumi/hcloud/loadBalancerTarget.js";
import * as pulumi from "@pulumi/pulumi";
import { type LoadBalancerPlan, type CloudLoadBalancer, healthCheck } from "../load-balancer.ts";

interface Place {
  readonly parent: pulumi.Resource;
  readonly location: string;
  readonly labels: Record<string, string>;
  readonly subnetId: pulumi.Output<string>;
}

/** A Hetzner Cloud load balancer. It reaches the servers over the private network, which bypasses their firewalls. */
export function hetznerBalancer(
  { name, size = "lb11", listeners, healthPath }: LoadBalancerPlan,
  { parent, location, labels, subnetId }: Place,
): CloudLoadBalancer {
  const balancer = new LoadBalancer(
    name,
    { loadBalancerType: size, location, labels },
    // It serves its whole network zone, and moving it would change its address.
    { parent, ignoreChanges: ["location"] },
  );
  const loadBalancerId = balancer.id.apply(Number);
  const link = new LoadBalancerNetwork(name, { loadBalancerId, subnetId }, { parent });
  const probe =
    healthPath === undefined
      ? { protocol: "tcp" }
      : { protocol: "http", http: { path: healthPath, tls: true, statusCodes: ["200"] } };
  const services = listeners.map(
    ({ port, to, isGateway }) =>
      new LoadBalancerService(
        `${name}-${port}`,
        {
          loadBalancerId: balancer.id,
          protocol: "tcp",
          listenPort: port,
          destinationPort: to,
          // Without a value, the provider would keep the previous one.
          proxyprotocol: isGateway,
          healthCheck: { ...healthCheck, ...probe, port: to },
        },
        { parent, dependsOn: link },
      ),
  );
  return {
    address: balancer.ipv4,
    clientAddress: { by: "proxyProtocol", from: [link.ip.apply((ip) => `${ip}/32`)] },
    add: (member, { id }, dependsOn) => [
      new LoadBalancerTarget(
        member,
        { loadBalancerId, type: "server", serverId: pulumi.output(id).apply(Number), usePrivateIp: true },
        { parent, dependsOn: [...services, ...dependsOn] },
      ),
    ],
  };
}
