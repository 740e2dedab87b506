import { Assignment } from "@pulumi/azure/authorization/assignment.js";
import { RoleDefinition } from "@pulumi/azure/authorization/roleDefinition.js";
import { UserAssignedIdentity } from "@pulumi/azure/authorization/userAssignedIdentity.js";
import { NetworkSecurityGroup } from "@pulumi/azure/network/networkSecurityGroup.js";
import type { network } from "@pulumi/azure/types/input.js";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../../internal/errors.ts";
import { yamlText } from "../../../internal/validation/yaml-text.ts";
import type { CloudAddOnKey } from "../../../platform/cloud/options.ts";
import type { CloudIntegration } from "../../components/hosts/cloud-integration.ts";
import type { CloudGroup } from "../cloud-machines.ts";
import type { ResourceGroupScope } from "./common.ts";

/** Where the cluster's machines are. */
export interface AzurePlace {
  readonly place: ResourceGroupScope;
  readonly subnetId: pulumi.Input<string>;
}

/** What the machines of a group need for the add-ons that are set to `"cloud"`. Empty without those. */
export interface MachineAdditions {
  /** The name that a machine must have, from its logical name. It is its Node's, by which the controllers find it. */
  readonly nameOf: (machine: string) => string | undefined;
  /** For the group's network security group. */
  readonly securityRules: readonly network.NetworkSecurityGroupSecurityRule[];
  readonly instance: {
    readonly identity?: { readonly type: string; readonly identityIds: pulumi.Output<string>[] };
  };
}

