import { isIP } from "node:net";
import { proxyProblems } from "./proxy.ts";
import type { Proxy } from "./proxy.ts";
import { ProblemsError } from "../internal/errors.ts";
import type { Problem } from "../internal/errors.ts";
import { anyText, flag, list } from "../internal/validation/schema.ts";
import { invalid, problemsOf } from "../internal/validation/validate.ts";
import { policyProblems } from "./address-policy.ts";
import { formatCidr, overlaps, parseCidr } from "./cidr.ts";
import { type Cluster, type ClusterHost, type Network, optionalSettings, type Taint } from "./cluster.ts";
import { pickDefined } from "../internal/validation/pick-defined.ts";
import { completeEndpoint, endpointProblems } from "./endpoint.ts";
import type { EndpointSpec } from "./endpoint.ts";
import { artifactProblems, imageProblems } from "./settings/artifacts.ts";
import { controlPlaneProblems } from "./settings/control-plane.ts";
import type { ControlPlaneSettings } from "./settings/control-plane.ts";
import { dualStackExample, dualStackProblems } from "./settings/dual-stack.ts";
import { hardeningProblems, oidcFlagProblems } from "./settings/hardening.ts";
import { hookProblems } from "./settings/hooks.ts";
import type { Hooks } from "./settings/hooks.ts";
import { supportedMinors } from "./kubernetes-versions.ts";
import { fileProblems } from "./settings/host-files.ts";
import type { HostFiles } from "./settings/host-files.ts";
import { type HostState, hostStateProblems, hostStateSettings } from "./settings/host-state.ts";
import { kubeletProblems } from "./settings/kubelet.ts";
import type { KubeletSettings } from "./settings/kubelet.ts";
import { labelProblems, taintProblems } from "./settings/labels-and-taints.ts";
import { oidcProblems } from "./settings/oidc.ts";
import { podTransportProblems, proxyModeProblems } from "./settings/pod-network.ts";
import { registryProblems } from "./settings/registries.ts";
import type { Registries } from "./settings/registries.ts";
import { timeoutScaleProblems } from "./settings/timeout-scale.ts";

/** The default network settings. */
export const defaultNetwork: Network = {
  cni: "canal",
  podCidr: "10.244.0.0/16",
  serviceCidr: "10.96.0.0/12",
  dnsDomain: "cluster.local",
};

/** The input of `defineCluster`. Every property that has a default is optional. */
export interface ClusterSpec extends Pick<
  Cluster,
  | "hardening"
  | "oidc"
  | "artifacts"
  | "images"
  | "timeoutScale"
  | "gracefulShutdown"
  | "volumeFolder"
  | "cloudProvider"
> {
  readonly name: string;
  /** The Kubernetes version without a leading `v`, such as `1.35.4`. */
  readonly kubernetes: string;
  /**
   * The control plane endpoint. @default - the control plane host's address on port 6443, or "nodeLocal" if there are
   * several hosts
   */
  readonly endpoint?: EndpointSpec;
  /** The pod and Service networks. @default - Canal, with 10.244.0.0/16 for pods and 10.96.0.0/12 for Services */
  readonly network?: Partial<Network>;
  /** The HTTP proxies that hosts use for outbound requests. @default - no proxy */
  readonly proxy?: Proxy;
  /** Mirrors, credentials and CAs of image registries, by registry name. @default - none */
  readonly registries?: Registries;
  /** Flags and volumes of the control plane components, and extra certificate SANs. @default - kubeadm's defaults */
  readonly controlPlane?: ControlPlaneSettings;
  /** Scripts that run on every host before or after a step that changes it. @default - none */
  readonly hooks?: Hooks;
  /** The hosts, by logical name. */
  readonly hosts: Readonly<Record<string, HostSpec>>;
}

export interface HostSpec extends HostState {
  readonly role: "controlPlane" | "worker";
  /** The SSH address. Other nodes use it too, unless `nodeAddress` is set. */
  readonly address: string;
  /** @default - the logical name */
  readonly nodeName?: string;
  /** @default - `address` */
  readonly nodeAddress?: string;
  /** Base URL of an HTTP mirror that serves `/bundles`. */
  readonly mirror?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly taints?: readonly Taint[];
  /** Fields of the kubelet's configuration. @default - the cluster's */
  readonly kubelet?: KubeletSettings;
  /** Files that keelson manages on this host, by absolute path. @default - none */
  readonly files?: HostFiles;
  /** Additional hooks for this host. One with the name of a cluster hook replaces it. @default - the cluster's hooks */
  readonly hooks?: Hooks;
}

