import assert from "node:assert/strict";
import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join, relative } from "node:path";
import { OutputFolder } from "../../../cli/export/output-folder.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";

type Files = Readonly<Record<string, string>>;

describe("The output folder of an export", () => {
  const tree = useFileTrees();
  const first = {
    "edge/shop/a.yaml": "a: 1\n",
    "edge/shop/old/b.yaml": "b: 1\n",
    "lab/shop/a.yaml": "a: 1\n",
  };

  function write(
    root: string,
    files: Files,
    { stack = "shop/prod", meanwhile = (): void => {} } = {},
  ): readonly string[] {
    const [folder, texts] = [new OutputFolder(root, stack, "shop"), new Map(Object.entries(files))];
    const changes = folder.plan(texts);
    meanwhile();
    folder.write(texts, changes);
    return changes.map(({ action, path }) => `${action} ${path}`);
  }

  function contentsOf(root: string): Files {
    const entries = readdirSync(root, { recursive: true, withFileTypes: true }).map((entry) => {
      const path = join(entry.parentPath, entry.name);
      return [relative(root, path), entry.isFile() ? readFileSync(path, "utf8") : "folder"] as const;
    });
    return Object.fromEntries(entries);
  }

  it("loses stale files, leftover drafts and emptied folders, and keeps foreign files and copies", () => {
    const root = tree({
      "README.md": "mine",
      "edge/shop/mine.yaml": "mine",
      "edge/shop/c.yaml.keelson-draft": "",
    });
    write(root, first);
    copyFileSync(join(root, "edge/shop/a.yaml"), join(root, "edge/shop/copy.yaml"));

    const changes = write(root, { "edge/shop/a.yaml": "a: 2\n" });

    assert.deepEqual(changes, [
      "update edge/shop/a.yaml",
      "delete edge/shop/old/b.yaml",
      "delete lab/shop/a.yaml",
    ]);
    const left = [
      "README.md",
      "edge",
      "edge/shop",
      "edge/shop/a.yaml",
      "edge/shop/copy.yaml",
      "edge/shop/mine.yaml",
    ];
    assert.deepEqual(Object.keys(contentsOf(root)).sort(), left);
  });

  it("stays as it is if a foreign file would remain in the folder of a cluster that is dropped", () => {
    const root = tree({ "lab/shop/apps/README.md": "mine" });
    write(root, first);
    const before = contentsOf(root);

    assert.throws(
      () => write(root, { "edge/shop/a.yaml": "a: 2\n" }),
      /"lab\/shop\/apps\/README.md" would stay/u,
    );

    assert.deepEqual(contentsOf(root), before);
  });

  it("is created, and has no changes the second time, also with Windows line endings", () => {
    const root = join(tree({}), "new/clusters");
    write(root, first);
    const path = join(root, "edge/shop/a.yaml");
    writeFileSync(path, readFileSync(path, "utf8").replaceAll("\n", "\r\n"));

    assert.deepEqual(write(root, first), []);
  });

  const obstacles: Readonly<Record<string, (root: string) => unknown>> = {
    "a foreign file": (root) => {
      mkdirSync(join(root, "lab/shop"), { recursive: true });
      writeFileSync(join(root, "lab/shop/a.yaml"), "mine");
    },
    "another stack's file": (root) => write(root, first, { stack: "shop/staging" }),
    "a link to another folder": (root) => {
      symlinkSync(tree({}), join(root, "lab"));
    },
  };
  for (const [name, arrange] of Object.entries(obstacles)) {
    it(`stays as it is if ${name} is in the way`, () => {
      const root = tree({});
      arrange(root);
      const before = contentsOf(root);

      assert.throws(
        () => write(root, first),
        /is in the way, and no export of stack "shop\/prod" has written it/u,
      );
      assert.deepEqual(contentsOf(root), before);
    });
  }

  for (const [name, blocked] of [
    ["written", "edge/shop/z.yaml.keelson-draft"],
    ["put in place", "edge/shop/z.yaml"],
  ] as const) {
    it(`keeps the old export whole if a file cannot be ${name}`, () => {
      const root = tree({});
      write(root, first);
      const before = contentsOf(root);
      const next = {
        "edge/shop/a.yaml": "a: 2\n",
        "new/shop/c.yaml": "c: 1\n",
        "edge/shop/z.yaml": "z: 1\n",
      };
      const meanwhile = (): void => {
        mkdirSync(join(root, blocked));
      };

      assert.throws(() => write(root, next, { meanwhile }), /Cannot write the export/u);
      rmSync(join(root, blocked), { recursive: true });
      assert.deepEqual(contentsOf(root), before);
    });
  }

  it("is refused if it is a file", () => {
    assert.throws(() => write(join(tree({ out: "" }), "out"), first), /Cannot read the export/u);
  });
});