/** Declares the managed identity of the controllers, which only control plane machines get. */
export function integrateAzure(group: CloudGroup, where: AzurePlace): MachineAdditions {
  const { role, integration, cluster } = group;
  if (role === "bastion" || integration === undefined)
    return { nameOf: () => undefined, securityRules: [], instance: {} };
  // The controller's backend pools of type nodeIP skip every node with the control plane's role label.
  if (integration.loadBalancer && group.schedulable === true) {
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      `Cannot make the control plane of cluster "${cluster}" schedulable: platform.loadBalancer is "cloud", and Azure's controller sends no traffic to control plane nodes`,
      { fix: "Remove platform.loadBalancer, and set loadBalancer: true on the machines for the gateway" },
    );
  }
  if (role === "pool" && integration.loadBalancer && group.loadBalancer !== undefined) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot give pool "${group.name}" of cluster "${cluster}" a load balancer: platform.loadBalancer is "cloud", and an Azure machine can be behind only one public load balancer`,
      { fix: "Remove the pool's loadBalancer, and use Services of type LoadBalancer" },
    );
  }
  return {
    nameOf: (machine) => machine.slice(cluster.length + 1),
    securityRules: integration.loadBalancer ? [toLoadBalancers] : [],
    instance:
      role === "controlPlane"
        ? { identity: { type: "UserAssigned", identityIds: [declareIdentity(group, integration, where)] } }
        : {},
  };
}

/**
 * The controller writes its rules to one security group, but each pool has its own. Packets from its load balancers keep
 * the public frontend address as their destination, whereas those to a machine arrive with its private address.
 */
const toLoadBalancers = {
  name: "load-balancer-services",
  priority: 4000,
  direction: "Inbound",
  access: "Allow",
  protocol: "*",
  sourceAddressPrefix: "*",
  sourcePortRange: "*",
  destinationAddressPrefix: "Internet",
  destinationPortRange: "*",
};

function declareIdentity(
  group: CloudGroup,
  integration: CloudIntegration,
  where: AzurePlace,
): pulumi.Output<string> {
  const { cluster, parent } = group;
  const { place, subnetId } = where;
  const { location } = place;
  const name = `${cluster}-controllers`;
  const identity = new UserAssignedIdentity(name, { ...place, name: "controllers" }, { parent });
  const subscription = identity.id.apply((id) => id.split("/").slice(0, 3).join("/"));
  const scopes = {
    group: pulumi.interpolate`${subscription}/resourceGroups/${place.resourceGroupName}`,
    network: pulumi.output(subnetId).apply((id) => id.replace(/\/subnets\/.*/, "")),
  };
  const permissions: pulumi.Resource[] = [];
  for (const addOn of ["loadBalancer", "storage"] as const) {
    if (!integration[addOn]) continue;
    const role = new RoleDefinition(
      `${name}-${addOn}`,
      {
        name: `${integration.clusterName}-${addOn}`,
        scope: subscription,
        permissions: [{ actions: actionsOf(addOn) }],
      },
      { parent },
    );
    for (const [key, scope] of Object.entries(scopes)) {
      const assigned = {
        scope,
        roleDefinitionId: role.roleDefinitionResourceId,
        principalId: identity.principalId,
      };
      // A new identity takes a while to appear in the directory, unless its type is given.
      permissions.push(
        new Assignment(
          `${name}-${addOn}-${key}`,
          { ...assigned, principalType: "ServicePrincipal" },
          { parent },
        ),
      );
    }
  }
  // The controller requires a security group of its own. It is attached to nothing.
  const rules = integration.loadBalancer
    ? new NetworkSecurityGroup(
        `services-of-${cluster}`,
        { ...place, name: "services" },
        { parent, ignoreChanges: ["securityRules"] },
      )
    : undefined;
  const path = pulumi.output(subnetId).apply((id) => id.split("/"));
  const common = {
    cloud: "AzurePublicCloud",
    tenantId: identity.tenantId,
    subscriptionId: subscription.apply((id) => id.split("/")[2]),
    useManagedIdentityExtension: true,
    userAssignedIdentityID: identity.clientId,
    resourceGroup: place.resourceGroupName,
    location,
    vmType: "standard",
    useInstanceMetadata: true,
  };
  const ofBalancers = {
    vnetResourceGroup: path[4],
    vnetName: path[8],
    subnetName: path[10],
    securityGroupName: rules?.name,
    loadBalancerSku: "standard",
    // The default would change the network interfaces, which belong to Pulumi.
    loadBalancerBackendPoolConfigurationType: "nodeIP",
    disableOutboundSNAT: true,
  };
  integration.provide({
    region: location,
    permissions: [...permissions, ...(rules === undefined ? [] : [rules])],
    settings: (addOn) => ({
      "cloud.conf": pulumi
        .output({ ...common, ...(addOn === "loadBalancer" && ofBalancers) })
        .apply((known) => yamlText(known, { version: "1.2" })),
    }),
  });
  return identity.id;
}

/** The allowed actions, by resource type. */
const actions: Readonly<Record<CloudAddOnKey, Readonly<Record<string, string>>>> = {
  loadBalancer: {
    "Microsoft.Compute/virtualMachines": "read instanceView/read",
    "Microsoft.Network/loadBalancers": "*",
    "Microsoft.Network/networkInterfaces": "read",
    "Microsoft.Network/networkSecurityGroups": "read write join/action",
    "Microsoft.Network/privateLinkServices": "read",
    "Microsoft.Network/publicIPAddresses": "read write delete join/action",
    "Microsoft.Network/virtualNetworks": "read joinLoadBalancer/action subnets/read subnets/join/action",
  },
  storage: {
    "Microsoft.Compute/disks": "read write delete",
    "Microsoft.Compute/locations": "operations/read diskOperations/read",
    // Attaching a disk writes the whole machine, and so needs permission to use what the machine refers to.
    "Microsoft.Compute/virtualMachines": "read write instanceView/read attachDetachDataDisks/action",
    "Microsoft.ManagedIdentity/userAssignedIdentities": "assign/action",
    "Microsoft.Network/networkInterfaces": "join/action",
    "Microsoft.Resources/subscriptions/resourceGroups": "read",
  },
};

function actionsOf(addOn: CloudAddOnKey): string[] {
  return Object.entries(actions[addOn]).flatMap(([type, list]) =>
    list.split(" ").map((action) => `${type}/${action}`),
  );
}
