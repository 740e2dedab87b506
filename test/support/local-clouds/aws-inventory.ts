import { XMLParser } from "fast-xml-parser";
import { itemsAt, text, valueAt } from "../../../internal/kube/model/fields.ts";
import type { Moto } from "../cloud-add-ons/moto.ts";
import type { Inventory, Machine } from "./api.ts";

export interface AwsInventory extends Omit<Inventory, "versions"> {
  /** By ID. The users are instances and load balancers. */
  readonly subnets: Readonly<Record<string, { readonly zone: string; readonly users: readonly string[] }>>;
}

const parser = new XMLParser({
  parseTagValue: false,
  isArray: (name) => name === "item" || name === "member",
});

export async function readAwsInventory(moto: Moto): Promise<AwsInventory> {
  const ownOnly = { "Filter.1.Name": "tag-key", "Filter.1.Value.1": "keelson-cluster" };
  const instances = (await list(moto, ["ec2", "DescribeInstances"], "reservationSet"))
    .flatMap((reservation) => itemsAt(reservation, "instancesSet.item"))
    .filter((instance) => text(instance, "instanceState.name") !== "terminated");
  const balancers = await list(moto, ["elbv2", "DescribeLoadBalancers"], "LoadBalancers");
  const subnets = await list(moto, ["ec2", "DescribeSubnets", ownOnly], "subnetSet");
  const vpcs = await list(moto, ["ec2", "DescribeVpcs", ownOnly], "vpcSet");
  const roles = await list(moto, ["iam", "ListRoles"], "Roles");
  const addresses = await list(moto, ["ec2", "DescribeAddresses"], "addressesSet");
  const usersOf = (subnet: string): string[] => [
    ...fields(
      instances.filter((each) => text(each, "subnetId") === subnet),
      "instanceId",
    ),
    ...fields(
      balancers.filter((each) => JSON.stringify(each).includes(subnet)),
      "LoadBalancerName",
    ),
  ];
  const running = instances.filter((each) => text(each, "instanceState.name") === "running").map(machineOf);
  return {
    resources: [
      ...[
        fields(instances, "instanceId"),
        fields(balancers, "LoadBalancerName"),
        fields(subnets, "subnetId"),
      ],
      ...[fields(vpcs, "vpcId"), fields(roles, "RoleName"), fields(addresses, "allocationId")],
    ].flat(),
    machines: instances.map(machineOf),
    members: await membersOf(moto, balancers, running),
    subnets: Object.fromEntries(
      subnets.map((subnet) => {
        const id = text(subnet, "subnetId");
        return [id, { zone: text(subnet, "availabilityZone"), users: usersOf(id) }];
      }),
    ),
  };
}

/** A Network Load Balancer sends nothing to a target in a zone in which it has no subnet. */
async function membersOf(
  moto: Moto,
  balancers: readonly unknown[],
  running: readonly Machine[],
): Promise<Inventory["members"]> {
  const members: Record<string, readonly Machine[]> = {};
  for (const balancer of balancers) {
    const LoadBalancerArn = text(balancer, "LoadBalancerArn");
    const zones = fields(itemsAt(balancer, "AvailabilityZones.member"), "ZoneName");
    for (const listener of await list(
      moto,
      ["elbv2", "DescribeListeners", { LoadBalancerArn }],
      "Listeners",
    )) {
      const [TargetGroupArn] = fields(itemsAt(listener, "DefaultActions.member"), "TargetGroupArn");
      const health = await list(
        moto,
        ["elbv2", "DescribeTargetHealth", { TargetGroupArn }],
        "TargetHealthDescriptions",
      );
      const name = `load balancer ${text(balancer, "LoadBalancerName")}:${text(listener, "Port")}`;
      members[name] = running.filter(
        ({ id, zone }) => fields(health, "Target.Id").includes(id) && zones.includes(zone),
      );
    }
  }
  return members;
}

/** The items of a list in the answer to a request. EC2 and the other services wrap them differently. */
async function list(
  moto: Moto,
  request: Parameters<Moto["request"]>,
  name: string,
): Promise<readonly unknown[]> {
  const [api, action] = request;
  const response = valueAt(parser.parse(await moto.request(...request)), `${action}Response`);
  return itemsAt(response, api === "ec2" ? `${name}.item` : `${action}Result.${name}.member`);
}

function fields(items: readonly unknown[], path: string): string[] {
  return items.map((each) => text(each, path));
}

function machineOf(instance: unknown): Machine {
  const zone = text(instance, "placement.availabilityZone");
  return { id: text(instance, "instanceId"), size: text(instance, "instanceType"), zone };
}
