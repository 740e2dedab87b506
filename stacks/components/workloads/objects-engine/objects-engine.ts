import * as pulumi from "@pulumi/pulumi";
import { isLoadBalancerService, loadBalancerAddressOf } from "../../../../delivery/health/load-balancer.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { isJob } from "../../../../internal/kube/model/job.ts";
import type { Service } from "../../../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { isKept } from "../../../../internal/kube/model/retention.ts";
import { isWorkload } from "../../../../internal/kube/model/transition.ts";
import { type Cluster, crdDependencies } from "../../../cluster/cluster.ts";
import { providerKubeconfig } from "../../../cluster/kubernetes-provider.ts";
import { outlivesCluster } from "../../../cluster/traits.ts";
import { accessInput, inventoryFor } from "../../../guard/access.ts";
import { aliasOf, registerGuard } from "../../../guard/deletion-guard.ts";
import type { GuardedObject } from "../../../provider/apps/guarded-objects.ts";
import { pinOf } from "../../../provider/apps/pinned-objects.ts";
import { serviceAddress, type Services, type ServiceSpec } from "../../../rendering/addresses.ts";
import { markKept } from "../../../rendering/keep.ts";
import { KubernetesObject, type ObjectInputs } from "../../../rendering/kubernetes-object.ts";
import type { Plan } from "../../../rendering/plan.ts";
import { currentStackId } from "../../../sdk/current-stack.ts";
import { kubernetesSdk } from "../../../sdk/kubernetes-sdk.ts";
import { Members } from "../../rollout/members.ts";
import type { DeployedApps, Engine, RenderedApp } from "../engine.ts";
import { backendsOf, isAwaitedClaim } from "./backends.ts";
import { ChartHooks } from "./chart-hooks.ts";
import { compareObjects, holdPins } from "./compare-objects.ts";
import { afterOperators, dependenciesIn, unawaitedDependencies } from "./dependencies.ts";
import { isChartHook } from "./hook-order.ts";
import { comparableDigest } from "./interrupted-run.ts";
import { JobRuns } from "./job-runs.ts";
import { ObjectsRollout } from "./objects-rollout.ts";
import { type Registration, succeed, waitUntilExists } from "./registration.ts";
import { StartedRun } from "./started-run.ts";
import { takeOverFields } from "./take-over-fields.ts";

/** The "objects" engine: each object is a resource of Pulumi's Kubernetes provider. It gets no new features. */
export const objectsEngine: Engine = {
  name: "objects",
  toleratesUnreachable: false,
  runsHooksByPhase: false,
  usesClusterProvider: true,
  adoptionArgs: {},
  routeTo: (cluster) => ({ kubeconfig: providerKubeconfig(cluster) }),
  open(name, { set, wait, parent }) {
    if (set !== undefined) throw needsSetEngine(name, 'the options in "set" do not apply', "set");
    if (wait === false) throw needsSetEngine(name, "wait: false does not apply", "wait");
    // Fails before any of the app's resources is registered.
    kubernetesSdk(`deploy workload "${name}" with the "objects" engine`);
    return { deploy: (apps) => deploy(name, apps, parent) };
  },
};

function deploy(name: string, rendered: readonly RenderedApp[], parent: pulumi.Resource): DeployedApps {
  const apps = rendered.map((app) => ({ ...app, plan: afterOperators(app.plan) }));
  const digests = apps.flatMap((app) =>
    app.plan.objects.map((object) => [logicalName(app, object), comparableDigest(object)] as const),
  );
  const run = new StartedRun(name, Object.fromEntries(digests), parent);
  const hasJobs = apps.some(({ plan }) => plan.objects.some(isPlainJob));
  const jobs = hasJobs ? new JobRuns(run, parent) : undefined;
  const registered = apps.map((app) => ({ app, ...registerObjects(app, run, jobs) }));
  const services = registered.map(
    ({ app, ...resources }) => [app.cluster.name, servicesOf(app, resources, run)] as const,
  );
  const completed = run.completedRun(
    registered.flatMap(({ all, finished }) => [...all, finished.then(() => undefined)]),
  );
  return {
    services: Object.fromEntries(services),
    outputs: { run: completed, ...(jobs && { jobs: jobs.record(completed) }) },
  };
}

