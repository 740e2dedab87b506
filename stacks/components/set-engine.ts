import * as pulumi from "@pulumi/pulumi";
import type { FleetLock } from "../../fleet/lock/lock.ts";
import type { Waves } from "../../fleet/waves/waves.ts";
import { type HealthRule, healthAnnotations, healthRuleSchema } from "../../delivery/health-rules.ts";
import { pickDefined } from "../../validation/pick-defined.ts";
import { list } from "../../validation/schema.ts";
import { parse } from "../../validation/validate.ts";
import { dependsOnAnnotation } from "../../delivery/order.ts";
import type { Adoption, DriftRule, IgnoredField, KubeObject } from "../../delivery/index.ts";
import type { ClusterOffer } from "../../fleet/store/app-offer.ts";
import { openReleases } from "../state/releases.ts";
import { readAccess, type StackId, writeAccess } from "../../fleet/store/stack-records.ts";
import { checkApp } from "../guard/check-app.ts";
import { aliasOf, registerGuard } from "../guard/deletion-guard.ts";
import { serviceAddress, type Services, type ServiceSpec } from "../objects/addresses.ts";
import { isLoadBalancerService } from "../../delivery/load-balancer.ts";
import { markKept } from "../objects/keep.ts";
import type { LateValues } from "../objects/late-values.ts";
import type { OrderedObject, Plan } from "../objects/order.ts";
import { imageDependencies } from "./air-gap.ts";
import { AppliedSet, type AppliedSetArgs } from "./applied-set.ts";
import { registerDeleteHooks } from "./helm/delete-hooks.ts";
import { type Cluster, crdDependencies } from "../cluster/cluster.ts";
import { outlivesCluster, traitsOf } from "../cluster/traits.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { currentStackId } from "../sdk/current-stack.ts";

/** The options of a Workload with `engine: "set"`. */
export interface SetOptions {
  /**
   * The release store, which keeps the rendered objects: `file:///path` or `s3://bucket/prefix?region=…&endpoint=…`.
   * @default - KEELSON_STORE, or a folder on this computer
   */
  readonly store?: string;
  /**
   * The fleet's lock file, as a path or already parsed. It decides which release runs on which cluster, and a cluster
   * that it does not list does not get the app. `keelson fleet up` rolls out what the program renders.
   * @default - every cluster gets what the program renders
   */
  readonly lock?: string | FleetLock;
  /** The waves in which `keelson fleet up` rolls out a release. Requires `lock`. @default - `safeWaves()` */
  readonly rollout?: Waves;
  /** When to adopt objects that already exist but were not applied by this app. @default "ifNoDiff" */
  readonly adopt?: Adoption;
  /** What to do with objects that were changed outside keelson since they were applied. @default "correct" */
  readonly drift?: DriftRule;
  /** Takes over conflicting fields from other field managers, like `kubectl apply --force-conflicts`. @default false */
  readonly force?: boolean;
  /** Fields that keep their live values. The replicas of a HorizontalPodAutoscaler's target always do. @default [] */
  readonly ignore?: readonly IgnoredField[];
  /** The same as the Workload's own `allowRemoval`. @default false */
  readonly allowRemoval?: boolean;
  /**
   * Whether `pulumi up` waits until all objects are ready, Jobs have completed and canaries are promoted. A
   * cluster that is unreachable from the start still causes only a warning.
   * @default false
   */
  readonly wait?: boolean;
  /** How long each Helm hook, and each wait of `wait`, may take. @default 600 */
  readonly timeoutSeconds?: number;
  /** When the objects of a kind are ready or have failed, for `wait` and for the health gate of a release. @default [] */
  readonly health?: readonly HealthRule[];
}

/** An app as it was rendered for one cluster. */
export interface RenderedSet {
  readonly workload: string;
  readonly namespace: string;
  readonly cluster: Cluster;
  readonly plan: Plan<OrderedObject>;
  readonly late: LateValues;
}

