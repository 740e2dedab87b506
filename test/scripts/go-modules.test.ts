import assert from "node:assert/strict";
import { defaultKubernetes } from "../../clusters/kubernetes-versions.ts";
import { isAtLeast } from "../../internal/toolchain/source-build/go-environment.ts";
import { releaseOf } from "../../internal/toolchain/versions.ts";
import {
  alignedModules,
  controllerRuntime,
  goBuilds,
  readGoMod,
} from "../../scripts/kubernetes/go-modules.ts";

describe("The Go modules", () => {
  it("pin the libraries of the default Kubernetes: run scripts/align-module.ts after you change it", () => {
    const expected = defaultKubernetes.replace(/^1/, "v0");

    for (const module of [
      "flannel",
      "metallb",
      `coredns/${releaseOf(defaultKubernetes).coredns}`,
      ...alignedModules(),
    ]) {
      const pins = readGoMod(module).matchAll(/=> k8s\.io\/\S+ (\S+)/g);
      assert.deepEqual([...new Set([...pins].map(([, version]) => version))], [expected], module);
    }
  });

  it("use the controller-runtime that is written for those libraries", () => {
    const minor = (version: string): number => Number(version.split(".")[1]);

    // Its minors have followed Kubernetes' one for one since 0.13, which was written for 1.25.
    assert.equal(minor(controllerRuntime.version), minor(defaultKubernetes) - 12);
  });

  it("need no later Go than their builds check for", () => {
    const tooOld = goBuilds().filter(
      ({ module, go }) => !isAtLeast(go, /^go (.+)/m.exec(readGoMod(module))?.[1] ?? ""),
    );

    assert.deepEqual(
      tooOld.map(({ module }) => module),
      [],
    );
  });
});
