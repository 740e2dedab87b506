import { type ApiObject, type Chart, JsonPatch } from "cdk8s";
import type { Exception, Late } from "../../constructs/index.ts";
import { KeelsonError } from "../../internal/errors.ts";
import type { ImageName } from "../images.ts";
import type { CloudTarget } from "./target.ts";
import { controlPlaneLabel } from "../../internal/names/platform-constants.ts";

/** What keelson installs on one cloud. */
export interface Vendor {
  readonly loadBalancer: VendorChart | VendorImages;
  readonly storage: (VendorChart | VendorImages) & {
    /** The name of the CSI driver. */
    readonly driver: string;
    /** The parameters of the standard StorageClass. */
    readonly parameters: Readonly<Record<string, string>>;
  };
}

/** A released chart of a cloud's controller. */
export interface VendorChart {
  readonly repo: string;
  readonly chart: string;
  readonly version: string;
  readonly values: (install: Installation) => Readonly<Record<string, unknown>>;
  /** Changes what the chart has no value for. @default - nothing */
  readonly patch?: (objects: readonly ApiObject[]) => void;
  /** Whether its DaemonSets run on the workers with a token that may change Nodes. @default false */
  readonly hasNodeWriters?: boolean;
  /** Findings that are expected with these values. @default - none */
  readonly allow?: readonly Exception[];
  /** The namespace of its pods, if the chart ignores the release's. @default - the add-on's */
  readonly namespace?: string;
}

/** A controller for which the vendor publishes images, but no chart. */
export interface VendorImages {
  /** By the name under which `platform.cloud` overrides them. */
  readonly images: Readonly<Record<string, ImageName>>;
  readonly render: (chart: Chart, image: (name: string) => ImageName, install: Installation) => void;
}

/** What the values of a chart depend on. */
export interface Installation extends Pick<CloudTarget, "clusterName" | "region"> {
  readonly namespace: string;
  /** The cluster's Kubernetes minor, such as `1.35`, if it is known. */
  readonly kubernetes: string | undefined;
  /** For the pods that read the Secret, so that they restart when it changes. */
  readonly podAnnotations: Readonly<Record<string, Late<string>>>;
}

/** The Secret with a controller's credentials and configuration, in the add-on's namespace. */
export const settingsSecret = "cloud-settings";

/** Keeps a controller, and so its credentials, off the workers. */
export const onControlPlane = {
  nodeSelector: { [controlPlaneLabel]: "" },
  tolerations: [{ key: controlPlaneLabel, operator: "Exists", effect: "NoSchedule" }],
} as const;

/** The newest release that is not for a later Kubernetes minor, because a controller must not be newer than the API. */
export function releaseFor(kubernetes: string | undefined, releases: readonly [string, ...string[]]): string {
  const minorOf = (version: string): number => Number(version.split(".")[1]);
  return (
    releases.findLast((release) => minorOf(release) <= minorOf(kubernetes ?? releases[0])) ?? releases[0]
  );
}

/**
 * The chart's only object of a kind.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if the program's overrides have removed it or added another
 */
export function onlyObject(objects: readonly ApiObject[], kind: string): ApiObject {
  const [found, ...others] = objects.filter((object) => object.kind === kind);
  if (found !== undefined && others.length === 0) return found;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot configure the cloud's chart: it must render exactly one ${kind}`,
    { fix: "Check chart, version and values in platform.cloud" },
  );
}

interface PodVolumes {
  readonly volumes?: readonly { readonly name: string }[];
}

/** Gives a volume in the pods of a Deployment or DaemonSet another source, if they have that volume. */
export function replaceVolume(workload: ApiObject, name: string, source: object): void {
  const { spec } = workload.toJson() as {
    readonly spec?: { readonly template?: { readonly spec?: PodVolumes } };
  };
  const index = (spec?.template?.spec?.volumes ?? []).findIndex((volume) => volume.name === name);
  if (index !== -1)
    workload.addJsonPatch(JsonPatch.replace(`/spec/template/spec/volumes/${index}`, { name, ...source }));
}