/** What is known of a set once it is registered. */
export interface RegisteredSet {
  readonly services: Services;
  /** The release that the program has rendered for the cluster. */
  readonly offer: pulumi.Output<ClusterOffer>;
}

/** Stores the rendered objects in the release store, and registers the app on its cluster as one resource. */
export function registerSet(
  rendered: RenderedSet,
  { store, releases, options, parent, patience }: SetRegistration,
): RegisteredSet {
  const { workload, namespace, cluster, plan, late } = rendered;
  const { health = [] } = options;
  parse(list(healthRuleSchema), health, `read set.health of workload "${workload}"`);
  const objects = annotateObjects(plan, health);
  const digest = pulumi
    .output(late.fill(objects) as object)
    .apply(async (filled: object) => (await openReleases(store)).put(filled as readonly KubeObject[]));
  // The digest is not a secret, because it is computed over encrypted values.
  const release = pulumi.unsecret(digest);
  const stack = currentStackId();
  const clusterId = storeClusterAccess(cluster, store, stack);
  const inventory = { name: `keelson-${workload}`, namespace };
  const offer = pulumi.all([release, clusterId]).apply(([digest, id]) => ({
    release: digest,
    clusterId: id,
    inventory,
  }));
  const wanted = releases === undefined ? release : releases[cluster.name];
  if (wanted === undefined) return { services: {}, offer };
  // Without a known load balancer implementation, a Service may never get an address.
  const awaitsAddresses =
    cluster.profile.lacks?.includes("loadBalancer") === false && objects.some(isLoadBalancerService);
  const rules = { ...pickDefined(options, applyOptions), ...(awaitsAddresses && { awaitsAddresses }) };
  const args = { cluster: cluster.name, clusterId, store, stack, release: wanted, inventory, ...rules };
  const set = registerGuarded({ ...rendered, objects }, args, { parent, ...patience });
  return { services: servicesOf(objects, set, cluster), offer };
}

/** The settings that all clusters of a workload share. */
export interface SetRegistration {
  readonly store: string;
  /** The release digest of each cluster according to the lock file. Undefined without one. */
  readonly releases: Readonly<Record<string, string>> | undefined;
  readonly options: SetOptions;
  readonly parent: pulumi.Resource;
  /** The timeout for each cluster. */
  readonly patience: Pick<pulumi.CustomResourceOptions, "customTimeouts">;
}

function registerGuarded(
  {
    workload,
    namespace,
    cluster,
    late,
    objects,
  }: RenderedSet & { readonly objects: readonly OrderedObject[] },
  args: AppliedSetArgs,
  options: pulumi.CustomResourceOptions & { readonly parent: pulumi.Resource },
): AppliedSet {
  const { parent } = options;
  const { inventory, allowRemoval = false } = args;
  const previous = checkApp({
    parent,
    workload,
    namespace,
    cluster,
    objects,
    late,
    allowRemoval,
    set: inventory,
  });
  const isDeletedWith =
    cluster.deletedWith !== undefined && !objects.some((object) => outlivesCluster(object, cluster));
  // A set that is deleted before its cluster cannot tell whether the cluster follows. Its guard can.
  const guarded = !isDeletedWith && (cluster.deletedWith ?? cluster.destroyedWith) !== undefined;
  const label = `${cluster.name}/${workload}`;
  const movedReleases = previous.then(({ movedReleases: moved }) =>
    moved?.length === 0 ? undefined : moved,
  );
  registerDeleteHooks(label, objects, { parent, ...aliasOf(previous.then(() => undefined)) });
  const set = new AppliedSet(
    label,
    { ...args, movedReleases },
    {
      ...options,
      dependsOn: [...crdDependencies(cluster, objects), ...imageDependencies(cluster.name)],
      ...aliasOf(previous.then((urns) => urns.set)),
      ...(isDeletedWith && { deletedWith: cluster.deletedWith }),
    },
  );
  const guard = (): void => {
    registerGuard(
      { workload, cluster, kubeconfig: cluster.kubeconfig, allowRemoval, inventory, set: set.id },
      { parent, ...aliasOf(previous.then((urns) => urns.guard)) },
    );
  };
  if (guarded) guard();
  // Deleting a guard detaches the data from its set, so an existing guard is kept.
  else
    void previous.then((urns) => {
      if (urns.guard !== undefined) guard();
    });
  return set;
}

