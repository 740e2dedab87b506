import { type BilledResource, byId, type CloudDiagnostics, inEach, type Listing } from "../diagnostics.ts";
import { networkBlockers } from "./network-blockers.ts";

export const diagnostics: CloudDiagnostics = {
  pulumiPackage: "aws",
  command: "aws",
  listings: ({ tag, regions, resources = [] }) => [
    ...inEach("--region", regions, listings(tag)),
    ...networkBlockers(resources),
  ],
  login:
    'Set AWS_PROFILE or the AWS_ACCESS_KEY_ID variables, or run "aws sso login". Check them with "aws sts get-caller-identity"',
  // From the SDKs for Go, karpenter-provider-aws, pulumi-aws and users' reports. InvalidClientTokenId, ExpiredToken,
  // TooManyLoadBalancers and the general rule for LimitExceeded have no source.
  errors: {
    credentials:
      /No valid credential sources found|Invalid credentials configured|Failed to refresh cached SSO credentials|InvalidClientTokenId|\bExpiredToken|AuthFailure(?!\.)/,
    permission: /UnauthorizedOperation|AccessDenied|AuthFailure\.ServiceLinkedRole/,
    rateLimit: /RequestLimitExceeded|Throttl(ing|ed)/i,
    quota: /LimitExceeded|MaxSpotInstanceCountExceeded|TooMany(LoadBalancers|TargetGroups)/i,
    capacity: /InsufficientInstanceCapacity|UnfulfillableCapacity/i,
  },
  otherErrors: [
    {
      pattern: /DependencyViolation/,
      advice:
        'Something that is not in the stack still uses its network, such as a network interface that a node left, or the load balancer of a Service. Run "keelson doctor" to list it with the command that deletes it, then run the same command again',
    },
    {
      pattern: /UnsupportedAvailabilityZoneException/,
      advice:
        "EKS runs no control planes in one of the zones. Choose zones or subnets from those that the message lists",
    },
    {
      pattern: /not supported in your requested Availability Zone/,
      advice:
        "The zone does not offer this instance type. Choose another size, or zones from those that the message lists",
    },
    {
      pattern: /not eligible for Free Tier/,
      advice:
        "The account has the Free plan, which allows only a few instance types. Upgrade the plan, or choose one of those as size",
    },
    {
      pattern: /waiting for EKS .* create: unexpected state '(CREATE_)?FAILED'/,
      advice: "EKS does not repair a cluster, node group or add-on whose creation failed",
      needsReplacement: true,
    },
  ],
};

function listings(tag: string): readonly Listing[] {
  const hasTag = `Name=tag:keelson-stack,Values=${tag}`;
  const tagged = ["--filters", hasTag];
  const notTerminated = "Name=instance-state-name,Values=pending,running,stopping,stopped";
  const query = (path: string): string[] => ["--query", path, "--output", "json"];
  const byType = [
    "--resource-type-filters",
    "eks:cluster",
    "eks:nodegroup",
    "elasticloadbalancing:loadbalancer",
    "--tag-filters",
    `Key=keelson-stack,Values=${tag}`,
  ];
  return [
    {
      kind: "instance",
      args: ["ec2", "describe-instances", ...tagged, notTerminated, ...query("Reservations[].Instances[]")],
      read: byId("InstanceId", "InstanceId", "ec2", "terminate-instances", "--instance-ids"),
    },
    {
      kind: "address",
      args: ["ec2", "describe-addresses", ...tagged, ...query("Addresses")],
      read: byId("AllocationId", "PublicIp", "ec2", "release-address", "--allocation-id"),
    },
    {
      kind: "NAT gateway",
      // Unlike the other commands, this one has the option in the singular.
      args: [
        ...["ec2", "describe-nat-gateways", "--filter", hasTag, "Name=state,Values=pending,available"],
        ...query("NatGateways"),
      ],
      read: byId("NatGatewayId", "NatGatewayId", "ec2", "delete-nat-gateway", "--nat-gateway-id"),
    },
    {
      kind: "resource",
      args: ["resourcegroupstaggingapi", "get-resources", ...byType, ...query("ResourceTagMappingList")],
      read: (entry) => byArn(entry("ResourceARN")),
    },
  ];
}

/** The ARN ends with `cluster/NAME`, `nodegroup/CLUSTER/NAME/ID` or `loadbalancer/net/NAME/ID`. */
function byArn(id: string): BilledResource {
  const [type = "", owner = "", name] = id.split("/");
  if (name === undefined) return { id, name: owner, remove: ["eks", "delete-cluster", "--name", owner] };
  const remove = type.endsWith(":loadbalancer")
    ? ["elbv2", "delete-load-balancer", "--load-balancer-arn", id]
    : ["eks", "delete-nodegroup", "--cluster-name", owner, "--nodegroup-name", name];
  return { id, name, remove };
}
