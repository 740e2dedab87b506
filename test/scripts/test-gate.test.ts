import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { buildLock, withLock } from "../../internal/toolchain/lock.ts";
import { findGateObstacles } from "../../scripts/release/require-gate.ts";
import { fillsCache, secondsWithoutBuilds } from "../../scripts/testing/build-time.ts";
import { gatePatterns } from "../../scripts/testing/gate.ts";
import { gateInputs } from "../../scripts/testing/inputs.ts";
import { knownFailures, ownFailuresFile } from "../../scripts/testing/long-failures.ts";
import { recordRun, resultsFile } from "../../scripts/testing/long-results.ts";
import { currentCommit, currentRevision, failuresFile } from "../../scripts/testing/revision.ts";

type Files = Readonly<Record<string, string>>;

const checkout = join(import.meta.dirname, "../..");
const gate = gatePatterns.map((pattern) => pattern.replace("*", "one"));
const [first = "", ...others] = gate;
const outside = "test/long/pulumi/outside.test.ts";
const passing = 'it("passes", () => {});';

function manifests(version: string, dependency = "1.0.0"): Files {
  const packages = { "": { version }, "node_modules/a": { version: dependency } };
  return {
    "package.json": JSON.stringify({ type: "module", version }),
    "package-lock.json": JSON.stringify({ version, packages }),
    "cli/create/package.json": JSON.stringify({ version, dependencies: { keelson: version } }),
  };
}

describe("A repository with a gate", () => {
  let root: string;

  const git = (...args: readonly string[]): unknown =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@localhost", ...args], { cwd: root });

  function commit(files: Files = {}): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    git("add", "--all");
    git("commit", "--quiet", "--no-gpg-sign", "--message=Change");
  }

  function run(command: "gate" | "long", exitCode: number, ...args: readonly string[]): string {
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [join(checkout, `scripts/test-${command}.ts`), ...args],
      {
        cwd: root,
        encoding: "utf8",
        env: { ...process.env, MOCHA_OPTIONS: "", TMPDIR: join(root, ".keelson") },
      },
    );
    assert.equal(status, exitCode, stdout + stderr);
    return stdout + stderr;
  }

  async function record(files: readonly string[], failed = 0): Promise<void> {
    const result = {
      passed: 1,
      failed,
      skipped: 0,
      seconds: 1,
      revision: "a",
      inputs: (await gateInputs(root))!,
    };
    for (const file of files) await recordRun(join(root, resultsFile), file, result);
  }

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "keelson-gate-"));
    git("init", "--quiet");
    for (const folder of [".keelson", "test/support", "test/e2e"])
      mkdirSync(join(root, folder), { recursive: true });
    for (const path of ["node_modules", "test/support/harness"])
      symlinkSync(join(checkout, path), join(root, path));
    commit({
      ".gitignore": ".keelson/\n",
      "scripts/cloud-sdks.ts": "",
      "scripts/toolchain.ts": "",
      ...manifests("1.0.0"),
      ...Object.fromEntries([...gate, outside].map((file) => [file, passing])),
    });
  });

  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  it("is released only while every file has a saved pass for its sources", async () => {
    await record(others);
    run("gate", 1, "--report");

    // Unlike the gate, this command needs no root.
    run("long", 0, first);
    assert.equal((await findGateObstacles(root)).length, gate.length);

    assert.doesNotMatch(run("gate", 0, "--save"), /^== /m);
    commit();
    rmSync(join(root, resultsFile));
    assert.deepEqual(await findGateObstacles(root), []);

    await record([first], 1);
    assert.equal((await findGateObstacles(root)).length, 1);

    commit({ "cli/main.ts": "" });
    assert.equal((await findGateObstacles(root)).length, gate.length);
  });

  for (const [what, files, isKept] of [
    ["the version", manifests("1.1.0"), true],
    ["the changelog and a guide", { "CHANGELOG.md": "", "docs/guides/a.md": "" }, true],
    ["the record of failures", { [failuresFile]: "" }, true],
    ["a test outside the gate", { [outside]: "" }, true],
    ["a dependency that has the same version", manifests("1.1.0", "1.1.0"), false],
    ["a tutorial", { "docs/getting-started/a.md": "" }, false],
    ["a template's page", { "cli/templates/README.md": "" }, false],
    ["a template's test", { "cli/templates/a.test.ts": "" }, false],
    ["a harness", { "test/support/a.ts": "" }, false],
    ["a test of the gate", { [first]: "" }, false],
  ] as const) {
    it(`${isKept ? "keeps" : "loses"} its passes with a change to ${what}`, async () => {
      const before = await gateInputs(root);

      commit(files);

      assert.equal((await gateInputs(root)) === before, isKept);
    });
  }

  it("refuses to run the gate with uncommitted sources, or without one of its files", async () => {
    await record(gate);

    writeFileSync(join(root, "cli/new.ts"), "");
    assert.match(run("gate", 2, "--report"), /uncommitted changes/);

    rmSync(join(root, first));
    assert.match(run("gate", 2, "--report"), /no file matches/);
  });

  it("runs the other files as long tests, once for each commit", () => {
    assert.deepEqual(run("long", 0).match(/(?<=^== )test\S+$/gm), [outside]);
    assert.doesNotMatch(run("long", 0), /^== /m);

    commit({ "cli/main.ts": "" });
    assert.match(run("long", 0, "--report"), /^0 of 1 files/m);
  });

  it("records a failure, shows it until it has a cause, and saves it without its message or paths", async () => {
    commit({ [first]: 'it(`reads ${process.cwd()}/a`, () => { throw new Error("password-1"); });' });
    const [revision, inputs] = [await currentCommit(root), await gateInputs(root)];

    const output = run("long", 1, first);
    const { id, date, load, ...failure } = (await knownFailures(root))[0]!;

    assert.deepEqual(failure, { file: first, test: "reads a", revision });
    const line = `${id}  ${first} at ${revision} on ${date.slice(0, 10)}, with load ${load}: reads a`;
    for (const text of [output, run("gate", 1, "--report")]) assert.ok(text.includes(line), text);

    run("long", 0, "--cause", "product", "--note", "A drain hangs", "--save", id);
    rmSync(join(root, ownFailuresFile));

    const report = run("gate", 1, "--report");
    assert.ok(report.includes(`${first}: product 1, test 0, load 0`) && !report.includes(id), report);
    assert.doesNotMatch(readFileSync(join(root, failuresFile), "utf8"), /password-1|keelson-gate-/);
    assert.deepEqual([await currentRevision(root), await gateInputs(root)], [revision, inputs]);
  });

  it("keeps the failure of a file that cannot be loaded after the file has passed", async () => {
    commit({ [first]: "throw new Error();" });
    run("long", 1, first);
    commit({ [first]: passing });

    assert.match(run("long", 0, "--save", first), /^Failures without a cause:$/m);

    rmSync(join(root, ownFailuresFile));
    assert.deepEqual(
      (await knownFailures(root)).map(({ file }) => file),
      [first],
    );
  });

  it("records no time while the run builds", async () => {
    const measure = (): Promise<number> => secondsWithoutBuilds(Promise.resolve(), () => fillsCache(root));

    assert.equal(await withLock(buildLock(root), "build", measure), 0);
    assert.notEqual(await measure(), 0);
  });
});
