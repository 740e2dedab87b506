import assert from "node:assert/strict";
import {
  compareVersions,
  findRelease,
  isBuildable,
  newestKubernetes,
  upgradePath,
} from "../../clusters/kubernetes-versions.ts";

const releases = ["1.34.4", "1.35.4", "1.36.3", "1.37.1"];

describe("the order of versions", () => {
  it("follows their numbers, whatever suffix an image's tag or a vendor's kubelet adds", () => {
    const ordered = ["1.9.12", "1.35.4", "1.35.12", "1.36.0", "3.6.14"];
    const suffixes = ["", "-0", "+fips.1", "-eks-4f2a1c", "-gke.1200"];
    const all = ordered.flatMap((version, rank) =>
      suffixes.map((suffix) => [version + suffix, rank] as const),
    );
    for (const [one, rank] of all)
      for (const [other, otherRank] of all)
        assert.equal(Math.sign(compareVersions(one, other)), Math.sign(rank - otherRank), `${one}, ${other}`);
  });
});

describe("the way of a cluster to another version", () => {
  it("leads through every minor, and through no other patch of its own", () => {
    assert.deepEqual(upgradePath("1.35.2", "1.35.4", releases), ["1.35.4"]);
    assert.deepEqual(upgradePath("1.35.4", "1.36.3", releases), ["1.36.3"]);
    assert.deepEqual(upgradePath("1.34.4", "1.37.0", releases), ["1.35.4", "1.36.3", "1.37.0"]);
  });

  it("ends where kubelets could not follow, or where programs are missing", () => {
    assert.deepEqual(upgradePath("1.34.4", "1.38.0", releases), {
      why: "in one run: its kubelets would be more than 3 minor versions older than its API servers",
      fix: "Upgrade to 1.37 first",
    });
    assert.deepEqual(upgradePath("1.33.1", "1.35.4", releases.slice(1)), {
      why: "with this release of keelson, which does not support the intermediate version 1.34",
      fix: "Upgrade to 1.34 with an earlier release of keelson first",
    });
  });
});

describe("a patch that this release does not list", () => {
  it("gets the components of its minor", () => {
    assert.deepEqual(findRelease("1.35.99"), { ...findRelease("1.35.4"), kubernetes: "1.35.99" });
    assert.equal(findRelease("1.34.0")?.kubernetes, "1.34.0");
  });

  it("cannot be built from source", () => {
    assert.deepEqual(["1.34.3", "1.34.4"].map(isBuildable), [false, true]);
  });

  it("is upgraded through the newest patch of each minor between", () => {
    assert.deepEqual(upgradePath("1.34.3", "1.37.99"), [...newestKubernetes.slice(1, 3), "1.37.99"]);
  });

  it("must be a full version of a supported minor", () => {
    for (const version of ["1.33.9", "1.38.0", "1.35", "1.35.04", "1.35.4-rc.0", "1.35.4/../x", "v1.35.4"])
      assert.equal(findRelease(version), undefined, version);
  });
});
