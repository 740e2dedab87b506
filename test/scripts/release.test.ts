import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { repositoryPaths } from "../../scripts/gates/repository-files.ts";
import { findObstacles, prepareRelease } from "../../scripts/release/prepare-release.ts";

const guide = "docs/getting-started/installation.md";
const changelog = "## 0.5.0\n\n- See [the guide](docs/a.md#b).\n\n## 0.4.0\n\n- Older.\n";

describe("A repository at version 0.5.0", () => {
  let root: string;

  const git = (...args: readonly string[]): string =>
    execFileSync("git", ["-c", "user.name=test", "-c", "user.email=test@localhost", ...args], {
      cwd: root,
      encoding: "utf8",
    }).trim();

  function write(files: Readonly<Record<string, string>>): void {
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
  }

  function commit(files: Readonly<Record<string, string>>): void {
    write(files);
    git("add", "--all");
    git("commit", "--quiet", "--allow-empty", "--message=Change");
  }

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "keelson-release-"));
    git("init", "--quiet");
    commit({
      ".gitignore": "output/\n",
      "package.json": '{ "name": "keelson", "version": "0.5.0" }',
      "package-lock.json": '{ "version": "0.5.0"\n}',
      "cli/create/package.json": '{ "version": "0.5.0",\n"dependencies": {\n"keelson": "0.5.0"\n} }',
      "CHANGELOG.md": changelog,
      [guide]: 'npm install "git+$KEELSON"',
    });
  });

  afterEach(() => {
    rmSync(root, { recursive: true });
  });

  it("is packed and tagged together with its earlier releases, also for a second time [needs npm]", () => {
    const [earlier, output] = [git("rev-parse", "HEAD"), join(root, "output")];
    commit({});

    for (const _ of ["first", "second"]) {
      assert.deepEqual(findObstacles(root), []);
      prepareRelease(root, output, { "0.4.0": earlier });
    }

    assert.deepEqual(readdirSync(output).sort(), ["keelson-0.5.0.tgz", "notes.md"]);
    assert.equal(readFileSync(join(output, "notes.md"), "utf8"), "- See the guide.\n");
    assert.equal(git("rev-parse", "v0.4.0", "v0.5.0"), git("rev-parse", "HEAD~", "HEAD"));
  });

  const refused: readonly (readonly [what: string, path: string, text: string, obstacle: RegExp])[] = [
    [
      "a changelog without the version",
      "CHANGELOG.md",
      "## 0.4.0\n",
      /version 0\.4\.0: package.json has 0\.5\.0/,
    ],
    ["unreleased changes", "CHANGELOG.md", `## Unreleased\n${changelog}`, /"Unreleased"/],
    ["a page that installs a tag", guide, '"git+$KEELSON#v0.5.0"', /by a tag/],
    ["an old create-keelson", "cli/create/package.json", '"version": "0.5.0"\n"keelson": "0.4.0"', /0\.4\.0/],
  ];
  for (const [what, path, text, obstacle] of refused) {
    it(`is not released with ${what}`, () => {
      commit({ [path]: text });

      const [found = "", ...others] = findObstacles(root);

      assert.ok(found.startsWith(`${path}: `), found);
      assert.match(found, obstacle);
      assert.deepEqual(others, []);
    });
  }

  it("is not released with uncommitted changes, or if another commit has the tag", () => {
    git("tag", "v0.5.0");
    commit({});
    write({ "cli/new.ts": "" });

    assert.deepEqual(findObstacles(root), [
      "Cannot release changes that are not committed",
      "Cannot release v0.5.0 again: the tag is on another commit",
    ]);
  });

  it("has its new sources checked, but not what keelson writes", () => {
    const tracked = repositoryPaths(root);
    const written = [
      "report.html",
      "fleet.lock.json",
      "imports/crds.ts",
      "shop/index.ts",
      "cli/app.k8s.yaml",
    ];

    write(Object.fromEntries([...written, "cli/new.ts"].map((path) => [path, ""])));

    assert.deepEqual(repositoryPaths(root), [...tracked, "cli/new.ts"]);
  });
});
