import type { Ipv6Network, Network } from "../../../clusters/cluster.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { completeEndpoint } from "../../../clusters/endpoint.ts";
import { defaultNetwork } from "../../../clusters/settings/network.ts";
import { oidcProfile } from "../../../clusters/settings/oidc.ts";
import type { SshClusterArgs } from "./ssh-cluster-args.ts";
import type { Profile } from "../../../clusters/profile.ts";
import type { AddOnPlan } from "../../../platform/add-on.ts";
import { mapValues } from "../../sdk/map-values.ts";
import type { ClusterHostsArgs, ControlPlaneArgs, HostRecordArgs } from "../../sdk/resources.ts";
import { assumedMinor } from "../../../clusters/kubernetes-versions.ts";
import type { AddOnPlacement } from "../../../platform/placement.ts";
import { appNodes, unplacedAddOns } from "./add-on-nodes.ts";
import { withAirGapBundle } from "../air-gap.ts";
import {
  addOnProfile,
  type ClusterEnvironment,
  planPlatform,
  type AddressesInUse,
} from "../add-ons/add-ons.ts";
import { declaredNodes } from "../add-ons/node-choice.ts";
import { requestedRestore } from "../restore.ts";
import { secretProxy, secretRegistry, withSecretBackupCredentials } from "./secret-settings.ts";
import {
  allHosts,
  type HostsByRole,
  mapClusterHosts,
  type SshClusterHosts,
  withoutLateWorkers,
} from "./ssh-cluster-hosts.ts";
import { controlPlaneCountProblem, inHost } from "../../../clusters/define-cluster.ts";
import { resolveCluster, resolveHost } from "../../../clusters/resolve.ts";
import { type Problem, ProblemsError } from "../../../internal/errors.ts";
import { isUnresolved } from "../arguments.ts";

/** What a program asks of a cluster, with defaults applied, add-ons planned and credentials marked as secrets. */
export interface SshClusterSpec {
  /** Without a Kubernetes version if the program names none. */
  readonly cluster: ClusterHostsArgs["cluster"];
  /** With the cluster's hooks. */
  readonly hosts: HostsByRole;
  /** The hosts on which an existing identity or a snapshot is looked for. */
  readonly identityHosts: HostRecordArgs;
  readonly disposable: boolean;
  /** The inputs of the ControlPlane resource that no other resource decides. */
  readonly controlPlane: Omit<ControlPlaneArgs, "cluster" | "clusterId" | "identity" | "hosts" | "ahead">;
  /** The images of the nodes, and those that a hosted control plane needs on its host cluster. */
  readonly controlPlaneImages: Images;
  readonly addOns: readonly AddOnPlan[];
  readonly unplacedAddOns: readonly AddOnPlacement[] | undefined;
  readonly profile: Profile;
}

type Images = Pick<SshClusterArgs, "extraImages">;

/**
 * Resolves a cluster's arguments, and plans its add-ons. It declares no resources.
 *
 * @param lookups what add-ons may ask the running cluster when they are rendered
 * @throws ProblemsError that lists every invalid setting
 */
export function planCluster(
  name: string,
  args: SshClusterArgs,
  given: SshClusterHosts,
  lookups: Pick<ClusterEnvironment, "lookUpCrd" | "canBeDefaultClass" | "byOrigin" | "bundledImage">,
): SshClusterSpec {
  const { hosted } = given;
  const hosts = withHooks(args.hooks, given);
  const resolved = resolvedCluster(name, args, given, hosts);
  const { network } = resolved;
  const addOns = planPlatform(name, args.platform ?? {}, {
    ...lookups,
    addressesInUse: addressesInUse(network, given),
    isDualStack: network.ipv6 !== undefined,
    freeAddresses: given.freeAddresses,
    cloud: given.integration?.target(),
    entrance: given.entrance,
    appNodes: appNodes(given),
    nodes: declaredNodes(allHosts(given)),
    selfManaged: selfManagedOf(given),
  });
  const { nodeImages, controlPlaneImages } = imagesOf(args, given, addOns);
  const bundled = withAirGapBundle(name, { ...args, ...controlPlaneImages });
  const cluster = {
    ...resolved,
    ...nodeImages,
    ...pickDefined(bundled, ["artifacts"]),
  };
  const restore = requestedRestore(name);
  return {
    cluster,
    hosts,
    identityHosts: hosted?.snapshotHosts ?? hosts.controlPlane,
    disposable: given.disposable ?? false,
    controlPlane: {
      ...(hosted && pickDefined(hosted, ["on", "pods"])),
      ...pickDefined(args, ["allowNewCluster", "keyGeneration", "secretGeneration"]),
      ...(restore && { restore }),
      ...given.draining,
      ...pickDefined(given, ["generations"]),
    },
    controlPlaneImages,
    addOns,
    unplacedAddOns: unplacedAddOns(name, args.platform ?? {}, addOns, given),
    profile: clusterProfile(args, network, addOns),
  };
}

function selfManagedOf(given: SshClusterHosts): NonNullable<ClusterEnvironment["selfManaged"]> {
  const { backup, etcd } = given.settings ?? {};
  return {
    workerCount: appNodes(given).length,
    // The record of a hosted cluster's snapshots is on its host cluster, whose alerts cover it.
    backup: given.hosted ? undefined : backup,
    etcdQuota: etcd?.quotaBackendBytes,
  };
}

