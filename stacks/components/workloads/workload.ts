import * as pulumi from "@pulumi/pulumi";
import { App, Chart } from "cdk8s";
import type { PodSecurityLevel, Profile } from "../../../clusters/profile.ts";
import {
  Application,
  type ClusterSetService,
  type Finding,
  useClusterSet,
  useProfile,
} from "../../../constructs/index.ts";
import { useWorkloadNamespace } from "../../../constructs/core/workload-namespace.ts";
import { type PendingChart, useChartEngine } from "../../../constructs/manifests/helm/engine.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { collectedNeeds } from "../../../internal/toolchain/air-gap/needs.ts";
import { inventoryFor } from "../../guard/check-owner.ts";
import { checkAtExit } from "../../guard/check-removed.ts";
import { mapValues } from "../../sdk/map-values.ts";
import type { ServiceAddress, Services } from "../../rendering/addresses.ts";
import { LateValues } from "../../rendering/late-values.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { describeDistinctFindings, describeWarnings, renderApp } from "../../rendering/render.ts";
import { renamed } from "../../../internal/validation/renamed.ts";
import { properties } from "../../../internal/validation/property-names.ts";
import { declareImages } from "../air-gap.ts";
import { rejectUnknownArguments } from "../arguments.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { ClusterSet } from "./cluster-set.ts";
import { type ServiceExport, serviceExportsIn } from "./service-exports.ts";
import { chartEngine } from "./helm/chart-engine.ts";
import { declareProvisionally, finishCharts, type WaitingApp } from "./helm/waiting-app.ts";
import type { Engine, RenderedApp } from "./engine.ts";
import { ObjectsEngine } from "./objects-engine/objects-engine.ts";
import { type PlacedCluster, placeOn } from "./placed-clusters.ts";
import type { SetOptions } from "./set-engine/register-set.ts";
import { SetEngine } from "./set-engine/set-engine.ts";
import { defaultEngine, formerNames, withSetDefaults } from "./workload-defaults.ts";

// This runs on import, so that a program that has removed its last Workload is checked too.
checkAtExit();

/**
 * Describes the cluster that an app is rendered for. It is plain data, so the same context always renders the same
 * manifests.
 */
export interface AppContext {
  /** The cluster's name. */
  readonly name: string;
  /** The cluster's labels. */
  readonly labels: Readonly<Record<string, string>>;
  readonly profile: Profile;
  /** The desired number of pods of each service on this cluster: the number in the lock file, or 2. */
  readonly replicas: number;
}

export interface WorkloadArgs {
  /** The clusters to deploy to. With a lock file, the app runs only on those that it is placed on. */
  readonly clusters: readonly Cluster[];
  /** Adds the app's constructs to the chart. It is called once for each cluster, and must not `await` before it adds one. */
  readonly app: (chart: Chart, context: AppContext) => void;
  /**
   * The app's namespace. Unless `create` is false, keelson creates it with the Pod Security level `podSecurity`, or else
   * that of the cluster's profile.
   * @default - a new namespace with the Workload's name
   * @see https://kubernetes.io/docs/concepts/security/pod-security-standards/
   */
  readonly namespace?: {
    readonly name: string;
    readonly create?: boolean;
    readonly podSecurity?: PodSecurityLevel;
  };
  /**
   * How objects are applied. With "objects", each object is its own Pulumi resource. With "set", each cluster has one
   * resource for the whole app, which keelson applies itself and tracks in an inventory in the cluster.
   * @default - "set" for new Workloads of a project with `keelson:defaults: recommended`, otherwise "objects"
   */
  readonly engine?: "objects" | "set";
  /**
   * The ClusterSet to which the app exports Services and from which it imports them. Exports over node ports require
   * one. @default - none
   */
  readonly clusterSet?: ClusterSet;
  /**
   * Allows the deletion of data that is not retained: PersistentVolumeClaims, objects that own such claims, and CRDs
   * that have custom resources of other apps. To remove the whole Workload, first run `pulumi up` with this set to
   * true.
   * @default false
   */
  readonly allowRemoval?: boolean;
  /**
   * Whether `pulumi up` waits until all objects are ready, Jobs have completed and canaries are promoted. The "objects"
   * engine always waits for the built-in kinds, so it rejects `false`.
   * @default - with the "set" engine: true with the recommended defaults and no `set.lock`, otherwise false
   */
  readonly wait?: boolean;
  /** Options of the "set" engine. @default {} */
  readonly set?: SetOptions;
}