/** A validated cluster with all defaults filled in. */
export interface DefinedCluster {
  readonly cluster: Cluster;
  readonly hosts: readonly (ClusterHost & { readonly address: string })[];
}

/**
 * Fills in a cluster's defaults and validates it.
 *
 * @throws ProblemsError that lists every invalid setting
 * @example
 * const { cluster, hosts } = defineCluster({
 *   name: "edge",
 *   kubernetes: "1.36.8",
 *   hosts: { cp1: { role: "controlPlane", address: "10.0.0.11" } },
 * });
 */
export function defineCluster(spec: ClusterSpec): DefinedCluster {
  const hosts = Object.entries(spec.hosts).map(([name, host]) => ({
    name,
    role: host.role,
    nodeName: host.nodeName ?? name,
    nodeAddress: host.nodeAddress ?? host.address,
    address: host.address,
    ...(host.mirror !== undefined && { mirror: host.mirror }),
    labels: host.labels ?? {},
    taints: host.taints ?? [],
    ...pickDefined(host, ["kubelet", "files", ...hostStateSettings]),
    ...((spec.hooks || host.hooks) && { hooks: { ...spec.hooks, ...host.hooks } }),
  }));
  const controlPlane = hosts.filter(({ role }) => role === "controlPlane");
  const network = { ...defaultNetwork, ...spec.network };
  const addresses = Object.fromEntries(controlPlane.map(({ name, nodeAddress }) => [name, nodeAddress]));
  const endpoint = completeEndpoint(spec.endpoint, addresses);
  const cluster = {
    name: spec.name,
    kubernetes: spec.kubernetes,
    endpoint,
    network,
    ...pickDefined(spec, optionalSettings),
  };
  const problems = [
    ...clusterProblems(cluster),
    ...networkProblems(network),
    ...proxyProblems(spec.proxy),
    ...controlPlaneProblems(spec.controlPlane),
    ...hardeningProblems(spec.hardening),
    ...oidcProblems(spec.oidc),
    ...oidcFlagProblems(spec),
    ...registryProblems(spec.registries),
    ...artifactProblems(spec.artifacts),
    ...imageProblems(spec.images),
    ...timeoutScaleProblems(spec.timeoutScale),
    ...endpointProblems(endpoint, hosts),
    ...hostProblems(hosts),
    ...sharedNames(hosts),
  ];
  if (problems.length > 0) throw new ProblemsError(`define cluster "${spec.name}"`, problems);
  return { cluster, hosts };
}

/** Validates the network settings on their own. Overlaps with host networks are preflight checks. */
export function networkProblems(network: Network): Problem[] {
  const { podCidr, serviceCidr, mtu, nodeAddresses, dnsDomain } = network;
  const ranges = { podCidr, serviceCidr };
  const unusable = Object.entries(ranges).flatMap(([key, text]) => familyProblems(`network.${key}`, text));
  if (unusable.length > 0) return unusable;
  const [pods, services] = [parseCidr(podCidr), parseCidr(serviceCidr)];
  const problems = [
    ...policyProblems(nodeAddresses),
    ...cidrListProblems(network),
    ...checkProblems(network),
    ...podTransportProblems(network),
    ...proxyModeProblems(network),
    ...dualStackProblems(network),
    ...(pods ? [] : [invalid("network.podCidr", `"${podCidr}" is not a CIDR such as 10.244.0.0/16`)]),
    ...(services
      ? []
      : [invalid("network.serviceCidr", `"${serviceCidr}" is not a CIDR such as 10.96.0.0/16`)]),
    ...(mtu === undefined || (Number.isInteger(mtu) && mtu >= 1280 && mtu <= 65535)
      ? []
      : [invalid("network.mtu", `${String(mtu)} is not between 1280 and 65535`)]),
    ...(subdomain.test(dnsDomain)
      ? []
      : [invalid("network.dnsDomain", `"${dnsDomain}" is not a domain such as cluster.local`)]),
  ];
  if (pods && services && overlaps(pods, services)) {
    const message = `${formatCidr(services)} overlaps network.podCidr ${formatCidr(pods)}`;
    problems.push({ code: "KEELSON_NETWORK_OVERLAP", where: "network.serviceCidr", message });
  }
  return problems;
}

function checkProblems({ check = true }: Network): readonly Problem[] {
  return problemsOf(flag, check, "network.check");
}

function cidrListProblems(network: Network): Problem[] {
  return (["nodePortAddresses", "trustedCidrs"] as const).flatMap((key) => {
    const ranges = network[key] ?? [];
    const malformed = problemsOf(list(anyText), ranges, `network.${key}`);
    if (malformed.length > 0) return malformed;
    return ranges
      .filter((range) => parseCidr(range) === undefined)
      .map((range) => invalid(`network.${key}`, `"${range}" is not a CIDR such as 10.0.0.0/24`));
  });
}

