import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

describe("The global symbols that mark constructs", () => {
  it("have a different key in each file, so that no feature reads another's data", () => {
    const files = globSync(join(import.meta.dirname, "../../constructs/**/*.ts"));

    const keys = files.flatMap((file) => [
      ...new Set(readFileSync(file, "utf8").match(/Symbol\.for\(".+?"\)/g)),
    ]);

    assert.ok(keys.length > 5);
    assert.deepEqual(
      keys.filter((key, index) => keys.indexOf(key) !== index),
      [],
    );
  });
});
