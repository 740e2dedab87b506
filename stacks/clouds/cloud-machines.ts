import type * as pulumi from "@pulumi/pulumi";
import { invalid } from "../../clusters/data/shape.ts";
import { defaultApiPort } from "../../clusters/endpoint.ts";
import { ProblemsError } from "../../errors.ts";
import { type HostGroup, type Hosts, machinesOf } from "../components/machines.ts";
import { factLabels, shapeDigest, sharedParts, type Sizing } from "./common.ts";
import { type ListPrice, tellCost } from "./cost.ts";
import { bootedHost, type CloudMachine, type Keys } from "./first-login.ts";
import { ownAddress } from "./own-address.ts";
import { SshKey } from "./resources.ts";
import { fields, listOf, range, required, type Rules, sizingRules, whole } from "./rules.ts";

/** What machines of every cloud have. */
export interface CommonArgs extends Sizing {
  /** The IPv4 ranges from which SSH is let in. @default - the address from which this program reaches the world */
  readonly sshFrom?: readonly pulumi.Input<string>[];
  /**
   * Of a control plane: the IPv4 ranges from which the API is let in. The cluster's kubeconfig then names public addresses.
   * @default - the API is reached through SSH alone
   */
  readonly apiFrom?: readonly pulumi.Input<string>[];
  /** TCP ports that are open to the world, node ports of applications for example. @default [] */
  readonly openPorts?: readonly number[];
}

export const commonRules: Rules<CommonArgs> = {
  ...sizingRules,
  sshFrom: listOf(range, 1),
  apiFrom: listOf(range, 1),
  openPorts: listOf(whole(1, 65_535)),
};

/** What differs between clouds. */
export interface Cloud<Args> {
  readonly name: string;
  readonly rules: Rules<Args>;
  /** Declares what the machines of a group share. */
  readonly open: (group: CloudGroup, args: Args) => Site;
}

/** A group of machines, with what the core has for it. */
export interface CloudGroup extends HostGroup {
  readonly login: SshKey;
  /** What its firewall lets in from outside; each port once. */
  readonly openings: readonly Opening[];
}

export interface Opening {
  /** TCP. */
  readonly port: number;
  readonly from: pulumi.Input<string>[];
}

/** Where a group's machines are made. */
export interface Site {
  readonly region: string | undefined;
  /** Machines take them in turn. */
  readonly zones: readonly string[];
  /** Who logs in. */
  readonly user: string;
  /**
   * What a worker cannot change while it lives, beside size and zone. It becomes part of its name, so Pulumi lets the new
   * nodes join before the old ones are drained. Undefined if workers keep their names and are replaced in place.
   */
  readonly shape: object | undefined;
  readonly listPrice?: ListPrice;
  readonly machine: (order: Order) => CloudMachine;
}

/** One machine to be declared. */
export interface Order {
  /** The logical name of its resources. */
  readonly name: string;
  /** From 0. */
  readonly index: number;
  readonly zone: string | undefined;
  readonly keys: Keys;
}

type MachineArgs = CommonArgs & { readonly spot?: boolean };

/**
 * Machines of a cloud, wherever a program names hosts.
 *
 * @throws ProblemsError with every argument that is wrong
 */
export function cloudMachines<Args extends MachineArgs>(cloud: Cloud<Args>, args: Args): Hosts {
  const problems = required(fields(cloud.rules))(args, "");
  if (problems.length > 0) throw new ProblemsError(`use machines of ${cloud.name}()`, problems);
  const declare = (group: HostGroup): Hosts => {
    refuseMisplaced(group, args);
    const opened = { ...group, login: loginOf(group, { cloud: cloud.name }), openings: openingsOf(args) };
    const site = cloud.open(opened, args);
    tellCost(group.parent, group.name, args, site.listPrice);
    return hostsOf(opened, site, args, factLabels(cloud.name, args));
  };
  return machinesOf({ cloud: cloud.name, opensApi: args.apiFrom !== undefined, declare });
}

const loginOf = sharedParts(({ cluster, parent }) => new SshKey(`${cluster}-login`, { parent }));

function hostsOf(
  group: CloudGroup,
  site: Site,
  { size, count = 1 }: Sizing,
  facts: Readonly<Record<string, string>>,
): Hosts {
  const { cluster, parent, login } = group;
  const hosts = Array.from({ length: count }, (_, index) => {
    const zone = site.zones[index % site.zones.length];
    const keepsName = group.name === "controlPlane" || site.shape === undefined;
    const host =
      group.hostName(index + 1) + (keepsName ? "" : `-${shapeDigest({ ...site.shape, size, zone })}`);
    const name = `${cluster}-${host}`;
    const keys = { user: site.user, login, host: new SshKey(name, { parent }) };
    const labels = labelsOf(group, {
      ...facts,
      "topology.kubernetes.io/region": site.region,
      // A living control plane stays where it is when zones are added, and must not look spread.
      "topology.kubernetes.io/zone":
        group.name === "controlPlane" && site.zones.length > 1 ? undefined : zone,
      "node.kubernetes.io/instance-type": size,
    });
    const machine = site.machine({ name, index, zone, keys });
    return [host, { ...bootedHost(name, machine, keys, { parent }), labels }] as const;
  });
  return Object.fromEntries(hosts);
}

/** What the pool says itself wins. OpenStack's names may have characters that a label may not. */
function labelsOf(
  { labels = {} }: HostGroup,
  told: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  const clean = (value: string): string =>
    value
      .replaceAll(/[^\w.-]+/g, "-")
      .slice(0, 63)
      .replaceAll(/^[-_.]+|[-_.]+$/g, "");
  return Object.fromEntries(
    Object.entries(told).flatMap(([key, value]) =>
      value === undefined || key in labels ? [] : [[key, clean(value)]],
    ),
  );
}

function openingsOf({ sshFrom, apiFrom, openPorts = [] }: CommonArgs): readonly Opening[] {
  const guarded = [
    { port: 22, from: [...(sshFrom ?? [ownAddress().then((address) => `${address}/32`)])] },
    ...(apiFrom === undefined ? [] : [{ port: defaultApiPort, from: [...apiFrom] }]),
  ];
  return [
    ...guarded.filter(({ port }) => !openPorts.includes(port)),
    ...openPorts.map((port) => ({ port, from: ["0.0.0.0/0"] })),
  ];
}

function refuseMisplaced({ cluster, name }: HostGroup, { spot, apiFrom }: MachineArgs): void {
  const problem =
    name === "controlPlane"
      ? spot === true &&
        invalid("spot", "the cloud may take spot machines back, and the cluster's data with them")
      : apiFrom !== undefined && invalid("apiFrom", "only machines of the control plane serve the API");
  if (problem)
    throw new ProblemsError(`declare "${name}" of cluster "${cluster}"`, [
      { ...problem, fix: "Leave it out here" },
    ]);
}
