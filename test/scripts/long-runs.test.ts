import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { savePasses, withSavedPasses } from "../../scripts/testing/long-passes.ts";
import { fits, pendingFiles, selectFiles, shardOf } from "../../scripts/testing/long-plan.ts";
import { formatResults, readResults, recordRun } from "../../scripts/testing/long-results.ts";
import { currentRevision, revisionOfRun, revisionsSince } from "../../scripts/testing/revision.ts";

describe("npm run test:long", () => {
  const files = [
    "test/e2e/ha.test.ts",
    "test/long/ha.test.ts",
    "test/long/up.test.ts",
    "test/long/vm.test.ts",
  ];
  const pass = { passed: 3, failed: 0, skipped: 0, revision: "new", seconds: 60 };
  let folder: string;
  let path: string;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-long-"));
    path = join(folder, "state/results.json");
  });

  afterEach(() => rm(folder, { recursive: true }));

  it("takes paths and names, and refuses an unknown one", () => {
    assert.deepEqual(selectFiles(files, ["./test/long/up.test.ts", "ha", "up"]), [
      files[2],
      files[0],
      files[1],
    ]);
    assert.deepEqual(selectFiles(files, ["up.test.ts"]), [files[2]]);
    assert.throws(() => selectFiles(files, ["upp"]), /is called "upp"/);
  });

  it("leaves out the files of --except, and refuses an unknown one", () => {
    assert.deepEqual(selectFiles(files, [], ["ha", "test/long/vm.test.ts"]), [files[2]]);
    assert.deepEqual(selectFiles(files, ["up", "vm"], ["vm"]), [files[2]]);
    assert.throws(() => selectFiles(files, [], ["upp"]), /is called "upp"/);
  });

  it("puts each file into one shard", () => {
    const shards = ["1/3", "2/3", "3/3"].map((shard) => shardOf(files, shard));

    assert.deepEqual(shards.flat().toSorted(), files);
    for (const shard of ["0/3", "4/3", "3", "1/0"])
      assert.throws(() => shardOf(files, shard), /such as 2\/4/);
  });

  it("resumes with the files that have not run, and then repeats those that failed or skipped a test", async () => {
    await recordRun(path, "skipped", { ...pass, skipped: 1 });
    await recordRun(path, "failed", pass);
    await recordRun(path, "failed", { ...pass, failed: 1 });
    await recordRun(path, "passed", pass);
    await recordRun(path, "outdated", { ...pass, revision: "old" });
    const results = await readResults(path);
    const all = [...Object.keys(results), "added"];

    assert.deepEqual(pendingFiles(all, results, ["new"]), ["outdated", "added", "failed", "skipped"]);
    assert.deepEqual(pendingFiles(all, results, ["new", "old"]), ["added", "failed", "skipped"]);
  });

  it("starts with the oldest pass of any commit and computer, and saves the newest", async () => {
    const [saved, other] = [join(folder, "passes.json"), join(folder, "other.json")];
    const on = (day: number) => ({ ...pass, revision: `day${day}`, date: `2026-01-0${day}T00:00:00Z` });
    const all = ["a", "b", "c", "never"];
    for (const [file, day] of Object.entries({ a: 5, b: 2, c: 3 })) await recordRun(other, file, on(day));
    await savePasses(saved, all, await readResults(other), ["new"]);
    for (const [file, day] of Object.entries({ a: 1, b: 4 })) await recordRun(path, file, on(day));

    const results = await withSavedPasses(await readResults(path), saved);
    await savePasses(saved, all, results, ["new"]);

    for (const each of [results, await withSavedPasses({}, saved)])
      assert.deepEqual(pendingFiles(all, each, ["new"]), ["never", "c", "b", "a"]);
  });

  it("keeps a file's last pass, for the report and the time budget", async () => {
    await recordRun(path, "a", { ...pass, revision: "old" });
    await recordRun(path, "a", { ...pass, failed: 1, seconds: 2 });
    const results = await readResults(path);

    assert.equal(
      formatResults(["a", "bb"], results),
      "a   failed at new in 2 s, last passed at old\nbb  not run\n",
    );
    assert.deepEqual([fits(results["a"], 59), fits(results["a"], 61)], [false, true]);
    assert.deepEqual([fits(undefined, 1), fits(undefined, -1)], [true, false]);
  });

  it("counts a commit's result again when uncommitted changes are undone", async () => {
    await recordRun(path, "passed", pass);
    await recordRun(path, "passed", { ...pass, failed: 1, revision: "new+1a2b3c" });
    await recordRun(path, "failed", { ...pass, failed: 1 });
    await recordRun(path, "failed", { ...pass, revision: "new+1a2b3c" });
    const results = await readResults(path);

    assert.deepEqual(pendingFiles(["passed", "failed"], results, ["new"]), ["failed"]);
    assert.deepEqual(pendingFiles(["passed", "failed"], results, ["new+1a2b3c"]), ["passed"]);
  });

  it("continues on another computer with the saved passes, unless the file has failed there", async () => {
    const [saved, other] = [join(folder, "passes.json"), join(folder, "other.json")];
    const all = ["passed", "flaky", "failed", "edited", "outdated"];
    for (const file of ["passed", "flaky", "deleted"]) await recordRun(path, file, pass);
    await recordRun(path, "failed", { ...pass, failed: 1 });
    await recordRun(path, "edited", { ...pass, revision: "new+1a2b3c" });
    await recordRun(path, "outdated", { ...pass, revision: "old" });
    await savePasses(saved, all, await readResults(path), ["new", "new+1a2b3c"]);
    await recordRun(other, "passed", { ...pass, failed: 1, revision: "old" });
    await recordRun(other, "flaky", { ...pass, failed: 1 });

    const results = await withSavedPasses(await readResults(other), saved);
    await savePasses(saved, all, results, ["new"]);

    assert.deepEqual(pendingFiles(all, results, ["new"]), ["failed", "edited", "outdated", "flaky"]);
    const kept = await withSavedPasses({}, saved);
    assert.deepEqual(Object.keys(kept), ["passed"]);
    assert.equal(fits(kept["passed"], 59), false);
  });

  for (const text of ["", '{"a":{"last":{"pas', "null", '{"a":{}}', '{"a":{"last":{}}}']) {
    it(`names a results file that holds '${text}', and says to delete it`, async () => {
      const damaged = join(folder, "damaged.json");
      await writeFile(damaged, text);

      await assert.rejects(readResults(damaged), { message: /damaged\.json/, fix: /^Delete it/ });
    });
  }

  it("does not credit a commit with what passed with uncommitted changes", async () => {
    const user = ["-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
    const git = (...args: string[]) =>
      execFileSync("git", [...user, ...args], { cwd: folder, stdio: "pipe" });
    const after = async (change: () => unknown) => {
      await change();
      return await currentRevision(folder);
    };
    git("init");

    const revisions = [
      await after(() => git("commit", "--allow-empty", "-m", "First")),
      await after(() => writeFile(join(folder, "file"), "1")),
      await after(() => writeFile(join(folder, "file"), "2")),
      await after(() => [git("add", "."), git("commit", "-m", "Second")]),
      await after(() => writeFile(join(folder, "file"), "3")),
    ];

    assert.equal(new Set(revisions).size, 5);
    assert.deepEqual(await revisionsSince("HEAD~1", folder), [revisions[0], revisions[3]]);
    assert.equal(await revisionOfRun(revisions[4] ?? "", folder), revisions[4]);
    assert.equal(await revisionOfRun(revisions[3] ?? "", folder), `${revisions[3]}+edited`);
  });
});
