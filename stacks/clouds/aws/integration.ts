import { SecurityGroup } from "@pulumi/aws/ec2/securityGroup.js";
import { InstanceProfile } from "@pulumi/aws/iam/instanceProfile.js";
import { Role } from "@pulumi/aws/iam/role.js";
import { RolePolicy } from "@pulumi/aws/iam/rolePolicy.js";
import * as pulumi from "@pulumi/pulumi";
import type { CloudIntegration } from "../../components/hosts/cloud-integration.ts";
import type { CloudGroup } from "../cloud-machines.ts";
import { oncePerCluster, shortened, tagsOf } from "../common.ts";
import { clusterTag, controllerPolicy, volumesPolicy, volumesTag } from "./integration-policies.ts";

/** Where the cluster's instances are. */
export interface AwsPlace {
  readonly region: string;
  readonly vpcId: pulumi.Input<string>;
}

/** What the instances of a group need for the add-ons that are set to `"cloud"`. Empty without those. */
export interface InstanceAdditions {
  readonly tags: Readonly<Record<string, string>>;
  readonly securityGroupIds: readonly pulumi.Output<string>[];
  readonly instance: { readonly iamInstanceProfile?: pulumi.Output<string> };
}

/** Declares the role of the controllers, which only control plane instances get. */
export function integrateAws(group: CloudGroup, place: AwsPlace): InstanceAdditions {
  const { role, integration } = group;
  if (role === "bastion" || integration === undefined)
    return { tags: {}, securityGroupIds: [], instance: {} };
  const { clusterName, storage, loadBalancer } = integration;
  return {
    tags: {
      ...(loadBalancer && { [clusterTag(clusterName)]: "owned" }),
      ...(storage && { [volumesTag]: clusterName }),
    },
    securityGroupIds: loadBalancer ? [servicesGroup({ ...group, ...place, clusterName }, {}).id] : [],
    instance:
      role === "controlPlane" ? { iamInstanceProfile: declareProfile(group, integration, place) } : {},
  };
}

/**
 * The controller opens the nodes to its load balancers in the one group that has the cluster's tag. The group has no
 * rules of its own, so Pulumi leaves the controller's alone.
 */
const servicesGroup = oncePerCluster((group: CloudGroup & AwsPlace & { readonly clusterName: string }) => {
  const { cluster, parent, region, vpcId, clusterName } = group;
  const tags = { ...tagsOf(group), [clusterTag(clusterName)]: "owned" };
  return new SecurityGroup(`services-of-${cluster}`, { region, vpcId, tags }, { parent });
});

function declareProfile(
  group: CloudGroup,
  integration: CloudIntegration,
  { region, vpcId }: AwsPlace,
): pulumi.Output<string> {
  const { clusterName, storage, loadBalancer } = integration;
  // A role's name has at most 64 characters, of which Pulumi appends eight.
  const name = shortened(`${group.cluster}-controllers`, 56);
  const options = { parent: group.parent };
  const tags = tagsOf(group);
  const trust = { Effect: "Allow", Action: "sts:AssumeRole", Principal: { Service: "ec2.amazonaws.com" } };
  const role = new Role(name, { assumeRolePolicy: documentOf([trust]), tags }, options);
  const grant = (suffix: string, statements: pulumi.Input<readonly object[]>): RolePolicy =>
    new RolePolicy(
      `${name}-${suffix}`,
      { role: role.name, policy: pulumi.output(statements).apply(documentOf) },
      options,
    );
  const permissions = [
    ...(loadBalancer
      ? [
          grant(
            "load-balancers",
            pulumi.output(vpcId).apply((id) => controllerPolicy(clusterName, id)),
          ),
        ]
      : []),
    ...(storage ? [grant("volumes", volumesPolicy(clusterName))] : []),
  ];
  const config = pulumi.interpolate`[Global]\nRegion = ${region}\nVPC = ${vpcId}\nKubernetesClusterID = ${clusterName}\n`;
  integration.provide({
    region,
    permissions,
    settings: (addOn) => (addOn === "loadBalancer" ? { "cloud.conf": config } : {}),
  });
  return new InstanceProfile(name, { role: role.name, tags }, options).name;
}

function documentOf(Statement: readonly object[]): string {
  return JSON.stringify({ Version: "2012-10-17", Statement });
}
