import { Tag } from "@pulumi/aws/autoscaling/tag.js";
import type { Cluster as CloudCluster } from "@pulumi/aws/eks/cluster.js";
import { PodIdentityAssociation } from "@pulumi/aws/eks/podIdentityAssociation.js";
import * as pulumi from "@pulumi/pulumi";
import { HelmChart, type Late } from "../../../constructs/index.ts";
import { applyPatch } from "../../../constructs/core/patch/merge-patch.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { Workload } from "../../components/workloads/workload.ts";
import { late } from "../../sdk/late.ts";
import { partitionOf, regionOf } from "../aws/common.ts";
import { type Owner, tagsOf } from "../common.ts";
import type { EksClusterArgs } from "./args.ts";
import type { EksNodeGroup } from "./node-groups.ts";
import { podRole } from "./roles.ts";

const upstreamChart = {
  repo: "https://kubernetes.github.io/autoscaler",
  chart: "cluster-autoscaler",
  version: "9.59.0",
};

/** The autoscaler simulates the scheduler, so upstream releases it for each minor version of Kubernetes. */
const newestPatches: Readonly<Record<string, number>> = {
  "1.32": 7,
  "1.33": 6,
  "1.34": 5,
  "1.35": 2,
  "1.36": 1,
};

const [namespace, serviceAccount] = ["kube-system", "cluster-autoscaler"];

/**
 * The tag of the Auto Scaling groups that the autoscaler may change. Its value is the cluster's name in EKS. The tags
 * that EKS sets would also select pools with a fixed count, and one of 0 nodes has room for a node.
 */
const discoveryTag = "keelson.dev/autoscaled";

/** Tags the autoscaled groups, and lets the autoscaler's service account resize only those. */
export function autoscalerPermissions(
  owner: Owner,
  args: EksClusterArgs,
  { name: clusterName }: CloudCluster,
  groups: readonly EksNodeGroup[],
): readonly pulumi.Resource[] {
  if (!needsAutoscaler(args)) return [];
  const { cluster, parent } = owner;
  const region = regionOf(args.zones);
  const tag = { key: discoveryTag, value: clusterName, propagateAtLaunch: false };
  const tags = groups
    .filter(({ pool }) => typeof pool.count !== "number")
    .map(({ logicalName, resource }) => {
      const autoscalingGroupName = resource.resources.apply(
        ([first]) => first?.autoscalingGroups[0]?.name ?? "",
      );
      return new Tag(logicalName, { region, autoscalingGroupName, tag }, { parent });
    });
  const roleArn = podRole(
    owner,
    "autoscaler",
    clusterName.apply((known) => policyFor(known, region)),
  );
  const binding = { region, tags: tagsOf(owner), clusterName, namespace, serviceAccount, roleArn };
  return [...tags, new PodIdentityAssociation(`${cluster}-autoscaler`, binding, { parent })];
}

/** Installs upstream's chart, if a pool's `count` is a range. */
export function installAutoscaler(
  cluster: Cluster & pulumi.Resource,
  args: EksClusterArgs,
  { name: clusterName }: CloudCluster,
): void {
  if (!needsAutoscaler(args)) return;
  const { source = upstreamChart, values = {} } = typeof args.autoscaler === "object" ? args.autoscaler : {};
  const selector = late(pulumi.interpolate`${discoveryTag}=${clusterName}`);
  new Workload(
    `${cluster.name}-autoscaler`,
    {
      clusters: [cluster],
      namespace: { name: namespace, create: false },
      app(chart, { profile: { kubernetes } }) {
        const own = chartValues({ ...args, kubernetes }, selector);
        new HelmChart(chart, "cluster-autoscaler", {
          ...source,
          values: applyPatch(own, { at: [], value: values }) as Values,
        });
      },
    },
    { parent: cluster },
  );
}

function needsAutoscaler({ pools, autoscaler = true }: EksClusterArgs): boolean {
  return autoscaler !== false && Object.values(pools).some(({ count }) => typeof count === "object");
}

/** The actions are those of "Full Cluster Autoscaler Features Policy" in upstream's cloudprovider/aws/README.md. */
function policyFor(clusterName: string, region: string): string {
  const reads = [
    "autoscaling:DescribeAutoScalingGroups",
    "autoscaling:DescribeAutoScalingInstances",
    "autoscaling:DescribeLaunchConfigurations",
    "autoscaling:DescribeScalingActivities",
    "ec2:DescribeImages",
    "ec2:DescribeInstanceTypes",
    "ec2:DescribeLaunchTemplateVersions",
    "ec2:GetInstanceTypesFromInstanceRequirements",
  ];
  const Statement = [
    { Action: reads, Resource: "*" },
    {
      Action: ["eks:DescribeNodegroup"],
      Resource: `arn:${partitionOf(region)}:eks:${region}:*:nodegroup/${clusterName}/*`,
    },
    {
      Action: ["autoscaling:SetDesiredCapacity", "autoscaling:TerminateInstanceInAutoScalingGroup"],
      Resource: "*",
      Condition: { StringEquals: { [`aws:ResourceTag/${discoveryTag}`]: clusterName } },
    },
  ].map((statement) => ({ Effect: "Allow", ...statement }));
  return JSON.stringify({ Version: "2012-10-17", Statement });
}

type Values = Readonly<Record<string, unknown>>;

function chartValues({ kubernetes, zones }: EksClusterArgs, selector: Late<string>): Values {
  return {
    fullnameOverride: "cluster-autoscaler",
    cloudProvider: "aws",
    awsRegion: regionOf(zones),
    // The chart requires a cluster name, but uses it only in its default tags.
    autoDiscovery: { clusterName: "unused", tags: [selector] },
    image: { tag: `v${kubernetes}.${newestPatches[kubernetes] ?? 0}` },
    rbac: { serviceAccount: { name: serviceAccount } },
    extraArgs: { v: 2, "balance-similar-node-groups": true, expander: "least-waste" },
    resources: { requests: { cpu: "100m", memory: "600Mi" }, limits: { memory: "600Mi" } },
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65_534,
      runAsGroup: 65_534,
      seccompProfile: { type: "RuntimeDefault" },
    },
    containerSecurityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ["ALL"] },
    },
  };
}
