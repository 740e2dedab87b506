import { Role } from "@pulumi/aws/iam/role.js";
import { RolePolicy } from "@pulumi/aws/iam/rolePolicy.js";
import { RolePolicyAttachmentsExclusive } from "@pulumi/aws/iam/rolePolicyAttachmentsExclusive.js";
import * as pulumi from "@pulumi/pulumi";
import { partitionOf } from "../aws/common.ts";
import { type Owner, shapeDigest, tagsOf } from "../common.ts";

/** The ARNs of the IAM roles that an EKS cluster itself needs. */
export function clusterRoles(
  owner: Owner,
  region: string,
): Record<"plane" | "nodes" | "volumes", pulumi.Output<string>> {
  const partition = partitionOf(region);
  const ofAws = (...names: string[]): string[] =>
    names.map((name) => `arn:${partition}:iam::aws:policy/${name}`);
  return {
    plane: declareRole(owner, "plane", "eks", ofAws("AmazonEKSClusterPolicy")),
    nodes: declareRole(
      owner,
      "nodes",
      "ec2",
      ofAws("AmazonEKSWorkerNodePolicy", "AmazonEKS_CNI_Policy", "AmazonEC2ContainerRegistryPullOnly"),
    ),
    volumes: declareRole(owner, "volumes", "pods.eks", ofAws("service-role/AmazonEBSCSIDriverPolicy")),
  };
}

/** The ARN of the role of an app's service account. */
export function appRole(
  owner: Owner,
  account: string,
  policies: readonly pulumi.Input<string>[],
): pulumi.Output<string> {
  // A role's name has at most 64 characters, of which Pulumi appends eight.
  return declareRole(
    owner,
    `${account.replace("/", "-").slice(0, 18)}-${shapeDigest({ account })}`,
    "pods.eks",
    policies,
  );
}

/** The ARN of a role for pods that has one inline policy. It resolves once the role has the policy. */
export function podRole(owner: Owner, purpose: string, policy: pulumi.Input<string>): pulumi.Output<string> {
  const role = newRole(owner, purpose, "pods.eks");
  const inline = new RolePolicy(
    `${owner.cluster}-${purpose}`,
    { role: role.name, policy },
    { parent: owner.parent },
  );
  return pulumi.all([role.arn, inline.urn]).apply(([arn]) => arn);
}

/** Resolves once the role has its policies. */
function declareRole(
  owner: Owner,
  purpose: string,
  service: string,
  policies: readonly pulumi.Input<string>[],
): pulumi.Output<string> {
  const role = newRole(owner, purpose, service);
  // One resource manages the whole list. With single attachments, reordering it would detach policies that were just
  // attached. That resource detaches nothing when it is deleted, so the role has forceDetachPolicies.
  const attached = new RolePolicyAttachmentsExclusive(
    `${owner.cluster}-${purpose}`,
    { roleName: role.name, policyArns: [...policies] },
    { parent: owner.parent },
  );
  return pulumi.all([role.arn, attached.urn]).apply(([arn]) => arn);
}

function newRole(owner: Owner, purpose: string, service: string): Role {
  const Action = ["sts:AssumeRole", ...(service === "pods.eks" ? ["sts:TagSession"] : [])];
  const trust = { Effect: "Allow", Principal: { Service: `${service}.amazonaws.com` }, Action };
  const assumeRolePolicy = JSON.stringify({ Version: "2012-10-17", Statement: [trust] });
  const settings = { assumeRolePolicy, forceDetachPolicies: true, tags: tagsOf(owner) };
  return new Role(`${owner.cluster}-${purpose}`, settings, { parent: owner.parent });
}
