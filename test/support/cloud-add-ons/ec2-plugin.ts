/** A fake AWS plugin. It forwards the resources of `aws()` to the `Ec2Account` at EC2_STAND_IN. */
import { type Kind, serveFakePlugin } from "../clouds/fake-plugin.ts";
import type { Values } from "../clouds/json-server.ts";

async function call(verb: string, body: Values): Promise<Values> {
  const { EC2_STAND_IN: url = "" } = process.env;
  if (!url.startsWith("http://127.0.0.1:")) throw new Error("EC2_STAND_IN must name the service of a test");
  const response = await fetch(`${url}/${verb}`, { method: "POST", body: JSON.stringify(body) });
  const answer = (await response.json()) as Values;
  if (!response.ok) throw new Error(String(answer["message"]));
  return answer;
}

function kind(module: string, type: string, outputs: readonly string[] = []): readonly [string, Kind] {
  const made: Kind = {
    isNamed: true,
    outputs,
    create: async (inputs) => {
      const { id, ...computed } = await call("create", { type, inputs });
      return { id: String(id), outputs: computed };
    },
    read: () => Promise.resolve({}),
    end: async (id) => void (await call("delete", { type, id })),
  };
  return [`aws:${module}/${type.replace(/^./, (first) => first.toLowerCase())}:${type}`, made];
}

serveFakePlugin({
  version: "7.48.0",
  kinds: Object.fromEntries([
    kind("ec2", "Vpc", ["mainRouteTableId"]),
    kind("ec2", "Instance", ["availabilityZone", "privateIp", "publicIp"]),
    kind("ec2", "Eip", ["publicIp"]),
    ...["InternetGateway", "Route", "Subnet", "SecurityGroup", "PlacementGroup"].map((type) =>
      kind("ec2", type),
    ),
    ...["Role", "RolePolicy", "InstanceProfile"].map((type) => kind("iam", type)),
  ]),
  // The answers to getAmi and getInstanceType.
  invoke: () =>
    Promise.resolve({ id: "ami-0123abcd", architecture: "x86_64", supportedArchitectures: ["x86_64"] }),
});