/** The options that the provider passes on to `apply`. */
const applyOptions = ["adopt", "drift", "force", "ignore", "allowRemoval", "wait", "timeoutSeconds"] as const;

/** Writes explicit dependencies, health rules and retention into annotations, which is where delivery/ reads them. */
function annotateObjects(
  { objects, explicit }: Plan<OrderedObject>,
  health: readonly HealthRule[],
): readonly OrderedObject[] {
  return markKept(objects).map((object, index) => {
    const before = (explicit[index] ?? []).flatMap((other) => objects[other] ?? []).map(referenceOf);
    const marks = {
      ...healthAnnotations(object, health),
      ...(before.length > 0 && { [dependsOnAnnotation]: before.join(",") }),
    };
    if (Object.keys(marks).length === 0) return object;
    const { annotations } = object.metadata as { readonly annotations?: object };
    return { ...object, metadata: { ...object.metadata, annotations: { ...marks, ...annotations } } };
  });
}

function referenceOf({ apiVersion, kind, metadata: { name, namespace } }: OrderedObject): string {
  const group = apiVersion.includes("/") ? apiVersion.slice(0, apiVersion.indexOf("/")) : "";
  return namespace === undefined
    ? `${group}/${kind}/${name}`
    : `${group}/namespaces/${namespace}/${kind}/${name}`;
}

const storedAccess = new WeakMap<Cluster, Map<string, pulumi.Output<string>>>();

/**
 * Stores the cluster's kubeconfig in the release store, where the provider reads it, and then resolves with the
 * cluster's ID.
 */
function storeClusterAccess(cluster: Cluster, store: string, stack: StackId): pulumi.Output<string> {
  const stores = storedAccess.get(cluster) ?? new Map<string, pulumi.Output<string>>();
  storedAccess.set(cluster, stores);
  const written =
    stores.get(store) ??
    pulumi.unsecret(
      pulumi
        .all([cluster.clusterId, cluster.kubeconfig, traitsOf(cluster).machine])
        .apply(async ([id, kubeconfig, machine]) => {
          const [releases, owner] = [await openReleases(store), { stack, clusterId: id }];
          const route = traitsOf(cluster).ssh;
          // A preview may not know a new host yet. The ID must stay known, or the set would appear to be replaced.
          const ssh = route && ((await promiseOf(route)) ?? (await readAccess(releases, owner))?.ssh);
          const access = { name: cluster.name, kubeconfig, ...(machine && { machine }), ...(ssh && { ssh }) };
          await writeAccess(releases, owner, access);
          return id;
        }),
    );
  stores.set(store, written);
  return written;
}

function servicesOf(objects: readonly OrderedObject[], set: AppliedSet, cluster: Cluster): Services {
  const services = objects.filter(({ apiVersion, kind }) => apiVersion === "v1" && kind === "Service");
  return Object.fromEntries(
    services.map((object) => {
      const { name } = object.metadata;
      const spec = set.services.apply((given): ServiceSpec | undefined => {
        const { clusterIp, nodePort: first, nodePorts, loadBalancer } = given?.[name] ?? {};
        // The state of an older keelson version has only the first node port.
        const all = nodePorts ?? (first === undefined ? {} : { "": first });
        const ports = Object.entries(all).map(([port, nodePort]) => ({ name: port, nodePort }));
        return {
          ...(clusterIp !== undefined && { clusterIP: clusterIp }),
          ...(loadBalancer !== undefined && { loadBalancer }),
          ports,
        };
      });
      return [name, { spec, address: serviceAddress(object, spec, cluster) }];
    }),
  );
}