/** The addresses of a Workload's Services, by cluster name and then by Service name. */
export type Addresses = Readonly<Record<string, Readonly<Record<string, ServiceAddress>>>>;

const argsSchema = properties<WorkloadArgs>({
  clusters: true,
  app: true,
  engine: true,
  clusterSet: true,
  allowRemoval: true,
  wait: true,
  namespace: properties<WorkloadArgs["namespace"]>({ name: true, create: true, podSecurity: true }),
  set: properties<SetOptions>({
    store: true,
    lock: true,
    waves: true,
    rollout: true,
    adopt: true,
    drift: true,
    force: true,
    ignore: true,
    wait: true,
    maxUnreachable: true,
    timeoutSeconds: true,
    health: true,
    allowRemoval: true,
  }),
});

/**
 * Deploys an app to one or more clusters. No resource is registered unless the app is valid for all of them. The
 * resource option `customTimeouts` applies to each object or, with the "set" engine, to each cluster.
 *
 * @example
 * const shop = new Workload("shop", {
 *   clusters: [edge],
 *   app: (chart) => {
 *     new WebService(chart, "web", { image: "ghcr.io/acme/web:1.4.2", port: 8080, health: { ready: "/readyz" } });
 *   },
 * });
 * export const addresses = shop.addresses;
 * @throws KeelsonError KEELSON_INVALID_CONSTRUCT with the findings of all clusters, KEELSON_NOT_SUPPORTED if the engine
 * does not support an option, or KEELSON_INVALID_INPUT
 */
export class Workload extends pulumi.ComponentResource {
  readonly addresses: pulumi.Output<Addresses>;
  readonly #name: string;
  readonly #args: WorkloadArgs;
  readonly #engine: Engine;
  readonly #shared: Required<Pick<RenderedApp, "formerNames" | "timeouts">>;
  readonly #renders = new Map<string, unknown>();
  /** Set if the resources are registered only after the constructor has returned. */
  readonly #registered: Promise<unknown> | undefined;

  constructor(name: string, args: WorkloadArgs, options?: pulumi.ComponentResourceOptions) {
    rejectUnknownArguments("Workload", name, args, argsSchema);
    super("keelson:index:Workload", name, {}, options);
    this.#name = name;
    this.#args = args;
    this.#shared = {
      formerNames: formerNames(options),
      timeouts: options?.customTimeouts === undefined ? {} : { customTimeouts: options.customTimeouts },
    };
    this.#engine = engineFor(name, args, this, this.#shared.formerNames);
    const built = placeOn(name, args.clusters, this.#engine.lock).map((each) => this.#build(each));
    if (this.#engine instanceof SetEngine && built[0] !== undefined)
      this.#engine.declareProbes(built[0].namespace);
    if (built.some(({ charts }) => charts.length > 0)) {
      const deployed = this.#deployLater(built);
      this.#registered = deployed;
      this.addresses = pulumi.output(deployed.then(({ addresses }) => addresses));
      this.registerOutputs(deployed);
      return;
    }
    const rendered = this.#render(built);
    for (const { cluster, plan, late } of rendered)
      declareImages({ name, resource: this }, cluster.name, plan.objects, late);
    if (collectedNeeds() !== undefined) {
      // `keelson bundle create` needs only the images. The engines would read the cluster and write to the release store.
      this.addresses = pulumi.output(pulumi.unknown) as unknown as pulumi.Output<Addresses>;
      return;
    }
    const outputs = this.#deploy(rendered);
    this.addresses = outputs.addresses;
    this.registerOutputs(outputs);
  }

  /** Pulumi waits for this before it lists the children that a `dependsOn` on the Workload stands for. */
  protected override async initialize(): Promise<object> {
    // The base class calls this before the constructor has run.
    await Promise.resolve();
    await this.#registered;
    return {};
  }

  /** Other components are told now what they may need to know before the clusters have answered. */
  async #deployLater(built: readonly BuiltApp[]): Promise<WorkloadOutputs> {
    for (const app of built) {
      const { workload, namespace, cluster, isWanted } = app;
      const set = this.#engine instanceof SetEngine && { set: inventoryFor(workload, namespace) };
      const objects = declareProvisionally({ ...app, ...set });
      declareImages({ name: workload, resource: this }, cluster.name, objects, app.late);
      if (isWanted) this.#args.clusterSet?.claim(workload, serviceExportsIn(cluster, objects));
    }
    await Promise.all(built.map(finishCharts));
    return this.#deploy(this.#render(built));
  }

