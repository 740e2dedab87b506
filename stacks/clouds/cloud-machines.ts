import * as pulumi from "@pulumi/pulumi";
import { list, number, object, type Schemas } from "../../validation/schema.ts";
import { invalid, problemsOf } from "../../validation/validate.ts";
import { defaultApiPort } from "../../clusters/endpoint.ts";
import { instanceTypeLabel } from "../../fleet/clusters/node-labels.ts";
import { type Problem, ProblemsError } from "../../errors.ts";
import { type HostGroup, type Hosts, machinePlaceholder } from "../components/machines.ts";
import { type Arch, archSchema, type MachineType } from "./architecture.ts";
import {
  type BalancerArgs,
  type LoadBalancerPlan,
  type CloudLoadBalancer,
  planLoadBalancer,
  withMembers,
} from "./load-balancer.ts";
import { placementLabels, shapeDigest, oncePerCluster, type Sizing } from "./common.ts";
import { logCostEstimate } from "./cost.ts";
import { bootedHost, type CloudMachine, type MachineKeys } from "./first-boot.ts";
import { type GroupNetwork, groupNetwork, type NetworkArgs, networkSchemas } from "./network.ts";
import { validateRoleArguments } from "./role-arguments.ts";
import { detectPublicIp } from "./public-ip.ts";
import { ResizeGate, SshKey } from "./resources.ts";
import { type ArgumentSchemas, ipv4Ranges, nonEmptyName, type OwnSchemas, sizingSchemas } from "./schemas.ts";

/** The arguments that the machines of every cloud have. */
export interface CommonArgs extends Sizing, NetworkArgs {
  /**
   * The CPU architecture of `size`, which selects the default image. You need it only for a machine type that keelson
   * does not recognize.
   * @default - what the cloud reports, or what the name of the machine type implies
   */
  readonly arch?: Arch;
  /**
   * The IPv4 CIDR blocks from which the firewall allows SSH. @default - the public IP address of the machine that runs
   * Pulumi
   */
  readonly sshFrom?: readonly pulumi.Input<string>[];
  /**
   * For a control plane: the IPv4 CIDR blocks from which the firewall allows access to the API. The cluster's kubeconfig
   * then has public addresses.
   * @default - the API is reachable only through SSH
   */
  readonly apiFrom?: readonly pulumi.Input<string>[];
  /** TCP ports that the firewall opens to the internet, such as the node ports of apps. @default [] */
  readonly openPorts?: readonly number[];
  /**
   * For a pool: gives its first `count` machines another size or image. Raise `count` from run to run to replace the
   * pool in steps.
   * @default - all machines have the same size and image
   * @example
   * hetzner({ size: "cx23", count: 6, next: { size: "cx33", count: 2 } })
   */
  readonly next?: Partial<Sizing> & { readonly count: number; readonly image?: string; readonly arch?: Arch };
}

/** The schema of `next` depends on the cloud's images, so `validateArgs` adds it. */
const common: ArgumentSchemas<Omit<CommonArgs, "next">> = {
  required: sizingSchemas.required,
  optional: {
    ...sizingSchemas.optional,
    ...networkSchemas,
    arch: archSchema,
    sshFrom: ipv4Ranges,
    apiFrom: ipv4Ranges,
    openPorts: list(number({ min: 1, max: 65_535, whole: true }), { unique: true }),
  },
};

/** What a cloud implements in order to provide machines. */
export interface Cloud<Args> {
  readonly name: string;
  /** The schemas of the arguments that it adds to `CommonArgs`. */
  readonly schemas: OwnSchemas<Args, CommonArgs>;
  /** Checks rules across arguments. Runs only if all arguments match their schemas. */
  readonly conflicts?: (args: Args) => readonly Problem[];
  /** Whether the cloud's naming convention marks a machine type as arm64. */
  readonly isArm: (size: string) => boolean;
  /** Declares the resources that a group's machines share, such as its firewall. */
  readonly declareGroup: (group: CloudGroup, args: Args) => MachineFactory;
}

/** A control plane or a pool, with the settings that are the same on every cloud. */
export interface CloudGroup extends HostGroup {
  /** A bastion that keelson creates is a group of one machine, which is declared first. */
  readonly role: "controlPlane" | "pool" | "bastion";
  /** The number of machines in this run. */
  readonly count: number;
  readonly network: GroupNetwork;
  /** If false in a network that keelson creates, the cloud must give the machines another route to the internet. */
  readonly publicAddresses: boolean;
  /** The bastion that keelson created for the cluster. On a cloud without a NAT service, it can be the NAT gateway. */
  readonly bastion: CloudMachine | undefined;
  readonly login: SshKey;
  /** The traffic that its firewall allows from outside, with one rule per port. */
  readonly ingressRules: readonly IngressRule[];
  readonly loadBalancer: LoadBalancerPlan | undefined;
}