/** The resources of an app's objects, in the order of its plan. */
interface RegisteredObjects {
  /** Without Helm hooks, Jobs and workloads, whose options depend on the stack's state. */
  readonly made: readonly (KubernetesObject | undefined)[];
  /** With those that are due. */
  readonly all: readonly Promise<KubernetesObject | undefined>[];
  /** Resolves once the steps after a rollout are done. */
  readonly finished: Promise<void>;
}

/** Registers each object of an app on one cluster as its own Pulumi resource, and the deletion guard for their data. */
function registerObjects(
  rendered: RenderedApp,
  run: StartedRun,
  jobs: JobRuns | undefined,
): RegisteredObjects {
  const { workload, namespace, cluster, plan, late, allowRemoval, parent } = rendered;
  const objects = markKept(plan.objects);
  const formerly = compareObjects({ ...rendered, objects });
  const hooks = objects.some(isChartHook)
    ? new ChartHooks(`${cluster.name}/${workload}`, { ...plan, objects }, { cluster, late, run }, parent)
    : undefined;
  const rollout = new ObjectsRollout(rendered, objects, formerly, run);
  const before = rollout.order(hooks?.before ?? Promise.resolve(dependenciesIn(plan)));
  const made: (KubernetesObject | undefined)[] = [];
  const all: Promise<KubernetesObject | undefined>[] = [];
  for (const [index, object] of objects.entries()) {
    const name = logicalName(rendered, object);
    const filled = run.reapplyIfUncertain(name, late.fill(object) as ObjectInputs);
    const inputs = skipsAwait(plan, index, object) ? run.skipAwait(name, filled) : filled;
    const crds = crdDependencies(cluster, [object]);
    const dependsOn = before.then(async (edges) => {
      const awaited = await awaitedResources(rendered, index, edges[index] ?? [], all);
      await rollout.waitForTurn(object, awaited);
      return [...awaited, ...crds];
    });
    const options: pulumi.CustomResourceOptions = {
      parent,
      ...optionsOf(object, cluster),
      ...aliasOf(formerly.then(({ kept }) => kept.get(object)?.urn)),
      ...rendered.timeouts,
    };
    const register = (final: Registration): KubernetesObject => {
      const resource = new KubernetesObject(name, final.inputs, {
        ...options,
        ...final.options,
        dependsOn: prepared(dependsOn, final),
      });
      takeOverFields(cluster, object, resource);
      return resource;
    };
    const registerLater = (): Promise<KubernetesObject | undefined> | undefined => {
      if (isChartHook(object))
        return hooks?.resourceOf(name, object, inputs).then((due) => due && register(due));
      if (isJob(object))
        return jobs?.register({ app: rendered, name, object, inputs, stored: formerly }, register);
      return isWorkload(object) ? rollout.resourceOf(object, inputs).then(register) : undefined;
    };
    const later = registerLater();
    made.push(later === undefined ? register({ inputs, options }) : undefined);
    all.push(later ?? Promise.resolve(made[index]));
  }
  const finished = rollout.finish(all);
  // `completedRun` only notes a failure. This second promise reports it.
  void finished.then(() => undefined);
  void hooks?.cleanUp(all);
  const formerGuard = formerly.then(async ({ guard: former }) => {
    await succeed(all);
    await holdPins(former, [], parent);
    return former;
  });
  const guard = registerGuard(
    {
      workload,
      cluster,
      access: accessInput(rendered),
      stack: currentStackId(),
      inventory: inventoryFor(workload, namespace),
      allowRemoval,
      objects: objects.map(guarded),
      ...pinsOf(objects, all),
    },
    { parent, dependsOn: existing(all), ...aliasOf(formerGuard) },
  );
  Members.current().addAppUpdate(cluster.name, guard);
  return { made, all, finished };
}

async function prepared(
  dependsOn: Promise<pulumi.Resource[]>,
  { prepare }: Registration,
): Promise<pulumi.Resource[]> {
  const resources = await dependsOn;
  if (prepare !== undefined && !pulumi.runtime.isDryRun() && (await succeed(resources))) await prepare();
  return resources;
}

