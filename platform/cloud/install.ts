import type { Chart } from "cdk8s";
import type { Profile } from "../../clusters/profile.ts";
import { HelmChart, type HelmChartProps, RawObject } from "../../constructs/index.ts";
import { isPlainObject } from "../../validation/is-record.ts";
import type { ImageName } from "../images.ts";
import type { CloudAddOnKey, CloudChartOptions } from "./options.ts";
import type { CloudTarget } from "./target.ts";
import { type Installation, settingsSecret, type VendorChart, type VendorImages } from "./vendor.ts";

/** The second argument with which a Workload calls an add-on's `render`. */
export interface RenderContext {
  readonly profile: Profile;
}

/** Adds a vendor's controller and its Secret to an add-on. */
export function install(
  scope: Chart,
  key: CloudAddOnKey,
  vendor: VendorChart | VendorImages,
  target: CloudTarget & Partial<RenderContext>,
): void {
  const { data, digest } = target.settings(key);
  const options: CloudChartOptions = target.options[key] ?? {};
  const namespace = ("chart" in vendor ? vendor.namespace : undefined) ?? scope.namespace ?? "";
  if (Object.keys(data).length > 0) {
    const metadata = { name: settingsSecret, namespace };
    new RawObject(scope, "settings", { apiVersion: "v1", kind: "Secret", metadata, stringData: data });
  }
  const installation: Installation = {
    clusterName: target.clusterName,
    region: target.region,
    namespace,
    kubernetes: target.profile?.kubernetes,
    podAnnotations: { "keelson.dev/settings-digest": digest },
  };
  if ("images" in vendor) {
    const images = { ...vendor.images, ...options.images };
    vendor.render(scope, (name) => images[name] as ImageName, installation);
    return;
  }
  const values = merge(vendor.values(installation), options.values ?? {});
  const { objects } = new HelmChart(scope, vendor.chart, {
    ...sourceOf(vendor, options),
    values,
    allow: vendor.allow ?? [],
  });
  // A chart with invalid properties has no objects, and reports them itself.
  if (objects.length > 0) vendor.patch?.(objects);
}

/** The options that `install` would ignore, each with the reason. */
export function inapplicableOptions(
  vendor: VendorChart | VendorImages,
  options: CloudChartOptions = {},
): readonly (readonly [option: string, reason: string])[] {
  if ("chart" in vendor)
    return options.images === undefined ? [] : [["images", "the chart takes its images from values"]];
  const known = Object.keys(vendor.images);
  return [
    ...(["chart", "repo", "version", "values"] as const)
      .filter((option) => options[option] !== undefined)
      .map((option) => [option, "the vendor publishes no chart"] as const),
    ...Object.keys(options.images ?? {})
      .filter((name) => !known.includes(name))
      .map((name) => [`images.${name}`, `the containers are ${known.join(", ")}`] as const),
  ];
}

function sourceOf(
  pinned: VendorChart,
  { chart, repo, version }: CloudChartOptions,
): Pick<HelmChartProps, "chart" | "repo" | "version"> {
  if (chart === undefined)
    return { chart: pinned.chart, repo: repo ?? pinned.repo, version: version ?? pinned.version };
  const isRemote = repo !== undefined || chart.startsWith("oci://");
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