/** Explains why a control plane cannot have this many hosts, or returns undefined if it can. */
export function controlPlaneCountProblem(count: number): string | undefined {
  if (count === 1 || count === 3 || count === 5) return undefined;
  const why =
    count % 2 === 0 && count > 0
      ? "; with an even number, etcd tolerates no more failures than with one host fewer"
      : "";
  return `the control plane must have 1, 3 or 5 hosts, but has ${String(count)}${why}`;
}

/** Validates a node address. */
export function nodeAddressProblems(address: string, where = "nodeAddress"): readonly Problem[] {
  const family = isIP(address);
  if (family === 0) return [invalid(where, `"${address}" is not an IP address`)];
  if (family === 4) return [];
  const message = `"${address}" is an IPv6 address; a node address must be IPv4, also in a dual-stack cluster`;
  return [{ ...unsupported(where, message), fix: "Set the host's nodeAddress to its IPv4 address" }];
}

/** Reports node names and node addresses that more than one host uses. */
export function sharedNames(
  hosts: readonly Pick<ClusterHost, "name" | "nodeName" | "nodeAddress">[],
): readonly Problem[] {
  return [...repeated(hosts, "nodeName"), ...repeated(hosts, "nodeAddress")];
}

const label = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
const subdomain = /^(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;
const nodeName = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

function clusterProblems({ name, kubernetes }: Cluster): Problem[] {
  const isSupported = supportedMinors.some((minor) =>
    new RegExp(`^${minor.replace(".", "\\.")}\\.\\d+$`).test(kubernetes),
  );
  return [
    ...(label.test(name)
      ? []
      : [invalid("name", `"${name}" is not a lowercase RFC 1123 label of at most 63 characters`)]),
    ...(isSupported
      ? []
      : [
          unsupported(
            "kubernetes",
            `Kubernetes "${kubernetes}" is not supported; use ${supportedMinors.map((minor) => `${minor}.x`).join(", ")}`,
          ),
        ]),
  ];
}

function hostProblems(hosts: DefinedCluster["hosts"]): Problem[] {
  const count = controlPlaneCountProblem(hosts.filter(({ role }) => role === "controlPlane").length);
  return [
    ...(count === undefined ? [] : [unsupported("hosts", count)]),
    ...hosts.flatMap((host) => [
      ...labelProblems(host.labels, `hosts.${host.name}.labels`),
      ...taintProblems(host.taints, `hosts.${host.name}.taints`),
      ...fileProblems(host.files, `hosts.${host.name}.files`),
      ...hostStateProblems(host, `hosts.${host.name}`),
      ...hookProblems(host.hooks, `hosts.${host.name}.hooks`),
      ...kubeletProblems(host.kubelet, `hosts.${host.name}.kubelet`),
      ...(nodeName.test(host.nodeName)
        ? []
        : [
            invalid(
              `hosts.${host.name}.nodeName`,
              `"${host.nodeName}" is not a valid node name (a lowercase DNS subdomain)`,
            ),
          ]),
      ...nodeAddressProblems(host.nodeAddress, `hosts.${host.name}.nodeAddress`),
    ]),
  ];
}

/** Several ranges and IPv6 ranges are valid for kubeadm, so they get a message that says where they belong. */
function familyProblems(where: string, text: string): Problem[] {
  if (!text.includes(",") && isIP(text.split("/")[0] ?? "") !== 6) return [];
  const message = `"${text}" is not a single IPv4 range, and IPv6-only clusters are not supported; for dual-stack, keep an IPv4 range here and add ${dualStackExample}`;
  return [{ ...unsupported(where, message), fix: "Move the IPv6 range to network.ipv6" }];
}

function repeated(
  hosts: readonly Pick<ClusterHost, "name" | "nodeName" | "nodeAddress">[],
  key: "nodeName" | "nodeAddress",
): Problem[] {
  const firsts = new Map<string, string>();
  return hosts.flatMap((host): Problem[] => {
    const other = firsts.get(host[key]);
    if (other === undefined) {
      firsts.set(host[key], host.name);
      return [];
    }
    const message = `"${host[key]}" is already used by host "${other}"`;
    return [{ code: "KEELSON_HOST_DUPLICATE", where: `hosts.${host.name}.${key}`, message }];
  });
}

function unsupported(where: string, message: string): Problem {
  return { code: "KEELSON_NOT_SUPPORTED", where, message };
}
