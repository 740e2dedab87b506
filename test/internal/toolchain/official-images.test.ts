import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { imageKeys } from "../../../platform/images.ts";
import type { CondaPackage } from "../../../internal/toolchain/source-build/conda-forge.ts";
import {
  extraImageNames,
  extraImageRecipe,
  imageRecipes,
  isBuildable,
} from "../../../internal/toolchain/image-recipes.ts";
import { officialImage, officialImages } from "../../../internal/toolchain/official-images.ts";
import { releaseOfTag } from "../../../internal/toolchain/pinned-image.ts";
import { kubernetesVersions, releaseOf } from "../../../internal/toolchain/versions.ts";
import { shipped } from "../../../scripts/pins/shipped.ts";

const recipes = [
  ...kubernetesVersions.flatMap((version) => imageRecipes(releaseOf(version))),
  ...extraImageNames.map(extraImageRecipe).filter(({ isPublic }) => isPublic),
];
const images = shipped().flatMap(({ image, isUnpinned = false }) => (isUnpinned ? [] : (image ?? [])));
const split = (name: string): readonly [repository: string, tag: string] => [
  name.slice(0, name.lastIndexOf(":")),
  name.slice(name.lastIndexOf(":") + 1),
];

describe("The records of official images", () => {
  it("cover every pinned release: read the new Dockerfile before you add a release to its record", () => {
    const unread = images.filter((name) => {
      const release = `${releaseOfTag(split(name)[1])}.`;
      return !officialImage(name)?.releases.some((read) => release.startsWith(`${read}.`));
    });

    assert.deepEqual([...new Set(unread)], []);
  });

  it("are all in use", () => {
    const used = new Set(images.map((name) => split(name)[0]));

    assert.deepEqual([...used].toSorted(), Object.keys(officialImages).toSorted());
  });

  it("name only binaries that the build makes", () => {
    for (const { name, programs, artifact } of recipes.filter((each) => each.artifact.files.length > 0))
      for (const binary of Object.keys(programs)) assert.ok(artifact.files.includes(binary), name);
  });

  it("make a built CoreDNS run as the official one's non-root user", () => {
    const coredns = recipes.find(({ name }) => name.includes("/coredns:"));

    assert.equal(coredns?.config.User, "65532:65532");
  });

  it("agree with the guide on each add-on's image and tested version", () => {
    const guide = readFileSync(new URL("../../../docs/guides/platform.md", import.meta.url), "utf8");

    for (const [key, image] of Object.entries(imageKeys)) {
      const { name, artifact, programs } = extraImageRecipe(image);
      const row = guide.split("\n").find((line) => line.startsWith(`| \`${key}\` | \`${name}\` |`));
      const taken: CondaPackage | undefined = artifact.condaForge;
      assert.ok(row, `The guide has no row for ${key} with ${name}`);
      if (isBuildable(image) && Object.keys(programs).length > 0)
        assert.ok(row.includes(` | ${taken?.version ?? artifact.version} |`), row);
    }
  });
});
