import assert from "node:assert/strict";
import { keptKubernetes, kubernetesReleases, upgradePath } from "../../clusters/kubernetes-versions.ts";

const releases = ["1.34.4", "1.35.4", "1.36.3", "1.37.1"].map((kubernetes) => ({ kubernetes }));

describe("the way of a cluster to another version", () => {
  it("leads through every minor, and through no other patch of its own", () => {
    assert.deepEqual(upgradePath("1.35.2", "1.35.4", releases), ["1.35.4"]);
    assert.deepEqual(upgradePath("1.35.4", "1.36.3", releases), ["1.36.3"]);
    assert.deepEqual(upgradePath("1.34.4", "1.37.0", releases), ["1.35.4", "1.36.3", "1.37.0"]);
  });

  it("ends where kubelets could not follow, or where programs are missing", () => {
    assert.deepEqual(upgradePath("1.34.4", "1.38.0", releases), {
      why: "in one run: its kubelets would be more than 3 minors older than its API servers",
      fix: "Upgrade to 1.37 first",
    });
    assert.deepEqual(upgradePath("1.33.1", "1.35.4", releases.slice(1)), {
      why: "with this release of keelson, which has no programs of 1.34 on the way",
      fix: "Upgrade to 1.34 with an earlier release first",
    });
  });
});

describe("the version of a living cluster whose program names none", () => {
  it("stays, unless this release has a later patch in its place", () => {
    for (const { kubernetes } of kubernetesReleases) {
      assert.equal(keptKubernetes(kubernetes), kubernetes);
    }
    assert.deepEqual(["1.35.0", "1.35.5"].map(keptKubernetes), ["1.35.4", "1.35.12"]);
    assert.equal(keptKubernetes("1.36.99"), "1.36.99");
    assert.equal(keptKubernetes("1.12.3"), "1.12.3");
  });
});
