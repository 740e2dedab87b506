import assert from "node:assert/strict";
import { allow } from "../../constructs/index.ts";
import { badKinds } from "../support/bad-input/kinds.ts";
import { badPods } from "../support/bad-input/pods.ts";
import { badWiring } from "../support/bad-input/wiring.ts";
import { appFindingsOf } from "../support/constructs/constructs.ts";
import { validWorkloads, workload, type WorkloadKind } from "../support/constructs/workloads.ts";

describe("Bad input of a workload", () => {
  for (const [title, { of, bad, code = "invalid-value", at, good }] of Object.entries({
    ...badPods,
    ...badKinds,
    ...badWiring,
  })) {
    it(`is reported with its path and a fix: ${title}`, () => {
      const found = appFindingsOf(workload(of, bad)).filter((finding) => finding.code === code);
      assert.deepEqual(
        found.map((finding) => [finding.constructPath, finding.fieldPath]),
        [["shop/app", at]],
      );
      assert.ok(found[0]?.fix);
      assert.deepEqual(appFindingsOf(workload(of, good)), [], "the good twin must have no finding");
    });
  }

  for (const kind of Object.keys(validWorkloads) as WorkloadKind[]) {
    it(`is a finding, whatever the type of a property: ${kind}`, () => {
      const found = (props: object) => appFindingsOf(workload(kind, props));
      const names = found({ unknown: 1 })[0]?.fix.replace("Use one of ", "").split(", ") ?? [];
      assert.ok(names.includes("image"));

      for (const name of names) {
        for (const value of [undefined, null, 5, "x", [], { a: null }, { from: 5, to: [null] }])
          assert.doesNotThrow(() => found({ [name]: value }), `${name}: ${JSON.stringify(value)}`);
        const places = found({ [name]: [null] }).map((each) => `${each.constructPath}/${each.fieldPath}`);
        assert.ok(
          places.some((place) => place.startsWith(`shop/app/${name}`)),
          name,
        );
      }
    });
  }

  it("does not include what a program without types passes for an unset property", () => {
    for (const props of [{ patch: false }, { files: [] }, { access: null }, { access: { from: null } }])
      assert.deepEqual(
        appFindingsOf(workload("webService", props)).filter(({ severity }) => severity === "error"),
        [],
      );
  });

  it("includes a misspelled fieldPath, which would suppress a finding on every field", () => {
    const exception = { code: "dollar-escape", reason: "a shell script", fieldpath: "args" } as const;
    const app = workload("worker", {
      allow: [exception, { code: "single-replica", reason: "x", ticket: 7 }],
    });

    assert.deepEqual(
      appFindingsOf(app).map(({ fieldPath }) => fieldPath),
      ["allow.0.fieldpath"],
    );
    assert.throws(() => {
      allow(app, exception);
    }, /unknown property "fieldpath"/);
  });
});
