import assert from "node:assert/strict";
import { appendFile, copyFile, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import {
  classifyFailures,
  knownFailures,
  ownFailuresFile,
  recordFailure,
  saveFailures,
} from "../../scripts/testing/long-failures.ts";
import { failuresFile } from "../../scripts/testing/revision.ts";

describe("The record of failed long tests", () => {
  const failure = { file: "a.test.ts", test: "drains", revision: "a", date: "2026-01-01T00:00:00Z", load: 2 };
  let root: string;
  let id: string;

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "keelson-failures-"));
    await mkdir(join(root, "test/long"), { recursive: true });
    await recordFailure(failure, root);
    id = (await knownFailures(root))[0]!.id;
  });

  afterEach(() => rm(root, { recursive: true }));

  it("takes the cause that another computer has saved, and lets either correct it", async () => {
    const other = join(root, "other");
    const causes = async () => (await knownFailures(root)).map(({ cause, note }) => [cause, note]);
    await mkdir(join(other, "test/long"), { recursive: true });
    await recordFailure(failure, other);
    await classifyFailures([id], { cause: "load", note: "A build ran" }, other);
    await saveFailures(other);

    await copyFile(join(other, failuresFile), join(root, failuresFile));
    assert.deepEqual(await causes(), [["load", "A build ran"]]);

    await classifyFailures([id], { cause: "test", note: `A race in ${root}/a.ts` }, root);
    assert.deepEqual(await causes(), [["test", "A race in a.ts"]]);
  });

  it("counts each run in which a test fails", async () => {
    await recordFailure({ ...failure, date: "2026-01-02T00:00:00Z" }, root);
    await saveFailures(root);

    assert.equal((await knownFailures(root)).length, 2);
  });

  for (const [what, ids, given, message] of [
    ["an unknown cause", () => [id], { cause: "flaky", note: "a" }, /product, test or load, not "flaky"/],
    ["a cause without a note", () => [id], { cause: "test" }, /needs a --note/],
    ["a cause without an ID", () => [], { cause: "test", note: "a" }, /needs the ID/],
    ["an unknown ID", () => [id, "b"], { cause: "test", note: "a" }, /has the ID "b"/],
  ] as const) {
    it(`refuses ${what}, and changes nothing`, async () => {
      await assert.rejects(classifyFailures(ids(), given, root), message);

      assert.deepEqual(await knownFailures(root), [{ id, ...failure }]);
    });
  }

  for (const line of ['{"id":"a', '{"id":"a"}']) {
    it(`names the damaged line '${line}'`, async () => {
      await appendFile(join(root, ownFailuresFile), line);

      await assert.rejects(knownFailures(root), /long-failures\.jsonl": line 2 is damaged/);
    });
  }
});
