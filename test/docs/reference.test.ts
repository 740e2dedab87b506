import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";

// `npm run docs` checks that the committed pages are what the generator writes.
const reference = (page: string): string => readFileSync(`docs/reference/${page}.md`, "utf8");

const sectionOf = (page: string, heading: string): string =>
  reference(page)
    .split(/^### /m)
    .find((text) => text.startsWith(`${heading}\n`)) ?? assert.fail(`${page} has no ${heading}`);

const rowOf = (page: string, heading: string, property: string): string =>
  sectionOf(page, heading)
    .split("\n")
    .find((line) => line.startsWith(`| \`${property}\` |`)) ?? "";

describe("The generated reference", () => {
  const rows: Readonly<
    Record<string, readonly [page: string, heading: string, property: string, row: RegExp]>
  > = {
    "has a construct's inherited properties": ["constructs", "WebService", "image", /required \|$/],
    "has the properties of each member of a union": ["constructs", "WebService", "autoscale", /#autoscale/],
    "requires neither of two alternatives": ["constructs", "Route", "rules", /\| +\|$/],
    "leaves out a forbidden property": ["constructs", "MountedVolume", "size", /^$/],
    "has the keys that a patch accepts": ["constructs", "StatefulServicePatch", "peers", /headless/],
    "has a cluster setting whose type is not exported": ["stacks", "Network", "podCidr", /10\.244\.0\.0/],
    "has the nested options of an add-on": ["add-ons", "BgpPeer", "port", /179 \|$/],
    "has the options of a cloud": ["clouds", "AwsArgs", "diskGib", /40 \|$/],
    "lists the values that a constant allows": ["clouds", "HetznerArgs", "location", /"hel1"/],
    "links to a type on another page": ["stacks", "ExistingCluster", "profile", /constructs\.md#profile/],
    "tells apart two types of one name": ["add-ons", "AddOnArgs", "postgres", /\(#postgresoptions\)/],
    "marks a deprecated option": ["add-ons", "DatabaseOptions", "retentionDays", /Deprecated.*maxAge/],
  };
  for (const [title, [page, heading, property, row]] of Object.entries(rows)) {
    it(title, () => {
      assert.match(rowOf(page, heading, property), row);
    });
  }
});

describe("The pages of the constructs", () => {
  it("start with an example, show each construct, and link to its reference", () => {
    const pages = globSync(["docs/constructs.md", "docs/constructs/*.md"]).map((path) =>
      readFileSync(path, "utf8"),
    );
    const names = reference("constructs").match(/(?<=^new )\w+(?=\(\w+\??: )/gm) ?? [];

    const missing = names.filter(
      (name) =>
        !pages.some(
          (text) =>
            text.includes(`new ${name}(`) && text.includes(`reference/constructs.md#${name.toLowerCase()})`),
        ),
    );

    assert.ok(names.length > 20);
    assert.deepEqual(missing, []);
    for (const text of pages) assert.match(text, /^# .+\n\n```ts\n/);
  });
});
