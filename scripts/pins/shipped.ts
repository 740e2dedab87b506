import { releases as postgresReleases, standardImage } from "../../constructs/postgres/cluster.ts";
import { resticImage } from "../../constructs/workloads/volume-backup/restic.ts";
import { type AnyArtifact, downloadedVersionOf } from "../../internal/toolchain/artifact.ts";
import { bundleBinaries } from "../../internal/toolchain/bundle/contents.ts";
import { hasModule } from "../../internal/toolchain/go-module.ts";
import {
  extraImageNames,
  extraImageRecipe,
  type ImageRecipe,
  imageRecipes,
} from "../../internal/toolchain/image-recipes.ts";
import { releaseOfTag } from "../../internal/toolchain/pinned-image.ts";
import type { CondaPackage } from "../../internal/toolchain/source-build/conda-forge.ts";
import { sopsArtifact, toolArtifact, tools } from "../../internal/toolchain/tools.ts";
import { kubernetesVersions, releaseOf } from "../../internal/toolchain/versions.ts";
import type { Vendor } from "../../platform/cloud/vendor.ts";
import { vendors } from "../../platform/cloud/vendors.ts";
import { resticArtifact } from "../../test/tools/restic-image.ts";
import { sparkOperatorArtifact } from "../../test/tools/spark-operator.ts";

/** An official image or binary that users get. */
export interface Shipped {
  /** The component, which may have several images and binaries. */
  readonly name: string;
  readonly version: string;
  /** The release that the tests run in its place; undefined if they run none that keelson chooses. */
  readonly tested: string | undefined;
  readonly image?: string;
  /** Whether only the image's existence is checked. keelson then records neither its digest nor its Dockerfile. */
  readonly isUnpinned?: boolean;
  readonly binaries?: AnyArtifact;
  /** Whether the binaries run on the user's computer, not on hosts. */
  readonly isTool?: boolean;
}

/**
 * Every image and binary whose version keelson chooses, read from the code that installs it. Where the tested release
 * differs, docs/development/toolchain.md must give the reason.
 */
export function shipped(): readonly Shipped[] {
  const releases = kubernetesVersions.map(releaseOf);
  const recipes = [...releases.flatMap(imageRecipes), ...extraImageNames.map(extraImageRecipe)];
  const ofHosts = [...releases.flatMap((release) => bundleBinaries(release)), ...recipes];
  const ofTools = [...tools.map(toolArtifact), sopsArtifact()];
  return [
    ...ofHosts.flatMap(({ artifact }) => download(artifact)),
    ...ofTools.flatMap(download).map((each) => ({ ...each, isTool: true })),
    ...recipes.filter(({ isPublic }) => isPublic).map(recipeImage),
    image("restic", resticImage, resticArtifact()),
    ...unpinnedImages().map((each) => ({ ...each, isUnpinned: true })),
  ];
}

/** The cloud vendors' Helm charts whose version keelson chooses. */
export function shippedCharts(): readonly Pick<Shipped, "name" | "version">[] {
  return vendorParts().flatMap((part) =>
    "chart" in part ? { name: part.chart, version: part.version } : [],
  );
}

function vendorParts(): readonly Vendor[keyof Vendor][] {
  return Object.values(vendors).flatMap(({ loadBalancer, storage }) => [loadBalancer, storage]);
}

/** PostgreSQL's tags move with each rebuild, and a cloud vendor need not publish for both architectures. */
function unpinnedImages(): readonly Shipped[] {
  const ofVendors = vendorParts().flatMap((part) => ("images" in part ? Object.values(part.images) : []));
  return [...Object.values(postgresReleases).map(standardImage), ...ofVendors].map((each) =>
    image(shortName(each), each),
  );
}

function download(binaries: AnyArtifact): readonly Shipped[] {
  if (binaries.download === undefined) return [];
  const version = downloadedVersionOf(binaries);
  return [{ name: binaries.name, version, tested: testedVersion(binaries), binaries }];
}

function recipeImage({ name, artifact, programs }: ImageRecipe): Shipped {
  if (Object.keys(programs).length === 0) return image(shortName(name), name);
  // Only the tests can build this one.
  return image(artifact.name, name, artifact.name === "spark-operator" ? sparkOperatorArtifact() : artifact);
}

function image(name: string, reference: string, built?: AnyArtifact): Shipped {
  return { name, version: releaseOfTag(reference), tested: built && testedVersion(built), image: reference };
}

function testedVersion(artifact: AnyArtifact): string | undefined {
  if ("wheel" in artifact) return artifact.version;
  const packaged: CondaPackage | undefined = artifact.condaForge;
  if (packaged !== undefined) return packaged.version ?? artifact.version;
  return hasModule(artifact) ? artifact.version : undefined;
}

function shortName(reference: string): string {
  return reference.slice(reference.lastIndexOf("/") + 1, reference.lastIndexOf(":"));
}