export interface IngressRule {
  /** A TCP port. */
  readonly port: number;
  readonly from: pulumi.Input<string>[];
}

/** Declares the machines of one group. */
export interface MachineFactory {
  readonly region: string | undefined;
  /** Machines are assigned to these zones round-robin. */
  readonly zones: readonly string[];
  /** The SSH user. */
  readonly user: string;
  /**
   * A worker's immutable settings, apart from size and zone. Their digest is part of its name, so that Pulumi joins the
   * new nodes before it drains the old ones. Undefined if workers keep their names and are replaced in place.
   */
  readonly shape: object | undefined;
  readonly listPrice?: (size: string) => Promise<number>;
  readonly balancer?: CloudLoadBalancer | undefined;
  readonly machine: (order: MachineRequest) => CloudMachine;
}

/** The settings of one machine. */
export interface MachineRequest extends MachineType {
  /** The logical name of its resources. */
  readonly name: string;
  /** Its position in the group, from 0. */
  readonly index: number;
  readonly zone: string | undefined;
  /** Undefined for the group's image. */
  readonly image: string | undefined;
  readonly keys: MachineKeys;
  /** What the machine must depend on, so that control planes are resized one at a time. */
  readonly after: pulumi.Resource[];
}

type MachineArgs = CommonArgs & BalancerArgs & { readonly spot?: boolean; readonly image?: string };

/**
 * Validates a cloud's arguments, and returns a placeholder that a program uses as `hosts`.
 *
 * @throws ProblemsError that lists every invalid argument
 */
export function cloudMachines<Args extends MachineArgs>(cloud: Cloud<Args>, args: Args): Hosts {
  const problems = validateArgs(cloud, args);
  if (problems.length > 0) throw new ProblemsError(`declare the machines of ${cloud.name}()`, problems);
  const declare = (group: HostGroup): Hosts => {
    validateRoleArguments(group, args);
    const cloudGroup: CloudGroup = {
      ...group,
      role: group.name === "controlPlane" ? "controlPlane" : "pool",
      count: args.count ?? 1,
      network: groupNetwork(group, args.network),
      publicAddresses: args.publicAddresses ?? args.bastion === undefined,
      bastion: undefined,
      login: loginKeyOf(group, { cloud: cloud.name }),
      ingressRules: ingressRulesOf(group, args),
      loadBalancer: planLoadBalancer(`${group.cluster}-${group.name}`, args),
    };
    const factory = cloud.declareGroup(cloudGroup, args);
    const { listPrice } = factory;
    const kinds = batchesOf(args).flatMap((batch) => {
      logCostEstimate(group.parent, group.name, batch, listPrice && (() => listPrice(batch.size)));
      const isArm = batch.arch === undefined ? cloud.isArm(batch.size) : batch.arch === "arm64";
      const kind = { ...batch, isArm, facts: placementLabels(cloud.name, batch) };
      return Array.from({ length: batch.count }, () => kind);
    });
    return declareHosts(cloudGroup, factory, kinds);
  };
  return machinePlaceholder({ cloud: cloud.name, opensApi: args.apiFrom !== undefined, declare });
}

const loginKeyOf = oncePerCluster(({ cluster, parent }) => new SshKey(`${cluster}-login`, { parent }));

function validateArgs<Args extends MachineArgs>(
  { schemas, conflicts }: Cloud<Args>,
  args: Args,
): readonly Problem[] {
  const required: Schemas = { ...common.required, ...schemas.required };
  const optional: Schemas = { ...common.optional, ...schemas.optional };
  const { count, price, arch } = common.optional;
  const image = required["image"] ?? optional["image"] ?? nonEmptyName;
  const next = object({ count }, { size: common.required.size, image, arch, price });
  const malformed = problemsOf(object(required, { ...optional, next }), args);
  if (malformed.length > 0) return malformed;
  return [...validateNext(args), ...(conflicts?.(args) ?? [])];
}

function validateNext({ next, count = 1 }: MachineArgs): readonly Problem[] {
  if (next === undefined) return [];
  if (next.count > count) return [invalid("next.count", `must not be greater than count (${count})`)];
  return (next.size ?? next.image) === undefined ? [invalid("next", "must set size or image")] : [];
}

