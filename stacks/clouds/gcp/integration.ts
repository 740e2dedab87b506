import { IAMCustomRole } from "@pulumi/gcp/projects/iamcustomRole.js";
import { IAMMember } from "@pulumi/gcp/projects/iammember.js";
import { Account } from "@pulumi/gcp/serviceaccount/account.js";
import { IAMMember as AccountMember } from "@pulumi/gcp/serviceaccount/iammember.js";
import * as pulumi from "@pulumi/pulumi";
import type { CloudAddOnKey } from "../../../platform/cloud/options.ts";
import type { CloudIntegration } from "../../components/hosts/cloud-integration.ts";
import type { CloudGroup } from "../cloud-machines.ts";
import { shortened } from "../common.ts";

/** Where the cluster's instances are. */
export interface GcpPlace {
  readonly region: string;
  /** A name or a path, as is `subnetwork`. */
  readonly network: pulumi.Input<string>;
  readonly subnetwork: pulumi.Input<string>;
}

/** What the instances of a group need for the add-ons that are set to `"cloud"`. Empty without those. */
export interface InstanceAdditions {
  /** Network tags. */
  readonly tags: readonly string[];
  /** The name that both the instance and its Node must have, from the instance's logical name. */
  readonly nameOf: (machine: string) => string | undefined;
  readonly instance: {
    readonly serviceAccount?: { readonly email: pulumi.Output<string>; readonly scopes: string[] };
  };
}

/** Declares the service account of the controllers, which only control plane instances get. */
export function integrateGcp(group: CloudGroup, place: GcpPlace): InstanceAdditions {
  const { role, integration, cluster } = group;
  if (role === "bastion" || integration === undefined)
    return { tags: [], nameOf: () => undefined, instance: {} };
  const { clusterName, loadBalancer } = integration;
  // The scope allows all that the account's roles do.
  const scopes = ["https://www.googleapis.com/auth/cloud-platform"];
  return {
    tags: loadBalancer ? [clusterName] : [],
    // The controller finds the members of a load balancer by their Nodes' names, and those are unique in a project.
    nameOf: (machine) =>
      loadBalancer ? shortened(`${clusterName}${machine.slice(cluster.length)}`, 63) : undefined,
    instance:
      role === "controlPlane"
        ? { serviceAccount: { email: declareAccount(group, integration, place), scopes } }
        : {},
  };
}

function declareAccount(
  { cluster, parent }: CloudGroup,
  integration: CloudIntegration,
  { region, network, subnetwork }: GcpPlace,
): pulumi.Output<string> {
  const { clusterName } = integration;
  const name = `${cluster}-controllers`;
  // An account's ID has 6 to 30 characters.
  const account = new Account(name, { accountId: `${clusterName}-c`.padEnd(6, "c") }, { parent });
  const { project, member } = account;
  const permissions: pulumi.Resource[] = [];
  for (const addOn of ["loadBalancer", "storage"] as const) {
    if (!integration[addOn]) continue;
    // The ID of a deleted role cannot be used for weeks, so a cluster that is created again needs another one.
    const roleId = pulumi.interpolate`${clusterName.replaceAll("-", "_")}_${addOn}_${account.uniqueId}`;
    const settings = {
      project,
      roleId,
      title: `platform.${addOn} of ${clusterName}`,
      permissions: permissionsOf(addOn),
    };
    const role = new IAMCustomRole(`${name}-${addOn}`, settings, { parent });
    permissions.push(new IAMMember(`${name}-${addOn}`, { project, member, role: role.name }, { parent }));
  }
  if (integration.storage) {
    // Attaching a disk to an instance needs permission to act as the instance's account.
    const ofItself = { serviceAccountId: account.name, member, role: "roles/iam.serviceAccountUser" };
    permissions.push(new AccountMember(name, ofItself, { parent }));
  }
  const config = pulumi.all([project, network, subnetwork]).apply(([id, ...links]) => {
    const [networkName, subnetworkName] = links.map((link) => link.split("/").at(-1));
    const lines = {
      "project-id": id,
      "network-name": networkName,
      "subnetwork-name": subnetworkName,
      "node-tags": clusterName,
      multizone: "true",
    };
    return `[Global]\n${Object.entries(lines)
      .map(([key, value = ""]) => `${key} = ${value}\n`)
      .join("")}`;
  });
  integration.provide({
    region,
    permissions,
    settings: (addOn) => (addOn === "loadBalancer" ? { "cloud.conf": config } : {}),
  });
  return account.email;
}

/** Compute Engine's permissions, by resource. */
const verbs: Readonly<Record<CloudAddOnKey, Readonly<Record<string, string>>>> = {
  loadBalancer: {
    addresses: "create createInternal delete deleteInternal get list use useInternal",
    firewalls: "create delete get update",
    forwardingRules: "create delete get list",
    healthChecks: "create delete get update useReadOnly",
    httpHealthChecks: "create delete get update useReadOnly",
    instanceGroups: "create delete get list update use",
    instances: "get list use",
    networks: "get updatePolicy use",
    regionBackendServices: "create delete get list update use",
    subnetworks: "get list use",
    targetPools: "addHealthCheck addInstance create delete get removeHealthCheck removeInstance update use",
    globalOperations: "get",
    regionOperations: "get",
    zoneOperations: "get",
    projects: "get",
    regions: "get",
    zones: "list",
  },
  storage: {
    disks: "create delete get list resize setLabels update use useReadOnly",
    instances: "attachDisk detachDisk get list",
    regionOperations: "get",
    zoneOperations: "get",
    projects: "get",
    regions: "get",
    zones: "get list",
  },
};

function permissionsOf(addOn: CloudAddOnKey): string[] {
  return Object.entries(verbs[addOn]).flatMap(([resource, list]) =>
    list.split(" ").map((verb) => `compute.${resource}.${verb}`),
  );
}
