import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { isDeepStrictEqual, promisify } from "node:util";
import { brotliDecompressSync } from "node:zlib";
import { isRecord } from "../../internal/validation/is-record.ts";
import { lastRelease, renderedChanges } from "./rendered-changes.ts";

type Rendered = Record<string, { objects?: Record<string, object>; error?: string }>;

const read = async (file: string) =>
  JSON.parse(brotliDecompressSync(await readFile(file)).toString()) as Rendered;

/** The paths at which two values differ. A list of another length differs as a whole. */
function differences(before: unknown, after: unknown, path: readonly string[] = []): readonly string[] {
  if (isDeepStrictEqual(before, after)) return [];
  if (Array.isArray(before) && Array.isArray(after) && before.length === after.length)
    return before.flatMap((item, index) => differences(item, after[index], [...path, String(index)]));
  if (isRecord(before) && isRecord(after))
    return Object.keys({ ...before, ...after }).flatMap((key) =>
      differences(before[key], after[key], [...path, key]),
    );
  if (before === undefined) return [`${path.join(".")} added`];
  return [`${path.join(".")} ${after === undefined ? "removed" : "changed"}`];
}

describe(`the programs of ${lastRelease}, rendered by that version and by this one`, function () {
  this.timeout(600_000);
  let working: [string, Rendered[string]][];
  let today: Rendered;
  let found: readonly string[];

  before(async () => {
    const folder = await mkdtemp(join(tmpdir(), "keelson-rendered-"));
    const file = join(folder, "rendered.json.br");
    const script = join(import.meta.dirname, "record-rendered.ts");
    try {
      await promisify(execFile)(process.execPath, ["--conditions=keelson-source", script, lastRelease, file]);
      today = await read(file);
    } finally {
      await rm(folder, { recursive: true });
    }
    const recorded = await read(join(import.meta.dirname, lastRelease, "rendered.json.br"));
    working = Object.entries(recorded).filter(([, { error }]) => error === undefined);
    found = working.flatMap(([program, { objects }]) =>
      differences(objects, today[program]?.objects).map((each) => `${program} ${each}`),
    );
  });

  it("have no new error", () => {
    const errors = working.map(([program]) => [program, today[program]?.error]);

    assert.ok(working.length > 100, "most programs must have worked when they were recorded");
    assert.deepEqual(
      errors.filter(([, error]) => error !== undefined),
      [],
    );
  });

  it("differ only as rendered-changes.ts lists", () => {
    assert.deepEqual(
      found.filter((line) => !renderedChanges.some(({ at }) => at.test(line))),
      [],
    );
  });

  it("keep their Jobs, whose templates are immutable and whose names decide whether they run again", () => {
    assert.deepEqual(
      found.filter((line) => / Job /.test(line)),
      [],
    );
  });

  it("show every change that is listed", () => {
    assert.deepEqual(
      renderedChanges.filter(({ at }) => !found.some((line) => at.test(line))),
      [],
    );
  });
});
