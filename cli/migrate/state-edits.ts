import { pickDefined } from "../../internal/validation/pick-defined.ts";
import type { StoredApp } from "../../stacks/guard/stored-apps.ts";
import type { ExportedResource } from "../../stacks/pulumi-internals/stack-export.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";
import { mapValues } from "../../stacks/sdk/map-values.ts";
import { packManifests } from "../../stacks/state/manifests.ts";
import { isRunRecordOf } from "./select.ts";

type Resources = readonly ExportedResource[];

const setType = "keelson:index:AppliedSet";

/** Adds a set without a release to each app. From then on the stack owns the app as a set, and can destroy it as one. */
export function withSets(resources: Resources, apps: readonly StoredApp[]): Resources {
  return resources.flatMap((resource) => {
    const app = apps.find(({ guard, set }) => guard === resource.urn && set === undefined);
    return app === undefined ? [resource] : [resource, emptySet(app, resource, resources)];
  });
}

/** Removes the objects and guards of the apps. What depended on them stays, and depends on the sets. */
export function withoutObjects(resources: Resources, apps: readonly StoredApp[]): Resources {
  const successors = new Map(apps.flatMap((app) => urnsOf(app).map((urn) => [urn, setUrn(app)] as const)));
  // A resource may depend only on those before it. The update records the other dependencies again.
  const earlier = new Set<string>();
  const redirect = (urns: readonly string[] | null): readonly string[] =>
    [...new Set(urns?.map((urn) => successors.get(urn) ?? urn))].filter((urn) => earlier.has(urn));
  const kept: ExportedResource[] = [];
  for (const resource of resources.filter(({ urn }) => !successors.has(urn))) {
    const { urn, dependencies, propertyDependencies } = resource;
    kept.push({
      ...resource,
      ...(dependencies && { dependencies: redirect(dependencies) }),
      ...(propertyDependencies && { propertyDependencies: mapValues(propertyDependencies, redirect) }),
      // These inherit the Workload's protection, and the update has to delete them.
      ...(resource.protect === true &&
        apps.some((app) => isRunRecordOf(app, parseUrn(urn))) && { protect: false }),
    });
    earlier.add(urn);
  }
  return kept;
}

/** The guard has the same parent and provider as the set, and the encrypted credentials. */
function emptySet(app: StoredApp, guard: ExportedResource, resources: Resources): ExportedResource {
  const { cluster, clusterId = "", workload, inventory, allowRemoval, location } = app;
  const { access, stack } = guard.inputs ?? {};
  const target = { clusterId, inventory, allowRemoval };
  const own = new Set(urnsOf(app));
  // Some objects, such as a cloud's load balancers, must be deleted before their cluster.
  const goesWithCluster = resources.every(
    ({ urn, deletedWith }) => !own.has(urn) || deletedWith !== undefined,
  );
  return {
    ...pickDefined(guard, ["custom", "parent", "provider", "protect", "dependencies"]),
    ...(goesWithCluster && pickDefined(guard, ["deletedWith"])),
    urn: setUrn(app),
    type: setType,
    id: [clusterId, inventory?.namespace, inventory?.name].join("/"),
    inputs: { ...target, cluster, workload, access, stack, ...packManifests([]) },
    outputs: { ...location, target, access, pending: [] },
  };
}

function setUrn({ scope, label }: StoredApp): string {
  return `${scope}${setType}::${label}`;
}

function urnsOf({ objects, guard }: StoredApp): readonly string[] {
  return [...objects.map(({ urn }) => urn), ...(guard === undefined ? [] : [guard])];
}
