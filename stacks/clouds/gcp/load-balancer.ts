import { Address } from "@pulumi/gcp/compute/address.js";
import { BackendService } from "@pulumi/gcp/compute/backendService.js";
import { ForwardingRule } from "@pulumi/gcp/compute/forwardingRule.js";
import { GlobalAddress } from "@pulumi/gcp/compute/globalAddress.js";
import { GlobalForwardingRule } from "@pulumi/gcp/compute/globalForwardingRule.js";
import { HealthCheck } from "@pulumi/gcp/compute/healthCheck.js";
import { RegionBackendService } from "@pulumi/gcp/compute/regionBackendService.js";
import { RegionHealthCheck } from "@pulumi/gcp/compute/regionHealthCheck.js";
import { TargetTCPProxy } from "@pulumi/gcp/compute/targetTCPProxy.js";
import { defaultApiPort } from "../../../clusters/endpoint.ts";
import { type CloudLoadBalancer, healthCheck, type LoadBalancerPlan } from "../load-balancer.ts";
import { gcpName } from "./common.ts";
import { endpointGroups, type MemberPlace } from "./endpoint-groups.ts";

interface Place extends MemberPlace {
  readonly region: string;
  readonly labels: Record<string, string>;
}

/** The sources of the global proxies and of their health checks. */
const proxyRanges = ["35.191.0.0/16", "130.211.0.0/22"];
/** The sources of the health checks of passthrough load balancers. */
const passthroughCheckRanges = ["35.191.0.0/16", "209.85.152.0/22", "209.85.204.0/22"];

const checkTimes = {
  checkIntervalSec: healthCheck.interval,
  timeoutSec: healthCheck.timeout,
  healthyThreshold: healthCheck.retries,
  unhealthyThreshold: healthCheck.retries,
};

/** A passthrough Network Load Balancer for the API, or a proxy Network Load Balancer for a pool. */
export function gcpBalancer(plan: LoadBalancerPlan, place: Place): CloudLoadBalancer {
  const { name, healthPath } = plan;
  return healthPath === undefined ? proxyBalancer(plan, place) : apiBalancer(name, healthPath, place);
}

/** A passthrough load balancer cannot lead a port to another one, so node ports need a proxy. */
function proxyBalancer({ name, listeners }: LoadBalancerPlan, place: Place): CloudLoadBalancer {
  const { parent, labels, network } = place;
  const options = { parent };
  const loadBalancingScheme = "EXTERNAL_MANAGED";
  const { address } = new GlobalAddress(gcpName(name), { labels }, options);
  const rule = network.allow("balancer", [...new Set(listeners.map(({ to }) => to))], proxyRanges);
  const probe = { ...checkTimes, tcpHealthCheck: { portSpecification: "USE_SERVING_PORT" } };
  const healthChecks = new HealthCheck(gcpName(name), probe, options).id;
  const backends = listeners.map(({ port, to, isGateway }) => {
    const own = gcpName(`${name}-${port}`);
    const { groups, add } = endpointGroups(`${name}-${port}`, { port, to }, place);
    const service = new BackendService(
      own,
      {
        loadBalancingScheme,
        protocol: "TCP",
        healthChecks,
        // This is the idle timeout. Its default of 30 s would cut WebSockets and slow responses.
        timeoutSec: 600,
        connectionDrainingTimeoutSec: 30,
        // The mode requires a target, which only weighs the zones and rejects no connection.
        backends: groups.apply((ids) =>
          ids.map((group) => ({ group, balancingMode: "CONNECTION", maxConnectionsPerEndpoint: 10_000 })),
        ),
      },
      options,
    );
    const proxyHeader = isGateway ? "PROXY_V1" : "NONE";
    const target = new TargetTCPProxy(own, { backendService: service.id, proxyHeader }, options).id;
    const front = {
      loadBalancingScheme,
      labels,
      target,
      ipAddress: address,
      ipProtocol: "TCP",
      portRange: String(port),
    };
    return { add, front: new GlobalForwardingRule(own, front, options) };
  });
  return {
    address,
    clientAddress: { by: "proxyProtocol", from: proxyRanges },
    // A change has to reach Google's proxies all over the world.
    settleSeconds: 120,
    leaveSeconds: 60,
    add: (member, machine, dependsOn) =>
      backends.flatMap(({ add, front }) => add(member, machine, [rule, front, ...dependsOn])),
  };
}

/** Packets keep their source address, so the machines' own firewall rule applies `apiFrom`. */
function apiBalancer(name: string, requestPath: string, place: Place): CloudLoadBalancer {
  const { parent, region, labels, network } = place;
  const [own, port] = [gcpName(name), defaultApiPort];
  const shared = { region, loadBalancingScheme: "EXTERNAL" };
  const { address } = new Address(own, { region, labels }, { parent });
  const rule = network.allow("balancer", [port], passthroughCheckRanges);
  const check = new RegionHealthCheck(
    own,
    { ...checkTimes, region, httpsHealthCheck: { port, requestPath } },
    { parent },
  );
  const { groups, add } = endpointGroups(name, { port }, place);
  const backends = groups.apply((ids) => ids.map((group) => ({ group, balancingMode: "CONNECTION" })));
  const service = new RegionBackendService(
    own,
    { ...shared, protocol: "TCP", healthChecks: check.id, backends },
    { parent },
  );
  const front = new ForwardingRule(
    own,
    {
      ...shared,
      labels,
      backendService: service.id,
      ipAddress: address,
      ipProtocol: "TCP",
      ports: [String(port)],
    },
    { parent },
  );
  return {
    address,
    clientAddress: { by: "passThrough" },
    settleSeconds: 60,
    add: (member, machine, dependsOn) => add(member, machine, [rule, front, ...dependsOn]),
  };
}