/** Identical machines. They have an `image` only if it differs from the group's. */
type Batch = Sizing &
  MachineType & { readonly count: number; readonly image?: string; readonly spot: boolean };

function batchesOf({
  size,
  count = 1,
  arch,
  price,
  spot = false,
  next = { count: 0 },
}: MachineArgs): readonly Batch[] {
  const ofSize = { arch, ...(price !== undefined && { price }) };
  const { size: other = size } = next;
  return [
    { ...(other === size && ofSize), ...next, size: other, spot },
    { ...ofSize, size, spot, count: count - next.count },
  ];
}

function declareHosts(
  group: CloudGroup,
  factory: MachineFactory,
  kinds: readonly (Batch & { readonly isArm: boolean; readonly facts: Readonly<Record<string, string>> })[],
): Hosts {
  const { cluster, parent, login } = group;
  const isControlPlane = group.name === "controlPlane";
  let previous: pulumi.Resource[] = [];
  const made = kinds.map(({ size, arch, isArm, image, facts }, index) => {
    const zone = factory.zones[index % factory.zones.length];
    const keepsName = isControlPlane || factory.shape === undefined;
    const shape = { ...factory.shape, ...(image !== undefined && { image }), size, zone };
    const host = group.hostName(index + 1) + (keepsName ? "" : `-${shapeDigest(shape)}`);
    const name = `${cluster}-${host}`;
    // A control plane host is resized in place. Its key resource rejects another architecture before the machine is
    // stopped.
    const fixed = isControlPlane && isArm ? ({ arch: "arm64" } as const) : {};
    const keys = { user: factory.user, login, host: new SshKey(name, { parent }, fixed) };
    const labels = labelsOf(group, {
      ...facts,
      "topology.kubernetes.io/region": factory.region,
      // An existing control plane host does not move when zones are added, so a zone label could wrongly show it as
      // spread.
      "topology.kubernetes.io/zone": isControlPlane && factory.zones.length > 1 ? undefined : zone,
      [instanceTypeLabel]: size,
    });
    const gate = { cluster, host, size: labels[instanceTypeLabel] ?? size };
    const after =
      isControlPlane && kinds.length > 1
        ? [...previous, new ResizeGate(name, gate, { parent, dependsOn: previous })]
        : [];
    const machine = factory.machine({ name, index, zone, size, arch, image, keys, after });
    previous = [machine.resource];
    const booted = bootedHost(name, machine, { keys, size: isControlPlane ? size : undefined }, { parent });
    return { host, name, machine, booted: { ...booted, labels } };
  });
  if (factory.balancer) group.balancers[group.name] = withMembers(factory.balancer, made);
  return Object.fromEntries(made.map(({ host, booted }) => [host, booted]));
}

/** The pool's own labels take precedence. Values are sanitised, because OpenStack's names may be invalid in a label. */
function labelsOf(
  { labels = {} }: HostGroup,
  candidates: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  const clean = (value: string): string =>
    value
      .replaceAll(/[^\w.-]+/g, "-")
      .slice(0, 63)
      .replaceAll(/^[-_.]+|[-_.]+$/g, "");
  return Object.fromEntries(
    Object.entries(candidates).flatMap(([key, value]) =>
      value === undefined || key in labels ? [] : [[key, clean(value)]],
    ),
  );
}

function ingressRulesOf(
  group: HostGroup,
  { sshFrom, apiFrom, openPorts = [] }: CommonArgs,
): readonly IngressRule[] {
  const guarded = [
    { port: 22, from: [...(sshFrom ?? [detectedSshRange(group, {})])] },
    ...(apiFrom === undefined ? [] : [{ port: defaultApiPort, from: [...apiFrom] }]),
  ];
  return [
    ...guarded.filter(({ port }) => !openPorts.includes(port)),
    ...openPorts.map((port) => ({ port, from: ["0.0.0.0/0"] })),
  ];
}

const detectedSshRange = oncePerCluster(async ({ parent }) => {
  const own = `${await detectPublicIp()}/32`;
  await pulumi.log.warn(
    `sshFrom is not set, so the cloud firewall allows SSH only from this computer's public address (${own}). A run from another address changes the rule to that address and locks this one out. If a team or a pipeline runs this stack, list all their CIDR blocks in sshFrom`,
    parent,
  );
  return own;
});
