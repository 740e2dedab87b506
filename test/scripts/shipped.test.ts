import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { shipped } from "../../scripts/pins/shipped.ts";

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

describe("The images and binaries that users get", () => {
  it("are the tested releases, unless docs/development/toolchain.md gives the reason", () => {
    const rows = read("docs/development/toolchain.md").matchAll(
      /^\| `(.+?)` \| (.+?) \| (.+?) \| \S.+ \|$/gm,
    );
    const explained = [...rows].flatMap(([, name, versions = "", tested]) =>
      versions.split(", ").map((version) => [name, version, tested].join(" ")),
    );

    const different = shipped()
      .filter(({ version, tested }) => version !== tested)
      .map(({ name, version, tested = "None" }) => [name, version, tested].join(" "));

    assert.deepEqual(explained.toSorted(), [...new Set(different)].toSorted());
  });

  it("include every image that the library names", () => {
    const listed = new Set(shipped().map(({ image }) => image));
    const literal = /^(?! *\/?\*).*[=:] "((?:\w+\.)+\w+\/[\w./-]+:[\w.-]+)"/gm;

    const named = globSync("{bootstrap,constructs,platform,stacks}/**/*.ts", { cwd: root }).flatMap((path) =>
      [...read(path).matchAll(literal)].map(([, image]) => image),
    );

    assert.ok(named.length > 0);
    assert.deepEqual(
      named.filter((image) => !listed.has(image)),
      [],
    );
  });
});
