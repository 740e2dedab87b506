import { byId, type CloudDiagnostics, inEach, type Listing } from "../diagnostics.ts";

export const diagnostics: CloudDiagnostics = {
  pulumiPackage: "aws",
  command: "aws",
  listings: ({ tag, regions }) => inEach("--region", regions, listings(tag)),
  login:
    'Set AWS_PROFILE or the AWS_ACCESS_KEY_ID variables, and check them with "aws sts get-caller-identity"',
  errors: {
    credentials:
      /No valid credential sources found|Invalid credentials configured|InvalidClientTokenId|\bExpiredToken|AuthFailure(?!\.)/,
    permission: /UnauthorizedOperation|AccessDenied|AuthFailure\.ServiceLinkedRole/,
    rateLimit: /RequestLimitExceeded|Throttl(ing|ed)/i,
    quota:
      /(Vcpu|Instance|Resource|Address|Vpc)LimitExceeded|MaxSpotInstanceCountExceeded|TooManyLoadBalancers/i,
    capacity: /InsufficientInstanceCapacity|UnfulfillableCapacity/i,
  },
};

function listings(tag: string): readonly Listing[] {
  const tagged = ["--filters", `Name=tag:keelson-stack,Values=${tag}`];
  const notTerminated = "Name=instance-state-name,Values=pending,running,stopping,stopped";
  const query = (path: string): string[] => ["--query", path, "--output", "json"];
  const eksFilters = [
    "--resource-type-filters",
    "eks:cluster",
    "eks:nodegroup",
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
      kind: "EKS",
      args: ["resourcegroupstaggingapi", "get-resources", ...eksFilters, ...query("ResourceTagMappingList")],
      read(entry) {
        const id = entry("ResourceARN");
        const [, cluster = "", group] = id.split("/");
        return group === undefined
          ? { id, name: cluster, remove: ["eks", "delete-cluster", "--name", cluster] }
          : {
              id,
              name: group,
              remove: ["eks", "delete-nodegroup", "--cluster-name", cluster, "--nodegroup-name", group],
            };
      },
    },
  ];
}
