import assert from "node:assert/strict";
import { Masker } from "../../../internal/ssh/mask.ts";
import { decodeHostProgress, progressVariable } from "../../../stacks/provider/core/host-events.ts";
import { listIntents, ResourceRow } from "../../../stacks/provider/core/progress.ts";

describe("The row of a resource", () => {
  const open = (masker = new Masker()): readonly [ResourceRow, string[]] => {
    const lines: string[] = [];
    return [
      new ResourceRow(
        { log: ({ message }) => Promise.resolve(void lines.push(message)) },
        masker,
        "urn",
        "edge",
      ),
      lines,
    ];
  };

  afterEach(() => Reflect.deleteProperty(process.env, progressVariable));

  it("shows every step however fast they come, and nothing once it is finished", async () => {
    const [row, lines] = open();

    for (const what of ["one", "two"]) row.step({ host: "cp1", what });
    for (const why of ["not yet", "still not"]) row.status(why, "cp1");
    await row.close();
    row.step({ host: "cp1", what: "late" });
    await row.close();

    assert.deepEqual(lines, ["cp1: one", "cp1: two", "cp1: not yet", ""]);
  });

  it("masks what it sends as data", async () => {
    process.env[progressVariable] = "data";
    const masker = new Masker();
    masker.add('a "quoted" <secret>');
    const [row, lines] = open(masker);

    row.step({ host: "cp1", what: 'use a "quoted" <secret>' }, "files");
    await row.close();

    assert.equal(decodeHostProgress(lines[0]!)?.phase, "files");
    assert.doesNotMatch(lines.join(), /quoted/);
  });

  it("previews a step a line, host by host", () => {
    const text = listIntents([
      { host: "a", what: "one" },
      { host: "b", what: "one", isAssumed: true },
      { host: "a", what: "two" },
    ]);

    assert.equal(
      text,
      "a: one\na: two\n\nb does not exist yet, so the preview assumes a freshly installed host\nb: one",
    );
  });
});
