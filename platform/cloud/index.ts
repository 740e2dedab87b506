import type { Chart } from "cdk8s";
import type { StorageOffer } from "../../clusters/profile.ts";
import { profileOf } from "../../constructs/core/profile.ts";
import { HelmChart, type HelmChartProps, RawObject } from "../../constructs/index.ts";
import { KeelsonError } from "../../errors.ts";
import { isPlainObject } from "../../validation/is-record.ts";
import { dependingOn, oneOf } from "../../validation/schema.ts";
import type { AddOn, AddOnPlan, PlatformContext } from "../add-on.ts";
import { defaultClassAnnotation } from "../storage/default-class.ts";
import type { CloudAddOnKey, CloudChartOptions } from "./options.ts";
import type { CloudTarget } from "./target.ts";
import { settingsSecret, type Vendor, type VendorChart } from "./vendor.ts";
import { vendors } from "./vendors.ts";

/** The name of the standard StorageClass, and the prefix of the others. */
export const cloudStorageClass = "keelson-cloud";

/** Lets a program set an add-on to `"cloud"`, which installs the cloud vendor's controller in its place. */
export function orCloud<Options extends object>(key: CloudAddOnKey, own: AddOn<Options>): AddOn<Options> {
  const isCloud = (options: unknown): boolean => options === "cloud";
  return {
    ...own,
    schema: dependingOn((value) => (typeof value === "string" ? oneOf("cloud") : own.schema)),
    validate: (options, scope) => (isCloud(options) ? [] : (own.validate?.(options, scope) ?? [])),
    plan: (options, context) => (isCloud(options) ? planCloud(key, context) : own.plan(options, context)),
  };
}

function planCloud(
  key: CloudAddOnKey,
  context: PlatformContext & { readonly cloud?: CloudTarget | undefined },
): AddOnPlan {
  const { cloud: target } = context;
  const vendor = target && vendors[target.cloud];
  if (target === undefined || vendor === undefined) {
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      `Cannot install platform.${key}: "cloud" works only in the platform property of a cluster on cloud machines`,
      {
        fix: "Move it there. A managed cluster already has the cloud's load balancers. On other clusters, install the vendor's chart with HelmChart",
      },
    );
  }
  // The kubelet pulls the vendors' images. Their pods use the host's network or devices.
  const common = { images: [], podSecurity: "privileged", apiGroups: [] } as const;
  if (key === "loadBalancer") {
    const render = (chart: Chart): void => {
      install(chart, key, vendor.loadBalancer, target);
    };
    return { ...common, name: "load-balancer", profile: {}, render };
  }
  const classes = classesOf(vendor, target);
  return {
    ...common,
    name: "storage",
    profile: { storage: Object.fromEntries(classes.map(({ intent, name }) => [intent, offerOf(name)])) },
    render: (chart) => {
      install(chart, key, vendor.storage, target);
      for (const each of classes) addStorageClass(chart, each, vendor.storage.driver, context);
    },
  };
}

function install(scope: Chart, key: CloudAddOnKey, vendor: VendorChart, target: CloudTarget): void {
  const { data, digest } = target.settings(key);
  const options = target.options[key] ?? {};
  if (Object.keys(data).length > 0) {
    const metadata = { name: settingsSecret };
    new RawObject(scope, "settings", { apiVersion: "v1", kind: "Secret", metadata, stringData: data });
  }
  const values = vendor.values({
    clusterName: target.clusterName,
    region: target.region,
    namespace: scope.namespace ?? "",
    kubernetes: profileOf(scope).kubernetes,
    podAnnotations: { "keelson.dev/settings-digest": digest },
  });
  const { objects } = new HelmChart(scope, vendor.chart, {
    ...sourceOf(vendor, options),
    values: merge(values, options.values ?? {}),
  });
  // A chart with invalid properties has no objects, and reports them itself.
  if (objects.length > 0) vendor.patch?.(objects);
}

function sourceOf(
  pinned: VendorChart,
  { chart, repo, version }: CloudChartOptions,
): Pick<HelmChartProps, "chart" | "repo" | "version"> {
  if (chart === undefined)
    return { chart: pinned.chart, repo: repo ?? pinned.repo, version: version ?? pinned.version };
  const isRemote = repo !== undefined || (typeof chart === "string" && chart.startsWith("oci://"));
  const wanted = version ?? (isRemote ? pinned.version : undefined);
  return { chart, ...(repo !== undefined && { repo }), ...(wanted !== undefined && { version: wanted }) };
}

type Values = Readonly<Record<string, unknown>>;

/** Merges as Helm merges values files. */
function merge(base: Values, overrides: Values): Values {
  const entries = Object.entries(overrides).map(([key, value]) => {
    const former = base[key];
    return [key, isPlainObject(former) && isPlainObject(value) ? merge(former, value) : value] as const;
  });
  return { ...base, ...Object.fromEntries(entries) };
}

interface CloudClass {
  readonly intent: string;
  readonly name: string;
  readonly parameters: Readonly<Record<string, string>>;
}

function classesOf({ storage }: Vendor, { options }: CloudTarget): readonly CloudClass[] {
  return Object.entries({ standard: {}, ...options.storage?.classes }).map(([intent, parameters]) => ({
    intent,
    name: intent === "standard" ? cloudStorageClass : `${cloudStorageClass}-${intent}`,
    parameters: { ...storage.parameters, ...parameters },
  }));
}

function offerOf(storageClass: string): StorageOffer {
  return { storageClass, accessModes: ["ReadWriteOnce", "ReadWriteOncePod"], expandable: true };
}

function addStorageClass(
  chart: Chart,
  { intent, name, parameters }: CloudClass,
  provisioner: string,
  { canBeDefaultClass }: PlatformContext,
): void {
  const isDefault = intent === "standard" ? ((canBeDefaultClass?.(name) ?? "true") as string) : "false";
  new RawObject(chart, name, {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name, annotations: { [defaultClassAnnotation]: isDefault } },
    provisioner,
    ...(Object.keys(parameters).length > 0 && { parameters }),
    // A volume belongs to one zone, so it is created only once the scheduler has chosen a node.
    volumeBindingMode: "WaitForFirstConsumer",
    allowVolumeExpansion: true,
    reclaimPolicy: "Delete",
  });
}
