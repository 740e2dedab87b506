import type { Profile } from "../../clusters/profile.ts";
import type { Draft } from "../core/draft.ts";
import type { Identity } from "../core/identity.ts";
import { resourcesOf } from "../core/size.ts";
import { retentionAnnotations } from "../storage/claim.ts";
import type { WhenDeleted } from "../storage/props.ts";
import { offerFor, storageFor } from "../storage/storage.ts";
import { scrapeAnnotations } from "../workloads/base/metrics.ts";
import { nodesOf } from "../workloads/pod/scheduling.ts";
import { archiveOf, pluginOf, sourceOf } from "./backup.ts";
import { metricsPort } from "./network.ts";
import { defaultResources, parametersOf } from "./parameters.ts";
import type { OperatorResource, PostgresProps, PostgresVersion } from "./props.ts";
import type { Late } from "../values/late.ts";
import { checkedImage } from "../workloads/pod/check-image.ts";
import { pullSecretsOf } from "../workloads/pod/pull-secrets.ts";

/** The release that each major version runs. */
export const releases: Readonly<Record<PostgresVersion, string>> = {
  14: "14.24",
  15: "15.19",
  16: "16.15",
  17: "17.11",
  18: "18.6",
};

/** CloudNativePG's image of a release, such as `16.15`. */
export function standardImage(release: string): string {
  return `ghcr.io/cloudnative-pg/postgresql:${release}-standard-trixie`;
}

export const defaultInstances = 3;
export const defaultDatabase = "app";

/** Records the defaults, and returns the function that renders CloudNativePG's Cluster for a profile. */
export function clusterOf(
  draft: Draft,
  { name, labels }: Identity,
  props: PostgresProps,
): (profile: Profile) => OperatorResource {
  const instances = draft.withDefault(
    "instances",
    props.instances,
    defaultInstances,
    "one instance can fail",
  );
  const whenDeleted = draft.withDefault("whenDeleted", props.whenDeleted, "Retain" as const, kept);
  const resources = draft.withDefault(
    "resources",
    props.resources,
    defaultResources,
    "enough for a small database",
  );
  const image = draft.withDefault<string | Late<string>>(
    "image",
    props.image,
    standardImage(releases[props.version]),
    "the release that keelson pins",
  );
  const imageName = checkedImage(draft, "image", image, (late, known) => {
    checkImageVersion(late, known, props.version);
  });
  const { sharedPreloadLibraries: libraries = [] } = props;
  const spread = draft.withDefault("spread", props.spread, "preferred" as const, "does not block scheduling");
  const archive = archiveOf(name, props);
  return (profile) => {
    return {
      apiVersion: "postgresql.cnpg.io/v1",
      kind: "Cluster",
      metadata: { name, labels, ...retentionAnnotations(whenDeleted) },
      spec: {
        instances,
        imageName,
        ...pullSecretsOf(props),
        inheritedMetadata: inheritedMetadataOf(whenDeleted, profile),
        storage: storageOf(profile, props),
        resources: resourcesOf(resources),
        affinity: {
          ...(spread === "none"
            ? { enablePodAntiAffinity: false }
            : { podAntiAffinityType: spread, topologyKey: "kubernetes.io/hostname" }),
          ...nodesOf(props.nodes ?? {}),
        },
        // Without a replica to switch over to, the primary's PodDisruptionBudget would block every drain.
        enablePDB: instances > 1,
        // A restarting primary refuses new connections while it waits for pooled ones to close, by default for 180 s.
        smartShutdownTimeout: 10,
        postgresql: {
          parameters: parametersOf(props),
          ...(libraries.length > 0 && { shared_preload_libraries: libraries }),
          ...replicationOf(instances),
        },
        ...bootstrapOf(name, props),
        ...(archive && { plugins: [{ ...pluginOf(name, "backup", archive), isWALArchiver: true }] }),
      },
    };
  };
}

/** Reports an image whose tag names another major version. */
export function checkImageVersion(draft: Draft, image: string, version: PostgresVersion): void {
  if (new RegExp(`^[^@]+:${version}(?!\\d)[^/:@]*(@|$)`).test(image)) return;
  draft.report("invalid-value", "image", {
    message: `the tag of "${image}" does not start with ${version}, and CloudNativePG reads the version from it`,
    fix: `Use a tag such as "${releases[version]}", or change version`,
  });
}

const kept = "the data survives if the construct is removed by mistake";

function storageOf(profile: Profile, props: PostgresProps): object {
  const { storageClass } = storageFor(profile, props);
  return {
    size: props.size,
    ...(storageClass !== undefined && { storageClass }),
    // If the API server refuses to expand a claim, the operator stops there, and no longer recreates missing pods.
    ...(offerFor(profile, props)?.expandable === false && { resizeInUseVolumes: false }),
  };
}

/** The operator copies this to the pods, claims and Services. */
function inheritedMetadataOf(whenDeleted: WhenDeleted, { monitoring, mesh }: Profile): object {
  return {
    annotations: {
      // This protects the claims once the app no longer declares the Cluster. The operator never removes an annotation
      // from a claim, so "Delete" overwrites it.
      "helm.sh/resource-policy": whenDeleted === "Retain" ? "keep" : "delete",
      ...(monitoring?.finds === "annotations" && scrapeAnnotations(metricsPort)),
      ...(mesh === "linkerd" && { "linkerd.io/inject": "disabled" }),
    },
    // The instances have their own TLS, and the NetworkPolicy does not open a mesh's tunnel port.
    ...(mesh === "istio" && {
      labels: { "sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none" },
    }),
  };
}

/** With only one replica, requiring it would stop all writes whenever either instance restarts. */
function replicationOf(instances: number): object {
  if (instances === 1) return {};
  const durability =
    instances === 2 ? { dataDurability: "preferred" } : { dataDurability: "required", failoverQuorum: true };
  // The operator fails over only if one of the remaining replicas must have every commit.
  return { synchronous: { method: "any", number: Math.floor(instances / 2), ...durability } };
}

function bootstrapOf(name: string, props: PostgresProps): object {
  const { database = defaultDatabase } = props;
  const application = { database, owner: database };
  const source = sourceOf(props);
  if (source === undefined) return { bootstrap: { initdb: { ...application, dataChecksums: true } } };
  const at = props.restore?.at;
  const target = at === undefined ? {} : { recoveryTarget: { targetTime: at } };
  return {
    bootstrap: { recovery: { source: "origin", ...application, ...target } },
    externalClusters: [{ name: "origin", plugin: pluginOf(name, "restore", source) }],
  };
}
