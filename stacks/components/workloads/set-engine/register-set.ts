import * as pulumi from "@pulumi/pulumi";
import type { FleetLock } from "../../../../fleet/lock/lock.ts";
import type { Waves } from "../../../../fleet/waves/waves.ts";
import {
  type HealthRule,
  healthAnnotations,
  healthRuleSchema,
} from "../../../../internal/kube/model/readiness-health.ts";
import { pickDefined } from "../../../../internal/validation/pick-defined.ts";
import { list } from "../../../../internal/validation/schema.ts";
import { parse } from "../../../../internal/validation/validate.ts";
import { dependsOnAnnotation, referenceOf } from "../../../../internal/kube/model/order.ts";
import type { Adoption, DriftRule, IgnoredField, KubeObject } from "../../../../delivery/index.ts";
import type { ClusterOffer } from "../../../../fleet/store/app-offer.ts";
import { openReleases } from "../../../state/releases.ts";
import { digestOfManifests, packManifests } from "../../../state/manifests.ts";
import type { AppliedSetInputs } from "../../../provider/apps/set-properties.ts";
import { accessInput } from "../../../guard/access.ts";
import { inventoryFor } from "../../../guard/check-owner.ts";
import { checkApp } from "../../../guard/check-app.ts";
import { aliasOf, registerGuard } from "../../../guard/deletion-guard.ts";
import { serviceAddress, type Services, type ServiceSpec } from "../../../rendering/addresses.ts";
import { isLoadBalancerService } from "../../../../delivery/health/load-balancer.ts";
import { markKept } from "../../../rendering/keep.ts";
import type { Plan } from "../../../rendering/plan.ts";
import { imageDependencies } from "../../air-gap.ts";
import { AppliedSet, type AppliedSetArgs } from "./applied-set.ts";
import type { RenderedApp } from "../engine.ts";
import { Members } from "../../rollout/members.ts";
import { registerDeleteHooks } from "./delete-hooks.ts";
import { crdDependencies } from "../../../cluster/cluster.ts";
import { outlivesCluster } from "../../../cluster/traits.ts";
import { currentStackId } from "../../../sdk/current-stack.ts";

/** The options of a Workload with `engine: "set"`. */
export interface SetOptions {
  /**
   * With `lock`, the release store that keeps the rendered objects:
   * `file:///path` or `s3://bucket/prefix?region=…&endpoint=…`.
   * @default - KEELSON_STORE, or a folder on this computer
   */
  readonly store?: string;
  /**
   * The fleet's lock file, as a path or already parsed. It decides which release runs on which cluster, and a cluster
   * that it does not list does not get the app. `keelson fleet up` rolls out what the program renders.
   * @default - every cluster gets what the program renders
   */
  readonly lock?: string | FleetLock;
  /**
   * The waves in which `keelson fleet up` rolls out a release, which requires `lock`. A `ClusterRollout` uses their probes
   * even without it.
   * @default - `safeWaves()`
   */
  readonly waves?: Waves;
  /** @deprecated Use `waves`. */
  readonly rollout?: Waves;
  /** When to adopt objects that already exist but were not applied by this app. @default "ifNoDiff" */
  readonly adopt?: Adoption;
  /**
   * What to do with objects that were changed outside keelson since they were applied. If this is "correct" or "halt",
   * every run looks for changed fields.
   * @default - "correct" with the recommended defaults. Otherwise changed fields are corrected by the next release
   */
  readonly drift?: DriftRule;
  /** Takes over conflicting fields from other field managers, like `kubectl apply --force-conflicts`. @default false */
  readonly force?: boolean;
  /** Fields that keep their live values. The replicas of a HorizontalPodAutoscaler's target always do. @default [] */
  readonly ignore?: readonly IgnoredField[];
  /** @deprecated Use the Workload's `allowRemoval`. */
  readonly allowRemoval?: boolean;
  /** @deprecated Use the Workload's `wait`. */
  readonly wait?: boolean;
  /**
   * How many clusters may be unreachable before `pulumi up` fails. They cause a warning, and get the release in a later run.
   * @default - 0 with the recommended defaults, otherwise all
   */
  readonly maxUnreachable?: number;
  /** How long each Helm hook, each Job with dependents, and each wait of the Workload's `wait`, may take. @default 600 */
  readonly timeoutSeconds?: number;
  /** When the objects of a kind are ready or have failed, for `wait` and for the health gate of a release. @default [] */
  readonly health?: readonly HealthRule[];
}

