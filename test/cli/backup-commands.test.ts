import assert from "node:assert/strict";
import { requireConfirmable } from "../../cli/backup/confirmation.ts";
import { requireClusters } from "../../cli/backup/no-cluster.ts";
import { problemOfWarning } from "../../cli/doctor/warnings.ts";

describe("the backup commands", () => {
  it("do not take an empty stack for an empty bucket", () => {
    assert.throws(
      () => {
        requireClusters([], "list snapshots");
      },
      { message: /the stack has no cluster/, fix: /--recovery-key/ },
    );
    requireClusters([{}], "list snapshots");
  });

  it("need a terminal, --yes or --preview to restore", () => {
    const args = { cluster: "edge", yes: false, preview: false };
    assert.throws(
      () => {
        requireConfirmable(args, false);
      },
      { fix: /--yes/ },
    );
    requireConfirmable(args, true);
    requireConfirmable({ ...args, yes: true }, false);
    requireConfirmable({ ...args, preview: true }, false);
  });
});

describe("keelson doctor", () => {
  it("reports every backup warning as a failed backup, and no other warning", () => {
    const warning = { host: "edge", message: "the disk is full" };

    assert.equal(problemOfWarning({ ...warning, kind: "backup" }).code, "KEELSON_BACKUP_FAILED");
    assert.equal(problemOfWarning(warning).code, "KEELSON_NODE_NOT_READY");
  });
});
