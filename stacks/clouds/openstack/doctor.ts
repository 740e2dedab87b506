import { byId, type CloudDiagnostics, inEach, type Listing, type Scope } from "../diagnostics.ts";

export const diagnostics: CloudDiagnostics = {
  pulumiPackage: "openstack",
  command: "openstack",
  listings: (scope) => inEach("--os-region-name", scope.regions, listings(scope)),
  login: "Set OS_CLOUD to an entry of clouds.yaml, or source the project's openrc file",
  // From Nova, Octavia, Gophercloud and the Terraform provider. The policy errors have no source.
  errors: {
    credentials:
      /but got 401|request you have made requires authentication|'auth_url' or 'cloud' must be specified/,
    permission:
      /Policy (doesn't|does not) allow|PolicyNotAuthorized|not allowed for managing additional application credentials/,
    rateLimit: /but got 429/i,
    quota: /quota/i,
    capacity: /No valid host/i,
    noResponse: /but got 50[234]/,
  },
  otherErrors: [
    {
      pattern: /unexpected state 'ERROR'/,
      advice:
        'OpenStack could not start the server, often because it lacks capacity. Run "openstack server show <name>" to see the fault',
      needsReplacement: true,
    },
  ],
};

function listings({ tag, types }: Scope): readonly Listing[] {
  const list = ["list", "--tags", `keelson-stack=${tag}`, "--format", "json"];
  const balancers = {
    kind: "load balancer",
    args: ["loadbalancer", ...list],
    read: byId("id", "name", "loadbalancer", "delete", "--cascade"),
  };
  return [
    // Servers have tags since this API microversion.
    {
      kind: "server",
      args: ["--os-compute-api-version", "2.26", "server", ...list, "--no-name-lookup"],
      read: byId("ID", "Name", "server", "delete"),
    },
    {
      kind: "floating address",
      args: ["floating", "ip", ...list],
      read: byId("ID", "Floating IP Address", "floating", "ip", "delete"),
    },
    { kind: "router", args: ["router", ...list], read: byId("ID", "Name", "router", "delete") },
    // Not every cloud has Octavia, and not every user has its CLI plugin.
    ...(types.some((type) => type.endsWith(":LoadBalancer")) ? [balancers] : []),
  ];
}