/** The resources for an object's `dependsOn`. Resolves once those of its other dependencies exist in the cluster. */
async function awaitedResources(
  { cluster, plan }: RenderedApp,
  index: number,
  before: readonly number[],
  all: RegisteredObjects["all"],
): Promise<readonly KubernetesObject[]> {
  const unawaited = unawaitedDependencies(plan, index);
  for (const other of before.filter((each) => unawaited.includes(each))) {
    const [object, resource] = [plan.objects[other], await all[other]];
    if (object !== undefined && resource !== undefined) await waitUntilExists(cluster, object, resource);
  }
  return await existing(before.flatMap((other) => (unawaited.includes(other) ? [] : (all[other] ?? []))));
}

/**
 * The address of a new Service resolves once its pods are ready. A ClusterSet does not wait for that, because the pods
 * may need their imports to become ready.
 */
function servicesOf(app: RenderedApp, { made, all }: RegisteredObjects, run: StartedRun): Services {
  const entries = app.plan.objects.flatMap((object, index) => {
    const resource = made[index];
    if (resource === undefined || object.apiVersion !== "v1" || object.kind !== "Service") return [];
    const spec = assignedServiceSpec(object, resource);
    const backends = backendsOf(app.plan, index).flatMap((backend) => all[backend] ?? []);
    const served = run.waitForBackends(logicalName(app, object), backends);
    const servedSpec = spec.apply((given) => served.then(() => given));
    return [[object.metadata.name, { spec, address: serviceAddress(object, servedSpec, app) }] as const];
  });
  return Object.fromEntries(entries);
}

/** The name of an object's Pulumi resource. */
function logicalName({ cluster, workload }: RenderedApp, { kind, metadata }: KubeObject): string {
  const namespace = metadata.namespace === undefined ? [] : [metadata.namespace];
  return [cluster.name, workload, kind, ...namespace, metadata.name].join("/");
}

function isPlainJob(object: KubeObject): boolean {
  return isJob(object) && !isChartHook(object);
}

function skipsAwait(plan: Plan, index: number, object: KubeObject): boolean {
  return backendsOf(plan, index).length > 0 || isAwaitedClaim(object);
}

function optionsOf(object: KubeObject, cluster: Cluster): pulumi.CustomResourceOptions {
  return {
    provider: cluster.provider,
    // A forced replacement would otherwise apply the object again, and then delete it as the old copy.
    deleteBeforeReplace: true,
    retainOnDelete: isKept(object),
    // A cluster-scoped object also carries the chart's namespace. Changing that must not replace it.
    ...(object.metadata.namespace !== undefined && { ignoreChanges: ["metadata.namespace"] }),
    ...(cluster.deletedWith !== undefined &&
      !outlivesCluster(object, cluster) && { deletedWith: cluster.deletedWith }),
  };
}

/** Constants that depend on the objects which Pulumi must not replace. */
function pinsOf(objects: readonly KubeObject[], all: RegisteredObjects["all"]): pulumi.Inputs {
  const entries = objects.flatMap((object, index) => {
    const pin = isChartHook(object) ? undefined : pinOf(object);
    return pin === undefined
      ? []
      : [[pin, all[index]?.then((resource) => resource?.urn.apply(() => true))] as const];
  });
  return Object.fromEntries(entries);
}

async function existing(pending: RegisteredObjects["all"]): Promise<KubernetesObject[]> {
  return (await Promise.all(pending)).filter((resource) => resource !== undefined);
}

function guarded(object: KubeObject): GuardedObject {
  const { apiVersion, kind } = object;
  const { name, namespace } = object.metadata;
  return {
    apiVersion,
    kind,
    name,
    ...(namespace !== undefined && { namespace }),
    ...(isKept(object) && { retained: true }),
  };
}

/** A Service's live spec, with the address of its load balancer if it is of type LoadBalancer. */
function assignedServiceSpec(
  object: KubeObject,
  { spec, status }: { readonly spec: unknown; readonly status: unknown },
): pulumi.Output<ServiceSpec | undefined> {
  const actual = spec as pulumi.Output<ServiceSpec | undefined>;
  if (!isLoadBalancerService(object)) return actual;
  return pulumi
    .all([actual, status as pulumi.Output<Service["status"]>])
    .apply(([given, state]) => given && { ...given, ...loadBalancerAddressOf(state) });
}

function needsSetEngine(name: string, cause: string, property: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot deploy workload "${name}": ${cause} to the "objects" engine`,
    { fix: `Add engine: "set", or remove the "${property}" property` },
  );
}
