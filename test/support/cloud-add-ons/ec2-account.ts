import { type JsonServer, serveJson, type Values } from "../clouds/json-server.ts";
import type { Machines } from "../clouds/machines.ts";
import type { Moto } from "./moto.ts";

/** A new resource: its outputs with its `id`, and how to delete it. */
type Created = readonly [outputs: Values, remove?: (() => Promise<unknown>) | undefined];

/** Creates the resources of `aws()` in moto, and a machine for each instance. */
export class Ec2Account {
  /** Called before an instance is terminated, with its name. */
  onTerminate: (name: string) => void = () => undefined;
  readonly #moto: Moto;
  readonly #machines: Machines;
  readonly #removals = new Map<string, Created[1]>();
  readonly #addresses = new Map<unknown, string>();
  #server: JsonServer | undefined;

  constructor(moto: Moto, machines: Machines) {
    this.#moto = moto;
    this.#machines = machines;
  }

  /** Returns the URL for the plugin. */
  async start(): Promise<string> {
    this.#server = await serveJson(async (_, { pathname }, { type, id, inputs }) => {
      if (pathname === "/delete") {
        await this.#removals.get(`${String(type)} ${String(id)}`)?.();
        return [200, {}];
      }
      const [outputs, remove] = await this.#create(String(type), inputs as Values);
      this.#removals.set(`${String(type)} ${String(outputs["id"])}`, remove);
      return [200, outputs];
    });
    return this.#server.url;
  }

  async stop(): Promise<void> {
    this.#server?.stop();
    await this.#machines.endAll();
  }

  async #create(type: string, inputs: Values): Promise<Created> {
    const { name, vpcId: VpcId, cidrBlock: CidrBlock } = inputs;
    switch (type) {
      case "Vpc": {
        const [{ id }, remove] = await this.#ec2("Vpc", { CidrBlock });
        const tables = await this.#moto.call("ec2", "DescribeRouteTables", {
          "Filter.1.Name": "vpc-id",
          "Filter.1.Value.1": id,
        });
        return [{ id, mainRouteTableId: tables("routeTableId")[0] }, remove];
      }
      case "InternetGateway": {
        const [{ id }, remove] = await this.#ec2(type, {});
        await this.#moto.call("ec2", "AttachInternetGateway", { InternetGatewayId: id, VpcId });
        return [
          { id },
          () =>
            this.#moto.call("ec2", "DetachInternetGateway", { InternetGatewayId: id, VpcId }).then(remove),
        ];
      }
      case "Route": {
        const route = {
          RouteTableId: inputs["routeTableId"],
          DestinationCidrBlock: inputs["destinationCidrBlock"],
        };
        await this.#moto.call("ec2", "CreateRoute", { ...route, GatewayId: inputs["gatewayId"] });
        return [{ id: name }, () => this.#moto.call("ec2", "DeleteRoute", route)];
      }
      case "Subnet":
        return this.#ec2(type, {
          VpcId,
          CidrBlock,
          AvailabilityZone: inputs["availabilityZone"],
          ...tagged("subnet", inputs),
        });
      case "SecurityGroup":
        return this.#ec2(
          type,
          { VpcId, GroupName: name, GroupDescription: name, ...tagged("security-group", inputs) },
          "Group",
        );
      case "Instance":
        return this.#launch(inputs);
      case "Eip":
        return [{ id: name, publicIp: this.#addresses.get(inputs["instance"]) }];
      case "PlacementGroup":
        return [{ id: name }];
      default:
        return this.#iam(type, inputs);
    }
  }

  async #ec2(type: string, parameters: Values, noun = type): Promise<Created> {
    const created = await this.#moto.call("ec2", `Create${type}`, parameters);
    const [id] = created(`${noun.replace(/^./, (first) => first.toLowerCase())}Id`);
    return [{ id }, () => this.#moto.call("ec2", `Delete${type}`, { [`${noun}Id`]: id })];
  }

  async #iam(type: string, { name, role, policy, assumeRolePolicy }: Values): Promise<Created> {
    const iam = (action: string, parameters: Values): Promise<unknown> =>
      this.#moto.call("iam", action, parameters);
    if (type === "Role") {
      await iam("CreateRole", { RoleName: name, AssumeRolePolicyDocument: assumeRolePolicy });
      return [{ id: name }, () => iam("DeleteRole", { RoleName: name })];
    }
    if (type === "RolePolicy") {
      await iam("PutRolePolicy", { RoleName: role, PolicyName: name, PolicyDocument: policy });
      return [{ id: name }, () => iam("DeleteRolePolicy", { RoleName: role, PolicyName: name })];
    }
    const profile = { InstanceProfileName: name };
    await iam("CreateInstanceProfile", profile);
    await iam("AddRoleToInstanceProfile", { ...profile, RoleName: role });
    const detach = (): Promise<unknown> =>
      iam("RemoveRoleFromInstanceProfile", { ...profile, RoleName: role });
    return [{ id: name }, () => detach().then(() => iam("DeleteInstanceProfile", profile))];
  }

  async #launch(inputs: Values): Promise<Created> {
    const { ami, instanceType, subnetId, iamInstanceProfile, userData, vpcSecurityGroupIds, tags } = inputs;
    const groups = (vpcSecurityGroupIds as string[]).map(
      (group, index) => [`SecurityGroupId.${index + 1}`, group] as const,
    );
    const launched = await this.#moto.call("ec2", "RunInstances", {
      ImageId: ami,
      InstanceType: instanceType,
      SubnetId: subnetId,
      MinCount: 1,
      MaxCount: 1,
      ...(iamInstanceProfile !== undefined && { "IamInstanceProfile.Name": iamInstanceProfile }),
      ...Object.fromEntries(groups),
      ...tagged("instance", inputs),
    });
    const [[id = ""], [privateIp = ""]] = [launched("instanceId"), launched("privateIpAddress")];
    const publicIp = await this.#machines.begin({
      id: id.slice(2),
      keys: [],
      userData: String(userData),
      link: { network: 77, address: privateIp, prefixLength: 16 },
      firewall: { letIn: ["22", "6443"].map((port) => ({ port, from: ["0.0.0.0/0"] })), hasEgress: true },
    });
    this.#addresses.set(id, publicIp);
    const terminate = async (): Promise<void> => {
      this.onTerminate(String((tags as Values)["Name"]));
      await this.#machines.end(id.slice(2));
      await this.#moto.call("ec2", "TerminateInstances", { "InstanceId.1": id });
    };
    return [{ id, privateIp, publicIp, availabilityZone: launched("availabilityZone")[0] }, terminate];
  }
}

function tagged(type: string, { tags = {} }: Values): Values {
  const pairs = Object.entries(tags as Values).flatMap(([key, value], index) => [
    [`TagSpecification.1.Tag.${index + 1}.Key`, key] as const,
    [`TagSpecification.1.Tag.${index + 1}.Value`, value] as const,
  ]);
  return { "TagSpecification.1.ResourceType": type, ...Object.fromEntries<unknown>(pairs) };
}
