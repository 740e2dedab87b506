import { byId, type CloudDiagnostics, inEach, type Listing } from "../diagnostics.ts";

export const diagnostics: CloudDiagnostics = {
  pulumiPackage: "azure",
  command: "az",
  listings: ({ tag, subscriptions }) => inEach("--subscription", subscriptions, listings(tag)),
  login: 'Run "az login", or set ARM_CLIENT_ID, ARM_CLIENT_SECRET, ARM_TENANT_ID and ARM_SUBSCRIPTION_ID',
  // From azure-sdk-for-go-extensions and pulumi-azure. AADSTS, TooManyRequests and the permission errors have no source.
  errors: {
    credentials: /unable to build authorizer|\baz login\b|AADSTS\d|(Expired|Invalid)AuthenticationToken/,
    permission: /\bAuthorizationFailed|RequestDisallowedByPolicy|MissingSubscriptionRegistration/,
    rateLimit: /Throttl(ing|ed)|Too ?Many ?Requests/i,
    quota: /quota|LowPriorityCores/i,
    capacity: /Overconstrained(Zonal)?AllocationRequest|AllocationFailed|SkuNotAvailable/i,
  },
  otherErrors: [
    {
      pattern: /RequestDisallowedByAzure|not accepting new customers|locationineligible/i,
      advice:
        'Azure does not let this subscription use the region. It closes some, such as "westeurope", to tenants that have no resources there yet. Choose another location, or ask Azure support for access',
    },
    {
      pattern: /is not allowed in your subscription in location/,
      advice:
        'This subscription cannot use the size in this region. Choose one from "az vm list-skus --location <location> --resource-type virtualMachines". On AKS, the system pool has its own system.size',
    },
    {
      // The provider records a resource only after its creation has succeeded.
      pattern: /\bNicInUse|resource with the ID .* already exists/,
      advice:
        'Azure keeps a machine or node pool whose creation failed, although it is not in the stack. If the message names such a leftover, delete it with "az resource delete --ids <ID>", then run the same command again',
    },
    {
      pattern: /NicReservedForAnotherVm/,
      advice:
        "Azure reserves the network interface of a failed machine for three minutes. Run the same command again after that",
    },
    {
      pattern: /the Resource Group still contains Resources/,
      advice:
        "The cluster's resource group holds resources that are not in the stack. Move or delete those that the message lists, then run the same command again",
    },
  ],
};

function listings(tag: string): readonly Listing[] {
  // Azure copies tags to disks, and AKS copies them to everything in its node resource group (MC_…).
  const types = [
    ...["Compute/virtualMachines", "ContainerService/managedClusters"],
    ...["Network/publicIPAddresses", "Network/loadBalancers", "Network/natGateways"],
  ];
  const isBilled = types.map((type) => `type=='Microsoft.${type}'`).join(" || ");
  const query = `[?(${isBilled}) && !contains(id, '/MC_') && !contains(id, '/mc_')]`;
  const args = ["resource", "list", "--tag", `keelson-stack=${tag}`, "--query", query, "--output", "json"];
  return [{ kind: "resource", args, read: byId("id", "name", "resource", "delete", "--ids") }];
}
