import assert from "node:assert/strict";
import {
  copyFileSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { mock } from "node:test";
import { setTimeout } from "node:timers/promises";
import fc from "fast-check";
import { readsClock } from "../../../../constructs/manifests/helm/chart-text.ts";
import { KeptRenders } from "../../../../constructs/manifests/helm/kept-renders.ts";
import type { Helm } from "../../../../constructs/manifests/helm/run-helm.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { RenderFolder } from "../../../../stacks/components/workloads/helm/render-cache.ts";
import { useFileTrees } from "../../../support/harness/file-tree.ts";

describe("The folder of kept renders", () => {
  const tree = useFileTrees();
  const onProblem = (message: string): void => assert.fail(message);
  const open = (folder: string, secret = "one stack"): RenderFolder =>
    new RenderFolder({ folder, secret, onProblem });
  const filesIn = (folder: string): string[] => readdirSync(folder).map((name) => join(folder, name));

  it("gives a text back only to the stack that has written it", () => {
    const folder = join(tree({}), "renders");

    open(folder).write("key", "text");

    assert.equal(open(folder).read("key"), "text");
    assert.equal(open(folder).read("another key"), undefined);
    assert.equal(open(folder, "another stack").read("key"), undefined);
  });

  it("never returns another text from a file that was changed or cut short", () => {
    const folder = tree({});
    open(folder).write("key", "kind: ConfigMap");
    const [path = ""] = filesIn(folder);
    const original = readFileSync(path);
    const damage = fc.tuple(fc.nat(original.length - 1), fc.nat(255), fc.boolean());

    fc.assert(
      fc.property(damage, ([index, byte, isCut]) => {
        writeFileSync(path, isCut ? original.subarray(0, index) : original.with(index, byte));
        return [undefined, "kind: ConfigMap"].includes(open(folder).read("key"));
      }),
    );
  });

  it("does not take the file of one key for that of another", () => {
    const folder = tree({});
    open(folder).write("old", "old text");
    const [old = ""] = filesIn(folder);
    open(folder).write("new", "new text");

    copyFileSync(old, filesIn(folder).find((path) => path !== old) ?? "");

    assert.equal(open(folder).read("new"), undefined);
  });

  it("stays within its limit, and keeps what was read last", () => {
    const options = { folder: tree({}), secret: "one stack", onProblem, maxBytes: 10_000 };
    for (let run = 0; run < 30; run += 1) {
      const cache = new RenderFolder(options);
      for (const path of filesIn(options.folder)) utimesSync(path, 0, statSync(path).mtimeMs / 1000 - 60);

      if (run === 0) cache.write("used", "text");
      assert.equal(cache.read("used"), "text");
      cache.write(`run ${run}`, "x".repeat(1000));

      assert.ok(filesIn(options.folder).reduce((sum, path) => sum + statSync(path).size, 0) <= 10_000);
    }
  });

  it("replaces a link in the folder, and leaves its target alone", () => {
    const [folder, target] = [tree({}), join(tree({ file: "mine" }), "file")];
    open(folder).write("key", "old");
    const [path = ""] = filesIn(folder);
    rmSync(path);
    symlinkSync(target, path);

    open(folder).write("key", "new");

    assert.equal(readFileSync(target, "utf8"), "mine");
    assert.equal(open(folder).read("key"), "new");
  });

  it("reports once that it cannot be used, and does not fail", () => {
    const problems: string[] = [];
    const folder = join(tree({ file: "" }), "file/renders");
    const cache = new RenderFolder({ folder, secret: "s", onProblem: (text) => void problems.push(text) });

    cache.write("a", "text");
    cache.write("b", "text");

    assert.equal(cache.read("a"), undefined);
    assert.equal(problems.length, 1);
    assert.match(problems[0] ?? "", /Cannot keep the renders of charts in .*set KEELSON_CACHE/u);
  });
});

describe("A kept render", () => {
  const tree = useFileTrees();
  const failure = (cause: string): KeelsonError =>
    new KeelsonError("KEELSON_COMMAND_FAILED", `template: db/templates/a.yaml:1:6: error calling ${cause}`);
  const commit = { ".git/HEAD": "one" };
  const rows: Record<
    string,
    { files?: Record<string, string>; output?: KeelsonError; found?: string; isUsed: boolean }
  > = {
    "is used again": { isUsed: true },
    "includes the chart's own failure": { output: failure("fail: no password"), isUsed: true },
    "does not include a broken connection of lookup": {
      output: failure('lookup: Get "http://127.0.0.1:41929/api/v1/namespaces/d/configmaps/x": EOF'),
      isUsed: false,
    },
    "does not include a template that lookup has found, and that reads the clock": {
      found: "{{ now }}",
      isUsed: false,
    },
    "does not outlast a commit that helm can read": { files: commit, isUsed: false },
    "outlasts a commit that helm ignores": { files: { ...commit, ".helmignore": ".git/\n" }, isUsed: true },
  };

  for (const [title, { files = {}, output = "kind: List", found = "", isUsed }] of Object.entries(rows))
    it(title, () => {
      const [folder, texts] = [tree(files), new Map<string, string>()];
      const cache = { read: (key: string) => texts.get(key), write: texts.set.bind(texts) };
      const source = { id: folder, pathIn: () => folder };
      const open = () => KeptRenders.open(cache, { helm: { version: "v4.2.0" } as Helm, source, path: "db" });
      const answers = new Map([["/source", { status: 200, body: { found } }]]);
      const request = { key: "values", sample: 0, answers, start: () => assert.fail() };

      open()?.keep(request, { id: "first", output, paths: ["/source"] });
      if (".git/HEAD" in files) writeFileSync(join(folder, ".git/HEAD"), "two");

      assert.equal(open()?.find(request) !== undefined, isUsed);
    });

  const edits = {
    nothing: () => undefined,
    "a changed file": (chart: string) => {
      writeFileSync(join(chart, "values.yaml"), "a: 2");
    },
    "a deleted file": (chart: string) => {
      rmSync(join(chart, "values.yaml"));
    },
    "a link to another chart": (chart: string) => {
      rmSync(chart);
      symlinkSync("two", chart);
    },
  };

  for (const [edit, apply] of Object.entries(edits))
    for (const isOld of [false, true])
      it(`is kept only for the files that helm has read: ${edit} in ${isOld ? "an old" : "a new"} chart`, async () => {
        const chart = join(tree({ "one/values.yaml": "a: 1", "two/values.yaml": "a: 2" }), "chart");
        symlinkSync("one", chart);
        await setTimeout(30);
        const start = isOld ? Date.now() : performance.timeOrigin;
        const origin = mock.getter(performance, "timeOrigin", () => start);
        const texts = new Map<string, string>();
        const cache = { read: (key: string) => texts.get(key), write: texts.set.bind(texts) };
        const source = { id: chart, pathIn: () => chart };
        const request = { key: "values", sample: 0, answers: undefined, start: () => assert.fail() };

        try {
          const kept = KeptRenders.open(cache, { helm: { version: "v4.2.0" } as Helm, source, path: "db" });
          apply(chart);
          kept?.keep(request, { id: "first", output: "kind: List", paths: [] });
        } finally {
          origin.mock.restore();
        }

        assert.equal(texts.size, edit === "nothing" ? 1 : 0);
      });
});

describe("readsClock", () => {
  const rows = {
    '{{ now | date "2006" }}': true,
    "{{now}}": true,
    "{{ now.Unix }}": true,
    '{{ toDate "2006-01-02" .Values.day | unixEpoch }}': true,
    '{{ printf "{{ .Labels.pod }} %s" now }}': true,
    [JSON.stringify({ text: "{{ now\r\n}}" })]: true,
    '{{- $day := dateInZone "02" (now) "UTC" -}}': true,
    '{{ printf "}} %s" (\n  now\n) }}': true,
    '{{ tpl "{{ now }}" . }}': true,
    [JSON.stringify({ text: '{{ printf "%s"\nnow }}' })]: true,
    "{{ .Values.now }} {{ $now }} {{ .known }}": false,
    "{{ .Release.Name }} runs now ": false,
    "{{/* This is now required */}}": false,
    '{{`{"expr": "up", "title": "Right now }`}}': false,
  };

  for (const [text, expected] of Object.entries(rows))
    it(`is ${expected} for ${JSON.stringify(text)}`, () => {
      assert.equal(readsClock(text), expected);
    });
});