function resolvedCluster(
  name: string,
  args: SshClusterArgs,
  given: SshClusterHosts,
  hosts: HostsByRole,
): SshClusterSpec["cluster"] {
  const addresses = mapValues(given.controlPlane, ({ nodeAddress }) => nodeAddress);
  const { settings = {} } = given;
  const declared = {
    ...args,
    name,
    endpoint: { ...completeEndpoint(given.endpoint, addresses), ...pickDefined(given, ["published"]) },
    controlPlane: Object.values(settings).some((each) => each !== undefined) ? settings : undefined,
    volumeFolder: volumeFolderOf(args),
    ...(given.hosted && { hosted: given.hosted.hosting }),
    ...(given.integration?.loadBalancer && { cloudProvider: "external" as const }),
  };
  const { spec, problems } = resolveCluster(declared, isUnresolved);
  const all = [...(sizeProblems(given) ?? problems), ...hostProblems(hosts)];
  if (all.length > 0) throw new ProblemsError(`declare cluster "${name}"`, all);
  const { controlPlane, proxy, registries, ...plain } = spec;
  return {
    ...(plain as Omit<SshClusterSpec["cluster"], "controlPlane">),
    ...(controlPlane && { controlPlane: withSecretBackupCredentials(controlPlane) }),
    ...(proxy && { proxy: secretProxy(proxy) }),
    ...(registries && { registries: mapValues(registries, secretRegistry) }),
  };
}

function volumeFolderOf({ platform: { storage } = {} }: SshClusterArgs): string | undefined {
  return typeof storage === "object" ? storage.path : undefined;
}

/** It replaces the cluster's problems, because the default endpoint is not valid without hosts either. */
function sizeProblems({ hosted, controlPlane }: SshClusterHosts): readonly Problem[] | undefined {
  const message = hosted ? undefined : controlPlaneCountProblem(Object.keys(controlPlane).length);
  return message === undefined
    ? undefined
    : [{ code: "KEELSON_NOT_SUPPORTED", where: "controlPlane.hosts", message }];
}

/** A mistake in a pool is reported for its first host only. */
function hostProblems(hosts: HostsByRole): readonly Problem[] {
  const seen = new Set<string>();
  const isNew = ({ where, message }: Problem): boolean => seen.size < seen.add(`${where} ${message}`).size;
  return Object.entries(allHosts(hosts)).flatMap(([key, host]) =>
    inHost(key, resolveHost(key, host, isUnresolved).problems.filter(isNew)),
  );
}

/** Nodes preload the add-ons' images, from whichever origin they get their other images. */
function imagesOf(
  { extraImages }: SshClusterArgs,
  { hosted }: SshClusterHosts,
  addOns: readonly AddOnPlan[],
): Record<"nodeImages" | "controlPlaneImages", Images> {
  const images = new Set([...(extraImages ?? []), ...addOns.flatMap((addOn) => addOn.images)]);
  if (hosted === undefined) {
    const all = images.size === 0 && extraImages === undefined ? {} : { extraImages: [...images] };
    return { nodeImages: all, controlPlaneImages: all };
  }
  const nodeImages = { extraImages: [...images.add("konnectivity-agent")] };
  images.add("konnectivity-server").add("busybox");
  return { nodeImages, controlPlaneImages: { extraImages: [...images] } };
}

/** Adds the cluster's hooks to every host. A host's own hook replaces one of the same name. */
function withHooks(hooks: SshClusterArgs["hooks"], hosts: HostsByRole): HostsByRole {
  return mapClusterHosts(hosts, (host) => (hooks ? { ...host, hooks: { ...hooks, ...host.hooks } } : host));
}

function addressesInUse({ podCidr, serviceCidr, ipv6 }: Network, hosts: SshClusterHosts): AddressesInUse {
  const vip = typeof hosts.endpoint === "object" ? hosts.endpoint.vip : undefined;
  const nodes = Object.entries(allHosts(withoutLateWorkers(hosts))).map(([key, { nodeAddress }]) => [
    `host "${key}"`,
    nodeAddress,
  ]);
  return {
    ...(Object.fromEntries(nodes) as AddressesInUse),
    ...(vip !== undefined && { "the API's virtual IP": vip }),
    "the pod network": podCidr,
    "the Service network": serviceCidr,
    ...(ipv6 && ipv6InUse(ipv6)),
  };
}

/** The program does not know its hosts' IPv6 addresses. The first address of their range is a host, or belongs to its routers. */
function ipv6InUse({ podCidr, serviceCidr, nodeCidrs = [] }: Ipv6Network): AddressesInUse {
  const firsts = [nodeCidrs].flat().map((range) => [`the hosts' range ${range}`, range.split("/")[0]]);
  return {
    "the IPv6 pod network": podCidr,
    "the IPv6 Service network": serviceCidr,
    "the link-local addresses": "fe80::/10",
    "the multicast addresses": "ff00::/8",
    ...(Object.fromEntries(firsts) as AddressesInUse),
  };
}

/** Apps are rendered before the preflight checks find the version of a cluster whose program names none. */
function clusterProfile(
  { kubernetes = assumedMinor, profile, oidc }: SshClusterArgs,
  { dnsDomain, ipv6 }: Network,
  addOns: readonly AddOnPlan[],
): Profile {
  const [major = "1", minor = "0"] = kubernetes.split(".");
  return {
    ...(dnsDomain !== defaultNetwork.dnsDomain && { dnsDomain }),
    ...(ipv6 && { dualStack: true }),
    ...addOnProfile(addOns),
    ...oidcProfile(oidc),
    ...profile,
    kubernetes: `${Number(major)}.${Number(minor)}`,
  };
}