/** What is known of a set once it is registered. */
export interface RegisteredSet {
  readonly services: Services;
  /** The release that the program has rendered for the cluster. */
  readonly offer: pulumi.Output<ClusterOffer>;
}

/** Registers an app on its cluster as one resource. Without a lock file, its objects are an input of that resource. */
export function registerSet(
  rendered: RenderedApp,
  { store, isOffered, releases, options, parent }: SetRegistration,
): RegisteredSet {
  const { workload, namespace, cluster, plan, late } = rendered;
  const { health = [] } = options;
  parse(list(healthRuleSchema), health, `read set.health of workload "${workload}"`);
  const objects = annotateObjects(plan, health);
  const filled = pulumi.output(late.fill(objects) as object) as pulumi.Output<readonly KubeObject[]>;
  // The digest is not a secret, because it is computed over encrypted values. A default digestKey alone may be guessable.
  const release = pulumi.unsecret(
    isOffered
      ? filled.apply(async (all) => (await openReleases(store)).put(all))
      : pulumi
          .concat(cluster.digestKey, cluster.kubeconfig)
          .apply((key) => filled.apply((all) => digestOfManifests(all, key))),
  );
  const clusterId = pulumi.unsecret(cluster.clusterId);
  const inventory = inventoryFor(workload, namespace);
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
  const source =
    releases === undefined ? { manifests: pulumi.secret(filled.apply(packManifests)) } : { store };
  const place = {
    cluster: cluster.name,
    clusterId,
    access: accessInput(cluster, "set"),
    stack: currentStackId(),
  };
  const args = { ...place, ...source, workload, release: wanted, inventory, ...rules };
  const set = registerGuarded({ ...rendered, objects }, args, { parent, ...rendered.timeouts });
  Members.current().addAppUpdate(cluster.name, set);
  return { services: servicesOf(objects, set, { cluster, workload, parent }), offer };
}

/** The settings that all clusters of a workload share. */
export interface SetRegistration {
  readonly store: string;
  /** Whether the rendered release is written to the store, for `keelson fleet`. */
  readonly isOffered: boolean;
  /** The release digest of each cluster according to the lock file. Undefined without one. */
  readonly releases: Readonly<Record<string, string>> | undefined;
  readonly options: SetOptions;
  readonly parent: pulumi.Resource;
}

function registerGuarded(
  rendered: RenderedApp & { readonly objects: readonly KubeObject[] },
  args: AppliedSetArgs & Pick<AppliedSetInputs, "inventory" | "allowRemoval">,
  options: pulumi.CustomResourceOptions & { readonly parent: pulumi.Resource },
): AppliedSet {
  const { parent } = options;
  const { workload, cluster, objects } = rendered;
  const { allowRemoval = false } = args;
  const previous = checkApp({ ...rendered, parent, allowRemoval, set: args.inventory });
  const inventory = previous.then((urns) => urns.inventory ?? args.inventory);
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
    { ...args, inventory, movedReleases },
    {
      ...options,
      dependsOn: [...crdDependencies(cluster, objects), ...imageDependencies(cluster.name)],
      ...aliasOf(previous.then((urns) => urns.set)),
      ...(isDeletedWith && { deletedWith: cluster.deletedWith }),
    },
  );
  if (guarded) {
    registerGuard(
      { workload, cluster, allowRemoval, set: set.id },
      { parent, ...aliasOf(previous.then((urns) => urns.guard)) },
    );
  }
  return set;
}

/** The options that the provider needs. */
const applyOptions = [
  "adopt",
  "drift",
  "force",
  "ignore",
  "allowRemoval",
  "wait",
  "timeoutSeconds",
  "maxUnreachable",
] as const;

/** Writes explicit dependencies, health rules and retention into annotations, which is where delivery/ reads them. */
function annotateObjects({ objects, explicit }: Plan, health: readonly HealthRule[]): readonly KubeObject[] {
  return markKept(objects).map((object, index) => {
    const before = (explicit[index] ?? []).flatMap((other) => objects[other] ?? []).map(referenceOf);
    const marks = {
      ...healthAnnotations(object, health),
      ...(before.length > 0 && { [dependsOnAnnotation]: before.join(",") }),
    };
    if (Object.keys(marks).length === 0) return object;
    const { annotations } = object.metadata;
    return { ...object, metadata: { ...object.metadata, annotations: { ...marks, ...annotations } } };
  });
}

function servicesOf(
  objects: readonly KubeObject[],
  set: AppliedSet,
  app: Parameters<typeof serviceAddress>[2],
): Services {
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
      return [name, { spec, address: serviceAddress(object, spec, app) }];
    }),
  );
}
