/** A fake AWS plugin for the EKS tests. It forwards @pulumi/aws resources to the `EksService` at EKS_STAND_IN. */
import type { Values } from "./json-server.ts";
import { type Kind, serveFakePlugin } from "./fake-plugin.ts";

async function call(verb: string, body: Values): Promise<Values> {
  const { EKS_STAND_IN: url = "" } = process.env;
  if (!url.startsWith("http://127.0.0.1:")) throw new Error("EKS_STAND_IN must name the service of a test");
  const response = await fetch(`${url}/${verb}`, { method: "POST", body: JSON.stringify(body) });
  const answer = (await response.json()) as Values;
  if (!response.ok) throw new Error(String(answer["message"]));
  return answer;
}

/** `updates` are the properties that keelson sets and that are not ForceNew in terraform-provider-aws. */
function kind(
  type: string,
  outputs: readonly string[] = [],
  updates: readonly string[] = [],
  recomputed: readonly string[] = [],
): readonly [string, Kind] {
  const made: Kind = {
    isNamed: true,
    outputs,
    recomputed,
    updates: ["tags", ...updates],
    create: async (inputs) => {
      const id = String(inputs["name"]);
      return { id, outputs: await call("put", { type, id, inputs }) };
    },
    update: (id, inputs) => call("put", { type, id, inputs }),
    read: (id) => call("read", { id }),
    async end(id) {
      await call("delete", { id });
    },
  };
  return [`aws:${type}`, made];
}

serveFakePlugin({
  version: "7.48.0",
  kinds: Object.fromEntries([
    kind("autoscaling/tag:Tag"),
    kind("ec2/eip:Eip", ["allocationId"]),
    kind("ec2/internetGateway:InternetGateway", [], ["vpcId"]),
    kind(
      "ec2/launchTemplate:LaunchTemplate",
      ["latestVersion"],
      ["instanceType", "blockDeviceMappings", "metadataOptions"],
      // The resource's CustomizeDiff marks it as unknown after any such change.
      ["latestVersion"],
    ),
    kind("ec2/natGateway:NatGateway"),
    kind("ec2/route:Route", [], ["gatewayId", "natGatewayId"]),
    kind("ec2/routeTable:RouteTable"),
    kind("ec2/routeTableAssociation:RouteTableAssociation", [], ["routeTableId"]),
    kind("ec2/subnet:Subnet", [], ["mapPublicIpOnLaunch"]),
    kind("ec2/vpc:Vpc", ["mainRouteTableId"], ["enableDnsHostnames"]),
    kind("iam/role:Role", ["arn"], ["assumeRolePolicy", "forceDetachPolicies"]),
    kind("iam/rolePolicy:RolePolicy", [], ["policy"]),
    kind("iam/rolePolicyAttachmentsExclusive:RolePolicyAttachmentsExclusive", [], ["policyArns"]),
    kind("eks/addon:Addon", [], ["addonVersion", "configurationValues", "podIdentityAssociations"]),
    kind("eks/cluster:Cluster", ["endpoint", "certificateAuthority"], ["version", "vpcConfig"]),
    // Adding or removing a launch template is ForceNew too, so the service refuses such an update.
    kind(
      "eks/nodeGroup:NodeGroup",
      ["nodeGroupName", "resources"],
      ["labels", "launchTemplate", "nodeRepairConfig", "scalingConfig", "taints", "updateConfig", "version"],
    ),
    kind("eks/podIdentityAssociation:PodIdentityAssociation", [], ["roleArn"]),
  ]),
  invoke: (type, inputs) => call("invoke", { type, inputs }),
});
