import assert from "node:assert/strict";

import { findForbidden } from "../../scripts/gates/forbidden.ts";
import { findDeadLinks, findDeadPaths, findOrphans } from "../../scripts/gates/links.ts";
import { findSharedSymbols } from "../../scripts/gates/global-symbols.ts";
import { findMissingTests } from "../../scripts/gates/named-tests.ts";
import { checkSnippets, findSnippets, runSnippets } from "../../scripts/gates/snippets.ts";
import { findStrayStatus } from "../../scripts/gates/test-status.ts";

describe("findDeadLinks()", () => {
  const pages = new Map([
    [
      "docs/a.md",
      "# First thing\n\n[b](b.md#the-second-thing) [top](../README.md) [here](#first-thing) [code](../kube/)",
    ],
    [
      "docs/b.md",
      "## The `second` thing!\n\n```md\n[not a link](nowhere.md)\n```\n[web](https://example.com/x)",
    ],
  ]);
  const exists = (path: string): boolean => ["README.md", "kube"].includes(path);

  it("accepts pages, anchors, folders and addresses of the web, and ignores code", () => {
    assert.deepEqual(findDeadLinks(pages, exists), []);
  });

  it("numbers the anchors of a repeated heading", () => {
    const page = "# A\n\n# A\n\n[x](#a) [x](#a-1) [x](#a-2)";

    assert.deepEqual(findDeadLinks(new Map([["c.md", page]]), exists), [
      'c.md: Cannot follow the link "#a-2": nothing is there',
    ]);
  });

  const dead: readonly (readonly [title: string, text: string])[] = [
    ["a missing page", "[x](gone.md)"],
    ["a missing anchor", "[x](b.md#third-thing)"],
    ["a missing anchor of its own page", "[x](#third)"],
    ["a missing reference", "[x][1]\n\n[1]: gone.md"],
    ["a missing picture", "![x](gone.png)"],
  ];
  for (const [title, text] of dead) {
    it(`names ${title}`, () => {
      const problems = findDeadLinks(new Map([...pages, ["docs/c.md", text]]), exists);

      assert.equal(problems.length, 1);
      assert.match(problems[0] ?? "", /^docs\/c\.md: Cannot follow the link/);
    });
  }
});

describe("findOrphans()", () => {
  it("names the pages beside an index that it does not link to", () => {
    const pages = new Map([
      ["docs/README.md", "[a](a.md#x)"],
      ["docs/a.md", ""],
      ["docs/b.md", ""],
      ["docs/decisions/c.md", ""],
    ]);

    assert.deepEqual(findOrphans(pages, "docs/README.md"), [
      "docs/README.md: Cannot lead to docs/b.md: it has no link to it",
    ]);
  });
});

describe("findDeadPaths()", () => {
  it("names the missing folders and source files of pages about the repository", () => {
    const text = "`cli/main.ts`, `kube/client.ts`, `toolchain/bundle/` and `logs/`";
    const pages = new Map([
      ["docs/decisions/a.md", text],
      ["docs/guides/b.md", text],
    ]);

    assert.deepEqual(
      findDeadPaths(pages, (path) => path === "cli/main.ts"),
      [
        'docs/decisions/a.md: Cannot name the path "kube/client.ts": nothing is there',
        'docs/decisions/a.md: Cannot name the path "toolchain/bundle/": nothing is there',
      ],
    );
  });
});

describe("findStrayStatus()", () => {
  const [guide, matrix] = ["docs/guides/a.md", "docs/reference/support-matrix.md"];
  const warning = "**This is untested.** See the [support matrix](../reference/support-matrix.md#clouds).";
  const rows: readonly (readonly [title: string, page: string, text: string, lines: readonly number[]])[] = [
    ["accepts one warning that links to the matrix", guide, warning, []],
    ["rejects a second warning", guide, `${warning}\n${warning}`, [2]],
    ["rejects a warning without the link", "README.md", "arm64 is untested.", [1]],
    ["rejects a section about tests", guide, "# A\n\n## What has been tested", [3]],
    ["rejects a note on what has not run", guide, "It has never run.\nNo mesh has run with it.", [1, 2]],
    ["rejects the name of a test file", guide, "`test/long/a.test.ts` checks it.", [1]],
    ["accepts other uses of the same words", guide, "Test hooks never run. The wave has not passed.", []],
    ["skips code blocks, and counts their lines", guide, "```sh\n# tested at a0f5108\n```\nuntested", [4]],
    ["accepts status in the matrix", matrix, "It is untested.\nIt has never run.", []],
    ["accepts status on a page about the tests", "docs/development/a.md", "`test/e2e/` is tested.", []],
    ["rejects a commit hash even in the matrix", matrix, "Stacks of `a0f5108`\nSince 155048ff.", [1, 2]],
    ["accepts digests, numbers and words", guide, "`4f1c09be72aa`, 16777216, defaced, `web-5c689b67f7`", []],
  ];

  for (const [title, page, text, lines] of rows) {
    it(title, () => {
      const problems = findStrayStatus(new Map([[page, text]]));

      assert.deepEqual(
        problems.map((problem) => problem.split(": ")[0]),
        lines.map((line) => `${page}:${line}`),
      );
    });
  }
});

