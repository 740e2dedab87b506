import assert from "node:assert/strict";
import {
  type Candidate,
  keepGenerated,
} from "../../../../stacks/components/workloads/helm/generated-values.ts";
import { doubtAbout } from "../../../../stacks/components/workloads/helm/kept-warnings.ts";

function field(id: string, form: (word: string) => string, more: Partial<Candidate> = {}): Candidate {
  const samples = [form("Fresh1"), form("Other2")] as const;
  return { id, samples, generation: "", isOpaque: false, kept: undefined, live: undefined, ...more };
}

const bare = (word: string): string => word;
const url = (word: string): string => `postgres://app:${word}@new-host/db?ssl=true`;
const kept = { value: "Kept", generation: "" };
const keptUrl = { value: "postgres://app:Kept@old/db", words: ["Kept"], generation: "" };

describe("keepGenerated", () => {
  const rows: readonly (readonly [string, readonly Candidate[], readonly string[]])[] = [
    ["takes a first value from the render", [field("a", bare)], ["Fresh1"]],
    ["keeps the value of the state", [field("a", bare, { kept })], ["Kept"]],
    ["prefers the value of the cluster", [field("a", bare, { kept, live: "Live" })], ["Live"]],
    ["keeps a word while the text around it changes", [field("a", url, { kept: keptUrl })], [url("Kept")]],
    ["finds a word in the text of the cluster", [field("a", url, { live: url("Live") })], [url("Live")]],
    [
      "gives a kept word to a new field",
      [field("a", bare, { kept }), field("b", url)],
      ["Kept", url("Kept")],
    ],
    [
      "regenerates a word in every field that has it",
      [field("a", bare, { kept, live: "Kept", generation: "2" }), field("b", url, { kept: keptUrl })],
      ["Fresh1", url("Fresh1")],
    ],
    [
      "keeps a value whose entries in regenerate are removed",
      ["/", "1/", "/2"].map((generation) =>
        field(generation, bare, { kept: { ...kept, generation: "1/2" }, generation }),
      ),
      ["Kept", "Kept", "Kept"],
    ],
    [
      "ignores a replaced value that the cluster still has",
      [field("a", bare, { kept: { ...kept, replaced: "Old" }, live: "Old" })],
      ["Kept"],
    ],
  ];
  for (const [title, candidates, expected] of rows) {
    it(title, () => {
      assert.deepEqual(
        [...keepGenerated("shop/db", candidates).values()].map(({ value }) => value),
        expected,
      );
    });
  }

  it("names a field whose random word it cannot find", () => {
    assert.throws(
      () => keepGenerated("shop/db", [field("a", url, { live: "hunter2" })]),
      /^(?!.*hunter2).*"a" of chart/u,
    );
  });
});

describe("doubtAbout", () => {
  it("warns about a kept password hash only when the values have changed", () => {
    const hash = { value: "$2a$10$kept", generation: "" };
    const candidate = field("a", (word) => `$2a$10$${word}`);

    assert.match(doubtAbout(candidate, hash, true) ?? "", /password hash/u);
    assert.equal(doubtAbout(candidate, hash, false), undefined);
  });

  it("warns about a kept word whose fixed beginning has changed", () => {
    const candidate = field("a", (word) => `production-${word}`);

    assert.match(
      doubtAbout(candidate, { value: "staging-Kept", generation: "" }, false) ?? "",
      /lacks fixed text/u,
    );
    assert.equal(doubtAbout(candidate, { value: "production-Kept", generation: "" }, false), undefined);
  });
});