  #deploy(rendered: readonly CheckedApp[]): WorkloadOutputs {
    const exports = this.#claimExports(rendered);
    const { services, outputs } = this.#engine.deploy(rendered);
    const addresses = pulumi.output(mapValues(services, (each) => mapValues(each, ({ address }) => address)));
    this.#connect(exports, services);
    return { addresses, ...outputs };
  }

  #build({ cluster, replicas, isWanted }: PlacedCluster<Cluster>): BuiltApp {
    const { namespace = { name: this.#name } }: Pick<WorkloadArgs, "namespace"> = this.#args;
    const late = new LateValues(cluster.digestKey);
    const app = new App({ resolvers: [late] });
    const chart = new Chart(app, this.#name, { namespace: namespace.name, disableResourceNameHashes: true });
    const { name, labels } = cluster;
    const { podSecurity } = namespace;
    requireProfile(cluster);
    const profile = podSecurity === undefined ? cluster.profile : { ...cluster.profile, podSecurity };
    useProfile(app, profile);
    const charts: PendingChart[] = [];
    useChartEngine(
      app,
      chartEngine({
        cluster,
        late,
        parent: this,
        pending: charts,
        renders: this.#renders,
        runsHooksByPhase: this.#engine.runsHooksByPhase,
      }),
    );
    const set = this.#args.clusterSet?.contextOf(this.#name, cluster);
    if (set !== undefined) useClusterSet(app, set);
    const define: (chart: Chart, context: AppContext) => unknown = this.#args.app;
    const returned = define(chart, { name, labels, profile, replicas });
    return {
      ...this.#shared,
      workload: this.#name,
      namespace: namespace.name,
      parent: this,
      allowRemoval: this.#args.allowRemoval ?? false,
      cluster,
      isWanted,
      late,
      complete: assertComplete(this.#name, app, returned),
      app,
      charts,
      ownNamespace: namespace.create === false ? undefined : namespaceObject(namespace.name, profile),
    };
  }

  /** @throws KeelsonError KEELSON_INVALID_CONSTRUCT with the findings of all clusters */
  #render(built: readonly BuiltApp[]): readonly CheckedApp[] {
    const isLevelExplicit = this.#args.namespace?.podSecurity !== undefined;
    const rendered = built.map(({ app, ownNamespace, ...rest }) => {
      const extra =
        ownNamespace === undefined ? [] : useWorkloadNamespace(app, ownNamespace, isLevelExplicit);
      return { ...rest, ...renderApp(app, rest.late, extra), imports: importsIn(app) };
    });
    this.#report(rendered.flatMap(({ findings }) => findings));
    return rendered;
  }

  /** Records the app's exports and imports in its ClusterSet, and returns the exports. */
  #claimExports(rendered: readonly CheckedApp[]): readonly ServiceExport[] {
    const { clusterSet } = this.#args;
    const wanted = rendered.filter(({ isWanted }) => isWanted);
    const exports = wanted.flatMap(({ cluster, plan }) => serviceExportsIn(cluster, plan.objects));
    const overNodePort = exports.find(({ cluster }) => cluster.profile.clusterSet === "nodePort");
    if (clusterSet === undefined && overNodePort !== undefined) {
      throw new KeelsonError(
        "KEELSON_INVALID_INPUT",
        `Cannot deploy workload "${this.#name}": it exports Service "${overNodePort.name}", but has no clusterSet`,
        { fix: "Pass a ClusterSet as the Workload's clusterSet, or remove the export" },
      );
    }
    clusterSet?.claim(this.#name, exports);
    clusterSet?.noteImports(
      this.#name,
      wanted.flatMap(({ imports }) => imports),
    );
    return exports;
  }

  #report(findings: readonly Finding[]): void {
    const errors = findings.filter(({ severity }) => severity === "error");
    const warnings = findings.filter(({ severity }) => severity === "warning");
    if (errors.length > 0) {
      throw new KeelsonError(
        "KEELSON_INVALID_CONSTRUCT",
        `Cannot deploy workload "${this.#name}": its app is not valid\n${describeDistinctFindings(errors)}`,
      );
    }
    if (warnings.length > 0) void pulumi.log.warn(describeWarnings(warnings), this);
  }

  #connect(exports: readonly ServiceExport[], services: Readonly<Record<string, Services>>): void {
    for (const each of exports) {
      const spec = services[each.cluster.name]?.[each.name]?.spec;
      if (spec !== undefined) this.#args.clusterSet?.connect(each, spec);
    }
  }
}

