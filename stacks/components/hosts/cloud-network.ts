import * as pulumi from "@pulumi/pulumi";
import { parse } from "yaml";
import { invalid } from "../../../internal/validation/validate.ts";
import type { Network } from "../../../clusters/cluster.ts";
import type { EndpointSpec } from "../../../clusters/endpoint.ts";
import { type Problem, ProblemsError } from "../../../internal/errors.ts";
import { yamlText } from "../../../internal/validation/yaml-text.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Hosts } from "./machines.ts";

/**
 * Rejects settings that announce an address by ARP. A cloud network only delivers to addresses that the cloud assigned.
 *
 * @throws ProblemsError
 */
export function rejectAnnouncedAddresses(
  { name, cloud }: Pick<Cluster, "name" | "cloud">,
  { loadBalancer = false }: { readonly loadBalancer?: unknown } = {},
  endpoint?: EndpointSpec<unknown>,
): void {
  if (cloud === undefined) return;
  const problem = (where: string, fix: string): Problem => ({
    ...invalid(
      where,
      `the ${cloud} network does not route traffic to addresses that nodes announce with ARP or BGP`,
    ),
    fix,
  });
  const hasVip = typeof endpoint === "object" && endpoint.vip !== undefined;
  const problems = [
    ...(loadBalancer === false || loadBalancer === "cloud"
      ? []
      : [problem("platform.loadBalancer", balancerFix)]),
    ...(hasVip
      ? [
          problem(
            "controlPlane.endpoint.vip",
            "Remove vip, or set controlPlane.endpoint.external to the address of a cloud load balancer",
          ),
        ]
      : []),
  ];
  if (problems.length > 0) throw new ProblemsError(`declare cluster "${name}"`, problems);
}

const balancerFix =
  'Remove platform.loadBalancer. Add loadBalancer: true to the machines of a pool for the gateway, or set platform.loadBalancer to "cloud" for Services of type LoadBalancer';

/**
 * Rejects the backend host-gw, whose packets have pods' addresses.
 *
 * @throws ProblemsError
 */
export function rejectHostGateway(
  name: string,
  cloud: string | undefined,
  { backend }: Partial<Network> = {},
): void {
  if (cloud === undefined || backend !== "host-gw") return;
  const message = `is "host-gw", but the ${cloud} network drops packets with addresses that it did not assign`;
  const fix = "Remove network.backend, so that nodes tunnel pods' packets with VXLAN";
  throw new ProblemsError(`declare cluster "${name}"`, [{ ...invalid("network.backend", message), fix }]);
}

/**
 * Replaces the private addresses in a kubeconfig: the first server gets the load balancer's address, the others their
 * host's public one.
 */
export function publicKubeconfig(
  kubeconfig: pulumi.Output<string>,
  hosts: Hosts,
  balancer?: pulumi.Output<string>,
): pulumi.Output<string> {
  const addresses = Object.values(hosts).map(({ nodeAddress, publicAddress }) => ({
    nodeAddress,
    publicAddress,
  }));
  return pulumi.all([kubeconfig, pulumi.output(addresses), balancer]).apply(([text, known, front]) => {
    // Mocks that return their inputs create no kubeconfig.
    if (!text) return text;
    const config = parse(text) as { clusters: { cluster: { server: string } }[] };
    for (const [index, { cluster }] of config.clusters.entries()) {
      const { hostname } = new URL(cluster.server);
      const { publicAddress } = known.find(({ nodeAddress }) => nodeAddress === hostname) ?? {};
      if (publicAddress === undefined) continue;
      // Every API server certificate includes this name, whichever public address the machine has.
      Object.assign(cluster, {
        server: cluster.server.replace(hostname, index === 0 ? (front ?? publicAddress) : publicAddress),
        "tls-server-name": "kubernetes",
      });
    }
    return yamlText(config, { version: "1.2", lineWidth: 0 });
  });
}
