import { byId, type CloudDiagnostics, inEach, type Listing } from "../diagnostics.ts";

export const diagnostics: CloudDiagnostics = {
  pulumiPackage: "azure",
  command: "az",
  listings: ({ tag, subscriptions }) => inEach("--subscription", subscriptions, listings(tag)),
  login: 'Run "az login", or set ARM_CLIENT_ID, ARM_CLIENT_SECRET, ARM_TENANT_ID and ARM_SUBSCRIPTION_ID',
  errors: {
    credentials: /unable to build authorizer|\baz login\b|AADSTS\d|(Expired|Invalid)AuthenticationToken/,
    permission: /\bAuthorizationFailed|RequestDisallowedByPolicy|MissingSubscriptionRegistration/,
    rateLimit: /Throttl(ing|ed)|Too ?Many ?Requests/i,
    quota: /quota|LowPriorityCores/i,
    capacity: /Overconstrained(Zonal)?AllocationRequest|AllocationFailed|SkuNotAvailable/i,
  },
};

function listings(tag: string): readonly Listing[] {
  // Azure copies tags to disks, and AKS copies them to everything in its node resource group (MC_…).
  const types = ["Compute/virtualMachines", "Network/publicIPAddresses", "ContainerService/managedClusters"];
  const isBilled = types.map((type) => `type=='Microsoft.${type}'`).join(" || ");
  const query = `[?(${isBilled}) && !contains(id, '/MC_') && !contains(id, '/mc_')]`;
  const args = ["resource", "list", "--tag", `keelson-stack=${tag}`, "--query", query, "--output", "json"];
  return [{ kind: "resource", args, read: byId("id", "name", "resource", "delete", "--ids") }];
}
