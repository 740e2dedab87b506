import type { HostGroup } from "../components/hosts/machines.ts";
import type { ConnectionArgs } from "../sdk/resources.ts";
import type { Cloud, CloudGroup } from "./cloud.ts";
import { type GroupAccess, ownBastion } from "./cluster-access.ts";
import { logCostEstimate } from "./cost.ts";
import { firewallsBefore } from "./firewall-order.ts";
import { bootedHost, type CloudMachine } from "./first-boot.ts";
import { ingressRules } from "./ingress-rules.ts";
import type { MachineArgs } from "./machine-args.ts";
import { groupNetwork, type NewBastionArgs } from "./network.ts";
import { requestMachine } from "./request-machine.ts";
import { SshKey } from "./resources.ts";

/** The SSH bastion of a cluster. */
export interface Bastion {
  readonly connection: ConnectionArgs;
  /** Undefined if the bastion is the program's own. */
  readonly machine: CloudMachine | undefined;
}

interface BastionRequest<Args> {
  readonly cloud: Cloud<Args>;
  /** The arguments of the cluster's first group. */
  readonly args: Args;
  readonly access: GroupAccess;
  readonly login: SshKey;
}

const created = new WeakMap<object, Bastion>();

/** The cluster's bastion, if it has one. One that keelson creates is declared with the cluster's first group. */
export function bastionOf<Args extends MachineArgs>(
  group: HostGroup,
  request: BastionRequest<Args>,
): Bastion | undefined {
  const { bastion } = request.access;
  const own = ownBastion(request.access);
  if (own !== undefined) return { connection: own, machine: undefined };
  if (bastion === undefined) return undefined;
  const made =
    created.get(group.parent) ??
    declareBastion(group, request, bastion === true ? {} : (bastion as NewBastionArgs));
  created.set(group.parent, made);
  return made;
}

/** It is not a node. Its host key comes from keelson like theirs, so its first login is verified too. */
function declareBastion<Args extends MachineArgs>(
  first: HostGroup,
  { cloud, args, access, login }: BastionRequest<Args>,
  { size = args.size }: NewBastionArgs,
): Bastion {
  const { cluster, parent, secretGeneration } = first;
  const plain = {
    ...first,
    name: "bastion",
    integration: undefined,
    integrations: { controller: false, volumes: false },
  };
  const group: CloudGroup = {
    ...plain,
    role: "bastion",
    count: 1,
    network: groupNetwork(plain, access.network, { isPublic: true }),
    publicAddresses: true,
    bastion: undefined,
    login,
    ingressRules: ingressRules(plain, { sshPorts: [22], sshFrom: args.sshFrom }),
    loadBalancer: undefined,
  };
  const factory = cloud.declareGroup(group, { ...args, size, count: 1 });
  const { listPrice, user, zones, locations = zones } = factory;
  const { arch, price } = size === args.size ? args : {};
  const sizing = { size, ...(price !== undefined && { price }) };
  logCostEstimate(parent, group.name, sizing, listPrice && (() => listPrice(size)));
  const name = `${cluster}-bastion`;
  const keys = { user, login, port: 22, host: new SshKey(name, { parent }, { secretGeneration }) };
  const machine = requestMachine(factory, {
    name,
    parent,
    index: 0,
    zone: locations[0],
    size,
    arch,
    image: undefined,
    keys,
    after: firewallsBefore(group, factory),
  });
  const boot = { keys, ingressRules: group.ingressRules, size, bastion: undefined };
  const { address, ssh } = bootedHost(name, machine, boot, { parent });
  return { connection: { ...ssh, address }, machine };
}
