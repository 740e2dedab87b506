// How the groups of one cluster share a network and a bastion.
import { overlaps, parseCidr } from "../../clusters/cidr.ts";
import { type Problem, ProblemsError } from "../../internal/errors.ts";
import { pickDefined } from "../../internal/validation/pick-defined.ts";
import { invalid } from "../../internal/validation/validate.ts";
import type { HostGroup } from "../components/hosts/machines.ts";
import type { ConnectionArgs } from "../sdk/resources.ts";
import { networkRange } from "./common.ts";
import type { CommonArgs } from "./machine-args.ts";
import type { CloudNetworkArgs, NetworkArgs } from "./network.ts";

type AccessArgs = NetworkArgs & Pick<CommonArgs, "sshFrom">;

/** The network arguments of a group, with what it inherits and the defaults. */
export interface GroupAccess extends AccessArgs {
  readonly network: CloudNetworkArgs;
  readonly publicAddresses: boolean;
}

const firstGroups = new WeakMap<object, AccessArgs>();

/**
 * Completes a group's network arguments from those of the cluster's first group, which is its control plane.
 *
 * @throws ProblemsError if they contradict the first group's, or if keelson could not reach the machines
 */
export function accessOf(group: HostGroup, own: AccessArgs): GroupAccess {
  const first = firstGroups.get(group.parent) ?? own;
  firstGroups.set(group.parent, first);
  const hasSubnets = (own.network?.subnet ?? own.network?.subnets) !== undefined;
  const { subnet: _subnet, subnets: _subnets, ...shared } = first.network ?? {};
  const access = {
    ...pickDefined(first, ["bastion", "blockMetadata", "sshFrom"]),
    ...pickDefined(own, ["blockMetadata", "sshFrom"]),
    network: { ...(hasSubnets ? shared : first.network), ...own.network },
    publicAddresses: own.publicAddresses ?? first.publicAddresses ?? first.bastion === undefined,
  };
  const contradictions = contradictionsOf(own, first);
  const problems =
    contradictions.length > 0
      ? contradictions
      : [...networkProblems(group, access.network), ...routeProblems(group, access)];
  if (problems.length === 0) return access;
  throw new ProblemsError(`declare "${group.name}" of cluster "${group.cluster}"`, problems);
}

/** @throws ProblemsError if the cluster's `ssh.bastion` would be unverified when a group's machines first boot */
export function requireKnownBastion({ name, cluster }: HostGroup, bastion: ConnectionArgs | undefined): void {
  const problems = bastionKeyProblems("ssh.bastion", bastion);
  if (problems.length > 0) throw new ProblemsError(`declare "${name}" of cluster "${cluster}"`, problems);
}

/** The program's own bastion. Undefined if there is none, or if keelson creates it. */
export function ownBastion({ bastion }: NetworkArgs): ConnectionArgs | undefined {
  return typeof bastion === "object" && "address" in bastion ? bastion : undefined;
}

/** Whether keelson creates a bastion. */
export function createsBastion(args: NetworkArgs): boolean {
  return args.bastion !== undefined && ownBastion(args) === undefined;
}

function contradictionsOf(own: NetworkArgs, first: NetworkArgs): readonly Problem[] {
  const bastionOf = (args: NetworkArgs): unknown =>
    createsBastion(args) ? "(created by keelson)" : ownBastion(args)?.address;
  const pairs = {
    "network.cidr": [own.network?.cidr, first.network?.cidr ?? networkRange],
    "network.id": [own.network?.id, first.network?.id],
    bastion: [bastionOf(own), bastionOf(first)],
  };
  // Outputs cannot be compared yet.
  const differ = ([mine, theirs]: readonly unknown[]): boolean =>
    mine !== undefined &&
    mine !== theirs &&
    typeof theirs !== "object" &&
    (typeof mine === "string" || !theirs);
  return Object.entries(pairs)
    .filter(([, pair]) => differ(pair))
    .map(([where]) =>
      problem(
        where,
        "differs from the control plane's, but it applies to the whole cluster",
        "Set it on the control plane's machines. Pools inherit it",
      ),
    );
}

function networkProblems({ ranges }: HostGroup, network: CloudNetworkArgs): readonly Problem[] {
  const { id, cidr } = network;
  const orphans = (["subnet", "subnets", "publicSubnets"] as const)
    .filter((key) => id === undefined && network[key] !== undefined)
    .map((key) =>
      problem(`network.${key}`, "requires network.id", "Set network.id to the network that has the subnet"),
    );
  if (cidr === undefined) {
    const fix = "Set network.cidr to the IPv4 range of the existing network";
    return id === undefined ? orphans : [problem("network.cidr", "is required with network.id", fix)];
  }
  const clashes = Object.entries(ranges).flatMap(([key, range]): Problem[] => {
    const [mine, theirs] = [parseCidr(cidr), parseCidr(range)];
    if (!mine || !theirs || !overlaps(mine, theirs)) return [];
    const message = `${cidr} overlaps the cluster's network.${key}, ${range}`;
    const fix = `Choose another range for the machines, or set network.${key} in the cluster's arguments`;
    return [{ code: "KEELSON_NETWORK_OVERLAP", where: "network.cidr", message, fix }];
  });
  return [...orphans, ...clashes];
}

function routeProblems({ name }: HostGroup, access: GroupAccess): readonly Problem[] {
  const { network, publicAddresses, sshFrom } = access;
  if (createsBastion(access)) {
    const message = 'its resources are named "bastion", like this pool';
    return name === "bastion" ? [problem("bastion", message, "Rename the pool")] : [];
  }
  const own = ownBastion(access);
  const problems: Problem[] = [];
  if (!publicAddresses && network.id === undefined)
    problems.push(
      problem(
        "publicAddresses",
        "is false, but nothing outside a new network has a route to its private addresses",
        "Set bastion: true on the control plane's machines, or use an existing network with network.id, or set publicAddresses: true",
      ),
    );
  if (own !== undefined && publicAddresses && sshFrom === undefined)
    problems.push(
      problem("sshFrom", "is required with your own bastion", "List the bastion's public address in sshFrom"),
    );
  return [...problems, ...bastionKeyProblems("bastion", own)];
}

/** The first login comes before the preflight checks, which pin unknown keys in the stack's state. */
function bastionKeyProblems(where: string, bastion: ConnectionArgs | undefined): readonly Problem[] {
  if (bastion === undefined || bastion.hostKey !== undefined || bastion.strictHostKeyChecking === "yes")
    return [];
  return [
    problem(
      `${where}.hostKey`,
      "is required, so that the bastion is verified from the first login",
      'Set it to the content of /etc/ssh/ssh_host_ed25519_key.pub on the bastion. To use your known_hosts file, set sshConfig: true and strictHostKeyChecking: "yes"',
    ),
  ];
}

function problem(where: string, message: string, fix: string): Problem {
  return { ...invalid(where, message), fix };
}
