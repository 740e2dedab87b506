import assert from "node:assert/strict";
import { planAddOns } from "../../platform/plan.ts";
import { validateAddOns } from "../../platform/validate.ts";
import { smallCluster } from "./cluster.ts";

describe("platform.postgres", () => {
  const rows = [
    ["asks for certificates", { postgres: true }, true, 1],
    ["accepts certificates", { postgres: true, certificates: true }, true, 0],
    ["needs no certificates without backups", { postgres: { backups: false } }, true, 0],
    ["leaves cert-manager to the owner of an existing cluster", { postgres: true }, false, 0],
  ] as const;
  for (const [title, spec, isSelfManaged, problems] of rows) {
    it(title, () => {
      assert.equal(validateAddOns(spec, isSelfManaged).length, problems);
    });
  }

  for (const backups of [true, false]) {
    it(`tells apps where the operator runs, and that backups are ${backups ? "on" : "off"}`, () => {
      const [plan] = planAddOns({ postgres: { backups } }, smallCluster);

      assert.deepEqual(plan?.profile, { postgres: { namespace: "keelson-postgres", backups } });
      assert.equal(plan.apiGroups.includes("barmancloud.cnpg.io"), backups);
    });
  }
});