type WorkloadOutputs = pulumi.Inputs & Pick<Workload, "addresses">;

interface BuiltApp extends WaitingApp {
  readonly isWanted: boolean;
  /** The Namespace that the Workload creates. */
  readonly ownNamespace: KubeObject | undefined;
}

interface CheckedApp extends RenderedApp {
  readonly isWanted: boolean;
  readonly findings: readonly Finding[];
  readonly imports: readonly ClusterSetService[];
}

/** Chooses a Workload's engine, and gives it the options that apply to it. */
function engineFor(
  name: string,
  args: WorkloadArgs,
  parent: pulumi.Resource,
  former: readonly string[],
): Engine {
  const { engine = defaultEngine((stored) => [name, ...former].includes(stored)), set, allowRemoval } = args;
  // oxlint-disable-next-line typescript/no-deprecated -- earlier programs set it
  const names = { wait: args.wait, "set.wait": set?.wait };
  const wait = renamed(names, "set.wait", "wait", `deploy workload "${name}"`);
  if (engine === "set") {
    const options = { ...set, ...(allowRemoval === true && { allowRemoval }) };
    return new SetEngine(name, withSetDefaults(options, wait), parent, former);
  }
  if (set !== undefined) throw needsSetEngine(name, 'the options in "set" do not apply', "set");
  if (wait === false) throw needsSetEngine(name, "wait: false does not apply", "wait");
  return new ObjectsEngine(name, allowRemoval ?? false, parent);
}

/** An async `app` is rendered at its first `await`. What it adds later would be missing, and so be deleted. */
export async function assertComplete(workload: string, app: App, returned: unknown): Promise<void> {
  if (!(returned instanceof Promise)) return;
  const rendered = app.node.findAll().length;
  await returned;
  if (app.node.findAll().length === rendered) return;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot deploy workload "${workload}": its app function adds constructs after an await`,
    {
      fix: "Await the value before you create the Workload, or pass it to the construct with late()",
    },
  );
}

/** Node runs programs without type checking. */
export function requireProfile({
  name,
  profile,
}: Pick<Cluster, "name"> & Partial<Pick<Cluster, "profile">>): void {
  if (profile !== undefined) return;
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot deploy to cluster "${name}": it has no profile`, {
    fix: 'Give it one with its Kubernetes version, such as profile: { kubernetes: "1.35" }',
  });
}

function importsIn(app: App): readonly ClusterSetService[] {
  return app.node
    .findAll()
    .flatMap((construct) => (construct instanceof Application ? construct.imports : []));
}

/** The Namespace that a workload creates. */
export function namespaceObject(name: string, { podSecurity = "restricted" }: Profile): KubeObject {
  const level = "pod-security.kubernetes.io";
  const labels = {
    "app.kubernetes.io/managed-by": "keelson",
    [`${level}/enforce`]: podSecurity,
    [`${level}/warn`]: podSecurity,
    [`${level}/audit`]: podSecurity,
  };
  return { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } };
}

function needsSetEngine(name: string, cause: string, property: string): KeelsonError {
  return new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot deploy workload "${name}": ${cause} to the "objects" engine`,
    { fix: `Add engine: "set", or remove the "${property}" property` },
  );
}
