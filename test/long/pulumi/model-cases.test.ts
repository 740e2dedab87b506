import assert from "node:assert/strict";
import { describeLong } from "../../support/harness/long.ts";
import { runSteps } from "../../support/model/sequence.ts";
import type { Action, Remedy } from "../../support/model/steps.ts";

const up = { run: "up" } as const;
const only = { ...up, target: "shop", isOnly: true } as const;
const onlyShop = [{ event: "project setting" }, { edit: "blog", to: { isDeclared: false } }] as const;

/** Steps apply to the stack "staging" unless they name the other. */
const cases: Readonly<Record<string, readonly ((Action | Remedy) & { readonly stack?: "prod" })[]>> = {
  "a Workload with another name declares the other stack's objects": [
    { stack: "prod", ...up },
    { edit: "clusters", to: { kubeconfig: "prod" } },
    { edit: "shop", to: { isDeclared: false } },
    { edit: "blog", to: { renames: 1 } },
    up,
  ],
  "--only moves and drops objects, while another app is renamed and then removed": [
    ...onlyShop,
    { edit: "wiki", to: { isDeclared: true } },
    { edit: "shop", to: { backend: ["web"] } },
    up,
    { edit: "wiki", to: { renames: 1, version: 2 } },
    { edit: "shop", to: { backend: ["web", "a"], version: 2 } },
    { ...only, part: "backend" },
    { ...only, part: "main" },
    { ...only, part: "backend" },
    { edit: "wiki", to: { isDeclared: false } },
    { edit: "shop", to: { configMaps: ["b"], version: 3 } },
    only,
    { remedy: "converge" },
  ],
  "a whole run deletes the policy that a release of --only has added, and its revert has kept": [
    ...onlyShop,
    { edit: "wiki", to: { isDeclared: true } },
    { edit: "shop", to: { hasDatabase: true } },
    up,
    { edit: "shop", to: { fault: "policy" } },
    only,
    { edit: "shop", to: { fault: "none" } },
    only,
    { remedy: "converge" },
  ],
  "objects change after their creation was killed": [
    { edit: "shop", to: { isDeclared: false } },
    { ...up, killAt: 2 },
    up,
    { edit: "blog", to: { version: 2 } },
    up,
  ],
  "objects change before a killed creation is repeated": [
    { edit: "shop", to: { isDeclared: false } },
    { ...up, killAt: 2 },
    { edit: "blog", to: { version: 2 } },
    { remedy: "converge" },
  ],
  "the rename of a Workload with data is killed": [
    { edit: "blog", to: { claims: ["uploads"] } },
    up,
    { edit: "blog", to: { renames: 1, version: 2 } },
    { ...up, killAt: 2 },
    { remedy: "converge" },
  ],
  "the cluster of a Workload that is older than the project setting is replaced": [
    { edit: "wiki", to: { isDeclared: true } },
    up,
    { event: "project setting" },
    { event: "replace cluster", sameAddress: false },
    { remedy: "converge" },
  ],
  "objects that must not be replaced are destroyed with --target": [
    { edit: "blog", to: { claims: ["uploads"] } },
    up,
    { ...up, replace: "PersistentVolumeClaim" },
    { edit: "blog", to: { allowRemoval: true, renames: 1 } },
    { ...up, replace: "Namespace" },
    up,
    { run: "destroy", target: "blog", runProgram: "flag" },
  ],
  "changes pass a degraded database and a hanging release": [
    { event: "project setting" },
    { edit: "blog", to: { isDeclared: false } },
    { edit: "wiki", to: { isDeclared: true } },
    { edit: "shop", to: { hasDatabase: true } },
    up,
    { event: "database degraded", is: true },
    { edit: "shop", to: { version: 2, configMaps: ["b"] } },
    up,
    { edit: "shop", to: { fault: "web hangs" } },
    up,
    { edit: "wiki", to: { version: 2 } },
    up,
    { edit: "wiki", to: { isDeclared: false } },
    { ...up, exclude: "shop" },
    { edit: "shop", to: { fault: "none" } },
    up,
  ],
  "an object of an unknown kind outlasts a killed update and a failed release": [
    ...onlyShop,
    up,
    { edit: "shop", to: { fault: "fence" } },
    { ...up, killAt: 3 },
    { edit: "shop", to: { version: 2 } },
    up,
    { edit: "shop", to: { fault: "none", version: 3 } },
    { run: "preview" },
    up,
    { remedy: "converge" },
  ],
  "a DaemonSet gets a hotfix while a worker is dead": [
    { event: "project setting" },
    { stack: "prod", edit: "blog", to: { isDeclared: false } },
    { stack: "prod", edit: "clusters", to: { agent: 1 } },
    { stack: "prod", ...up },
    { stack: "prod", event: "worker reachable", is: false },
    { stack: "prod", edit: "clusters", to: { agent: 2 } },
    { stack: "prod", ...up },
    { stack: "prod", event: "worker reachable", is: true },
    { stack: "prod", edit: "clusters", to: { agent: 0 } },
    { stack: "prod", remedy: "update" },
  ],
  "objects are destroyed while another stack uses their Namespace": [
    { edit: "blog", to: { allowRemoval: true } },
    up,
    { event: "guest arrives", namespace: "blog", engine: "set" },
    { run: "destroy" },
    { event: "guest leaves" },
  ],
  "objects move to a second Workload, in both directions and back": [
    ...onlyShop,
    { edit: "shop", to: { hasDatabase: true } },
    up,
    { edit: "shop", to: { backend: ["web", "a"] } },
    up,
    { edit: "shop", to: { backend: ["db", "uploads"], version: 2 } },
    up,
    { edit: "shop", to: { backend: [] } },
    { remedy: "converge" },
  ],
  "objects move with --target, --exclude and a failing release": [
    ...onlyShop,
    up,
    { edit: "shop", to: { backend: ["web", "uploads"] } },
    { ...up, target: "shop", part: "main" },
    { ...up, exclude: "shop", part: "main" },
    { edit: "shop", to: { backend: ["web", "a"], fault: "web crashes" } },
    up,
    { edit: "shop", to: { backend: [], fault: "none" } },
    { ...up, target: "shop", part: "backend" },
    { remedy: "converge" },
  ],
  "a split whose first release fails is reverted": [
    ...onlyShop,
    up,
    { edit: "shop", to: { backend: ["web"], fault: "web crashes" } },
    up,
    { edit: "shop", to: { backend: [], fault: "none" } },
    { ...up, target: "shop", part: "backend" },
    up,
  ],
  "objects move in runs that are killed": [
    ...onlyShop,
    up,
    { edit: "shop", to: { backend: ["web"] } },
    { ...up, killAt: 4 },
    up,
    { edit: "shop", to: { backend: [] } },
    { ...up, killAt: 2 },
    { remedy: "converge" },
  ],
  "two Workloads move to another stack by annotation, and back with their state": [
    ...onlyShop,
    { edit: "shop", to: { backend: ["web"] } },
    up,
    { event: "app leaves", by: "annotation" },
    up,
    { edit: "shop", to: { isDeclared: false } },
    up,
    { event: "app returns", by: "state move" },
    { edit: "shop", to: { isDeclared: true, backend: [] } },
    up,
    { event: "heir is destroyed" },
  ],
  "a stack takes back an app whose state it has moved away": [
    ...onlyShop,
    up,
    { event: "app leaves", by: "state move" },
    up,
    { event: "app returns", by: "annotation" },
    up,
    { event: "heir is destroyed" },
  ],
  "a Workload moves to another stack and back with its state": [
    ...onlyShop,
    up,
    { event: "app leaves", by: "state move" },
    { event: "app returns", by: "state move" },
    up,
    { event: "heir is destroyed" },
  ],
};

describeLong("short sequences of the model-based test", () => {
  for (const [name, steps] of Object.entries(cases)) {
    it(`keep the guarantees when ${name}`, async () => {
      await runSteps(steps.map((step) => ({ stack: "staging", ...step })));
    });
  }

  for (const [name, between, expected] of [
    ["need no takeover after a killed creation", [], ["up 0", "up 0"]],
    ["need one takeover after a killed creation and a destroy", [{ run: "destroy" }], ["up 1", "takeover 0"]],
  ] as const) {
    it(name, async () => {
      const steps = [...onlyShop, { ...up, killAt: 3 }, ...between, up, { remedy: "converge" }] as const;

      const taken = await runSteps(steps.map((step) => ({ stack: "staging", ...step })));

      const updates = taken.flatMap((step) =>
        "run" in step && step.run === "up"
          ? [`${step.takeOver === true ? "takeover" : "up"} ${step.code}`]
          : [],
      );
      assert.deepEqual(updates, ["up null", ...expected]);
    });
  }
});
