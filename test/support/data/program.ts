import * as pulumi from "@pulumi/pulumi";
import { ApiObject, type ApiObjectProps, type Chart, JsonPatch } from "cdk8s";
// Earlier releases lack some of the constructs, and a named import would fail with their sources.
import * as constructs from "../../../constructs/index.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { type Cluster, ExistingCluster, Workload } from "../../../stacks/index.ts";
import { widgetDefinition } from "../delivery/objects.ts";

/** A program with apps that hold data, as JSON. */
export interface Program {
  readonly cluster: {
    readonly name: string;
    readonly clusterId?: string;
    /** Whether the stack destroys the cluster, after its objects, as it does a managed one. */
    readonly isOwn?: boolean;
  };
  readonly workloads: readonly App[];
}

export interface App {
  readonly name: string;
  readonly engine: "objects" | "set";
  readonly items: readonly Item[];
  /** @default - its name */
  readonly namespace?: string | undefined;
  /** Whether it has a parent, as the add-ons of `platform:` and of `new Platform()` have different ones. */
  readonly isNested?: boolean;
  /** Whether something else creates its namespace. */
  readonly borrows?: boolean;
  readonly allowRemoval?: boolean;
  readonly adopts?: boolean;
  readonly wait?: boolean;
  /** The names of earlier Workloads. */
  readonly dependsOn?: readonly string[];
  /** More objects, which the engine waits for as usual. */
  readonly objects?: readonly KubeObject[];
  /** Pairs of these objects, as `Kind/name`. The first depends on the second. */
  readonly dependencies?: readonly (readonly [string, string])[];
}

export interface Item {
  readonly name: string;
  /**
   * A `Volume`, `StatefulService` or `Postgres` construct; a "claim" as a Helm chart renders it; a "database" custom resource whose operator
   * creates a claim; the "operator" CRD of the Widgets that other people create; a Widget; or a ConfigMap.
   */
  readonly kind:
    | "volume"
    | "stateful"
    | "postgres"
    | "claim"
    | "database"
    | "operator"
    | "widget"
    | "settings";
  /** For the constructs. */
  readonly whenDeleted?: "Retain" | "Delete";
  readonly size?: `${number}Gi`;
  readonly storageClass?: string;
}

/** Declares the program's resources. It also runs with the sources of earlier releases. */
export function declareProgram(
  { cluster: { isOwn, name, ...rest }, workloads }: Program,
  kubeconfig: string,
): void {
  const hasPostgres = workloads.some(({ items }) => items.some(({ kind }) => kind === "postgres"));
  const existing = new ExistingCluster(isOwn ? `${name}-access` : name, {
    kubeconfig,
    profile: { kubernetes: "1.35", ...(hasPostgres && { postgres: { namespace: "cnpg", backups: true } }) },
    ...rest,
  });
  const cluster = isOwn ? ownCluster(name, existing) : existing;
  const declared = new Map<string, Workload>();
  for (const app of workloads) {
    const { name, engine, items, namespace, borrows, isNested, allowRemoval, adopts, wait } = app;
    const args = {
      clusters: [cluster],
      engine,
      ...(allowRemoval === true && { allowRemoval }),
      ...(namespace !== undefined && { namespace: { name: namespace, create: borrows !== true } }),
      ...(engine === "set" && adopts === true && { set: { adopt: "always" as const } }),
      ...(wait !== undefined && { wait }),
      app: (chart: Chart) => {
        for (const item of items) add(chart, item);
        // Nothing binds claims or runs pods here.
        for (const object of chart.node.findAll().filter((each) => ApiObject.isApiObject(each)))
          skipAwait(object);
        addObjects(chart, app);
      },
    };
    const options = {
      ...(isNested && { parent: new pulumi.ComponentResource("test:index:Team", name) }),
      ...(app.dependsOn && { dependsOn: app.dependsOn.flatMap((each) => declared.get(each) ?? []) }),
    };
    declared.set(name, new Workload(name, args, options));
  }
}

function addObjects(chart: Chart, { objects = [], dependencies = [] }: App): void {
  const idOf = (reference: string): string => reference.replace("/", "-");
  for (const object of objects)
    new ApiObject(chart, idOf(`${object.kind}/${object.metadata.name}`), object as ApiObjectProps);
  for (const [later, earlier] of dependencies)
    chart.node.findChild(idOf(later)).node.addDependency(chart.node.findChild(idOf(earlier)));
}

function ownCluster(name: string, access: Cluster): Cluster {
  const { labels, kubeconfig, profile, clusterId, nodeAddresses, digestKey } = access;
  const destroyedWith = new pulumi.ComponentResource("keelson:index:TestCluster", name);
  const same = { labels, kubeconfig, profile, clusterId, nodeAddresses, digestKey };
  return { ...same, name, provider: access.provider, deletedWith: undefined, destroyedWith };
}

function add(chart: Chart, item: Item): unknown {
  const { name, kind, whenDeleted = "Retain", size = "1Gi", storageClass = "standard" } = item;
  const metadata = { name };
  switch (kind) {
    case "volume":
      return new constructs.Volume(chart, name, { size, storageClass, whenDeleted });
    case "stateful":
      return new constructs.StatefulService(chart, name, {
        image: "ghcr.io/acme/db:1.4.2",
        port: 5432,
        health: { ready: "/readyz" },
        access: { from: ["namespace"] },
        volumes: { data: { path: "/data", size, storageClass } },
        retention: { whenDeleted },
      });
    case "postgres":
      return new constructs.Postgres(chart, name, {
        version: 17,
        size,
        storageClass,
        whenDeleted,
        backup: { to: "s3://backups/shop", credentials: "iam" },
      });
    case "claim":
      return new ApiObject(chart, name, { ...claim(name, size, storageClass), metadata });
    case "database":
      return new ApiObject(chart, name, {
        apiVersion: "db.example.org/v1",
        kind: "Database",
        metadata,
        spec: { size },
      });
    case "operator":
      return new ApiObject(chart, name, widgetDefinition() as ApiObjectProps);
    case "widget":
      return new ApiObject(chart, name, { apiVersion: "example.org/v1", kind: "Widget", metadata });
    case "settings":
      return new ApiObject(chart, name, { apiVersion: "v1", kind: "ConfigMap", metadata, data: { size } });
  }
}

/** A PersistentVolumeClaim without a namespace. */
export function claim(name: string, storage = "1Gi", storageClassName = "standard") {
  const spec = { accessModes: ["ReadWriteOnce"], storageClassName, resources: { requests: { storage } } };
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name }, spec };
}

function skipAwait(object: ApiObject): void {
  if (!["PersistentVolumeClaim", "StatefulSet", "Service", "Cluster"].includes(object.kind)) return;
  const { annotations } = (object.toJson() as { metadata: { annotations?: object } }).metadata;
  object.addJsonPatch(
    JsonPatch.add("/metadata/annotations", { ...annotations, "pulumi.com/skipAwait": "true" }),
  );
}
