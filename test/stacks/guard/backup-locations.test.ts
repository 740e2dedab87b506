import assert from "node:assert/strict";
import { listAt } from "../../../constructs/values/manifest-fields.ts";
import { restoreScript } from "../../../constructs/workloads/volume-backup/scripts.ts";
import { type Release, restoreAfter } from "../../support/engine/restore-history.ts";

describe('a volume with restore: "whenEmpty"', () => {
  const former = "FORMER_LOCATION=https://s3.amazonaws.com/backups/shop/uploads";
  const typo = { backup: { to: "s3://bakcups/shop" } } as const;

  const mayStartEmpty: Record<string, readonly Release[]> = {
    "is new": [{}],
    "keeps its location": [{}, { backup: { to: "s3://backups/shop/" }, isLate: true }],
    "returns to its first location": [{}, typo, {}],
    "belongs to a renamed StatefulService that keeps its folder": [
      { replicas: 1 },
      { replicas: 1, name: "files", backup: { folder: "uploads" } },
    ],
    "belongs to a StatefulService that is added beside another": [
      { replicas: 1 },
      { replicas: 1, name: "files", beside: "uploads" },
    ],
    "was deployed once without restore": [{}, { ...typo, isRestored: false }, typo],
  };
  for (const [title, releases] of Object.entries(mayStartEmpty)) {
    it(`has the pods that its construct renders if it ${title}`, async () => {
      const container = await restoreAfter(releases);

      assert.deepEqual(
        [container?.["command"], addedTo(container)],
        [["sh", "-c", restoreScript(), "sh"], []],
      );
    });
  }

  const needsBackup: Record<string, readonly Release[]> = {
    "gets another bucket": [{}, typo],
    "gets another bucket from an Output": [{}, { ...typo, isLate: true }],
    "is deployed to that bucket a second time": [{}, typo, typo],
    "is renamed": [{}, { name: "files" }],
  };
  for (const [title, releases] of Object.entries(needsBackup)) {
    it(`requires a backup if it ${title}`, async () => {
      assert.deepEqual(addedTo(await restoreAfter(releases)), [former]);
    });
  }

  it("requires one in every later release if its StatefulService is renamed", async () => {
    const renamed = { replicas: 2, name: "files" };

    assert.deepEqual(addedTo(await restoreAfter([{ replicas: 2 }, renamed, renamed])), [
      former,
      "FORMER_PODS=2",
    ]);
  });

  it("requires one only for the pods that a StatefulService had before", async () => {
    const container = await restoreAfter([{ replicas: 1 }, { replicas: 2 }, { ...typo, replicas: 3 }]);

    assert.deepEqual(addedTo(container), [former, "FORMER_PODS=2"]);
  });
});

function addedTo(container: unknown): readonly string[] {
  return listAt(container, "env")
    .map(({ name, value }) => `${String(name)}=${String(value)}`)
    .filter((line) => line.startsWith("FORMER_"));
}
