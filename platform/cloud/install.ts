import type { Chart } from "cdk8s";
import { HelmChart, RawObject } from "../../constructs/index.ts";
import type { RenderContext } from "../add-on.ts";
import type { ImageName } from "../images.ts";
import { chartProps } from "../upstream-chart.ts";
import { confineNodePlugins } from "./node-plugins.ts";
import type { CloudAddOnKey, CloudChartOptions } from "./options.ts";
import type { CloudTarget } from "./target.ts";
import { type Installation, settingsSecret, type VendorChart, type VendorImages } from "./vendor.ts";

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
  const { objects } = new HelmChart(scope, vendor.chart, {
    ...chartProps(vendor, vendor.values(installation), options),
    allow: vendor.allow ?? [],
  });
  // A chart with invalid properties has no objects, and reports them itself.
  if (objects.length === 0) return;
  vendor.patch?.(objects);
  if (vendor.hasNodeWriters === true) confineNodePlugins(scope, objects);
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
