import assert from "node:assert/strict";
import { etcdImageTag } from "../../../../clusters/kubernetes-versions.ts";
import { belowMinimum } from "../../../../internal/toolchain/bundle/contents.ts";
import { defaultKubernetes, releaseOf } from "../../../../internal/toolchain/versions.ts";

describe("the minimum versions of a cluster", () => {
  it("apply only to the files that they name, whatever form the other versions have", () => {
    const others = [etcdImageTag, "v1.14.7", "3.10", ""].map((version) => ({ name: "image", version }));
    const release = { ...releaseOf(defaultKubernetes), minVersions: { runc: "1.4.5" } };

    const problems = belowMinimum(release, [...others, { name: "runc", version: "1.4.4" }]);

    assert.deepEqual(problems, ["runc 1.4.4, but artifacts.minVersions.runc is 1.4.5"]);
  });
});