describe("The programs of a page", () => {
  const page = (code: string): string => `# Page\n\n\`\`\`ts\n${code}\n\`\`\`\n`;

  it("are the TypeScript blocks with an import", () => {
    const text = `${page("const a = 1;")}${page('import "node:fs";')}\n\`\`\`sh\nimport x\n\`\`\`\n`;

    assert.deepEqual(findSnippets("a.md", text), [{ page: "a.md", line: 9, text: 'import "node:fs";\n' }]);
  });

  it("must compile as an ES module and as CommonJS", () => {
    const good = page(
      'import { errorCodes } from "./internal/errors.ts";\nerrorCodes.KEELSON_INTERNAL.trim();',
    );
    const bad = page('import { errorCodes } from "./internal/errors.ts";\n\nerrorCodes.KEELSON_NONSENSE;');
    const esm = page('import "node:fs";\nawait Promise.resolve();');
    const snippets = Object.entries({ good, bad, esm }).flatMap(([name, text]) =>
      findSnippets(`${name}.md`, text),
    );

    const problems = checkSnippets(process.cwd(), snippets);

    assert.match(problems.join("\n"), /^bad\.md:6: .*KEELSON_NONSENSE.*\nesm\.md:5: .*CommonJS.*$/);
  });

  it("must run under mocks, without the network", () => {
    const imports = `import { App, Chart } from "cdk8s";
      import { WebService } from "keelson/constructs";
      import { hetzner } from "keelson/clouds/hetzner";
      import { CloudCluster, LocalCluster } from "keelson/stacks";`;
    const programs = {
      output: 'new LocalCluster("lab").clusterId.apply(() => { throw new Error("too late"); });',
      // Without sshFrom, a real run looks up this computer's public address.
      good: 'new CloudCluster("edge", { controlPlane: { hosts: hetzner({ size: "cx23" }) } });',
      construct:
        'const chart = new Chart(new App(), "a");\nnew WebService(chart, "b", { image: "b:1", port: 99999 });',
      network: '(await import("node:net")).connect("./no.socket");',
    };
    const snippets = Object.entries(programs).flatMap(([name, code]) =>
      findSnippets(name, page(`${imports}\n${code}`)),
    );

    const problems = runSnippets(snippets);

    assert.match(
      problems.join("\n"),
      /^output:4: too late\nconstruct:4: .*99999.*\nnetwork:4: .*not use the network/s,
    );
  });
});

describe("findForbidden()", () => {
  it("names each file and line with a forbidden text", () => {
    const files = new Map([
      ["a.ts", "fine"],
      ["b.ts", "one\nsee mirror.corp.example here"],
    ]);

    assert.deepEqual(findForbidden(files, [{ text: "mirror.corp.example", why: "private" }]), [
      'b.ts:2: Cannot contain "mirror.corp.example": private',
    ]);
  });
});

describe("findMissingTests()", () => {
  const page =
    "`test/a.test.ts`\n## Incidents in other projects\n| Flux #1 | It broke | `test/b.test.ts` |\n";
  const check = (files: Readonly<Record<string, string>>): readonly string[] =>
    findMissingTests("page.md", new Map(Object.entries({ "page.md": page, ...files })));

  it("accepts files that exist and name their incident", () => {
    assert.deepEqual(check({ "test/a.test.ts": "", "test/b.test.ts": 'it(\n"holds (Flux #1)"' }), []);
  });

  it("names a missing file, and a file without the incident's test", () => {
    assert.deepEqual(check({ "test/b.test.ts": 'it("holds (Flux #12)"' }), [
      "page.md: Cannot name test/a.test.ts: it does not exist",
      'page.md: Cannot name test/b.test.ts for Flux #1: none of its titles has "(Flux #1)"',
    ]);
  });

  it("fails if the table is gone", () => {
    assert.match(check({ "page.md": "" }).join(), /Cannot find the table/);
  });
});

describe("findSharedSymbols()", () => {
  it("names a key that a second file of the constructs uses", () => {
    const files = new Map([
      ["constructs/a.ts", 'Symbol.for("a"); Symbol.for("a");'],
      ["constructs/b.ts", 'Symbol.for("b"); Symbol.for("a");'],
      ["stacks/c.ts", 'Symbol.for("b");'],
    ]);

    assert.deepEqual(findSharedSymbols(files), [
      'constructs/b.ts: Cannot use Symbol.for("a"): constructs/a.ts already does',
    ]);
  });
});
