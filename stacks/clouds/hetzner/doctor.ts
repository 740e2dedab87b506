import { byId, type CloudDiagnostics, type Listing, type Scope } from "../diagnostics.ts";

export const diagnostics: CloudDiagnostics = {
  pulumiPackage: "hcloud",
  command: "hcloud",
  listings,
  login:
    'Set HCLOUD_TOKEN, or run "pulumi config set hcloud:token --secret", with a Read & Write API token of the project',
  // From hcloud-go (hcloud/error.go), terraform-provider-hcloud and users' reports.
  errors: {
    credentials: /(^|\()unauthorized([),]|$)|Missing Hetzner Cloud API token|entered token is invalid/,
    permission: /(^|\()(token_readonly|forbidden)([),]|$)/,
    rateLimit: /rate_limit_exceeded/i,
    quota: /resource_limit_exceeded/i,
    capacity: /resource_unavailable|placement_error|unsupported location for server type/i,
    noResponse: /(^|\()(bad_gateway|timeout|server_error)(\)|,|$)/,
  },
  otherErrors: [
    {
      // The provider also fails to delete a server that is already gone.
      pattern: /(^|\()not_found([),]|$)/,
      advice:
        'Hetzner does not have that resource. If it was deleted outside Pulumi or by an interrupted run, run "pulumi refresh", then run the same command again',
    },
  ],
};

function listings({ tag }: Scope): readonly Listing[] {
  return ["server", "load-balancer"].map((kind) => ({
    kind,
    args: [kind, "list", "--selector", `keelson.dev/stack=${tag}`, "--output", "json"],
    read: byId("id", "name", kind, "delete"),
  }));
}
