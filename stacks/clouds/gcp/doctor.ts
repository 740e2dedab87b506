import { type CloudDiagnostics, inEach, type Listing } from "../diagnostics.ts";

/** The error for an API that the project has not enabled. */
export const disabledApi = /SERVICE_DISABLED|accessNotConfigured|has not been used in project/;

export const diagnostics: CloudDiagnostics = {
  pulumiPackage: "gcp",
  command: "gcloud",
  listings: ({ tag, projects }) => inEach("--project", projects, listings(tag)),
  login: 'Run "gcloud auth application-default login", or set GOOGLE_APPLICATION_CREDENTIALS',
  // From Google's docs, pulumi-gcp and users' reports. STOCKOUT, invalid_grant and IAM_PERMISSION_DENIED have no source.
  errors: {
    credentials:
      /could not find default credentials|gcloud auth application-default login|oauth2: .*invalid_grant/,
    permission: /Required ['"][\w.]+['"] permission|Permission [\w.]+ is required|IAM_PERMISSION_DENIED/,
    rateLimit: /rate_?limit_?exceeded/i,
    quota: /quota/i,
    capacity: /RESOURCE_POOL_EXHAUSTED|does not have enough resources|currently unavailable in the|STOCKOUT/i,
  },
  otherErrors: [
    {
      pattern: disabledApi,
      advice:
        'The project has not enabled an API. Run "gcloud services enable <API>" with the one that the message names, such as container.googleapis.com, wait a few minutes, and run the same command again',
    },
    {
      // The provider drops the cause, and keeps the pool in the state.
      pattern: /NodePool .* was created in the error state/,
      advice:
        'GKE could not start the pool\'s nodes, often because of a quota or a lack of capacity. Run "gcloud container operations list" to see the cause',
      needsReplacement: true,
    },
  ],
};

function listings(tag: string): readonly Listing[] {
  const listing = (kind: string, group: readonly string[], filter: string, place: string): Listing => ({
    kind,
    args: [...group, "list", "--filter", filter, "--format", "json"],
    read(entry) {
      const name = entry("name");
      const id = entry("selfLink").replace(/^.*?\/projects\//, "projects/");
      // The address and the forwarding rules of a pool's load balancer have no region.
      const where =
        id.split("/")[2] === "global" ? ["--global"] : [`--${place}`, entry(place).split("/").at(-1) ?? ""];
      return { id, name, remove: [...group, "delete", name, ...where] };
    },
  });
  const exactly = `keelson-stack ~ ^${tag}$`;
  return [
    // GKE copies a cluster's labels to its nodes.
    listing(
      "instance",
      ["compute", "instances"],
      `labels.${exactly} AND NOT labels.goog-k8s-cluster-name:*`,
      "zone",
    ),
    listing("address", ["compute", "addresses"], `labels.${exactly}`, "region"),
    listing("forwarding rule", ["compute", "forwarding-rules"], `labels.${exactly}`, "region"),
    listing("cluster", ["container", "clusters"], `resourceLabels.${exactly}`, "location"),
  ];
}
