import assert from "node:assert/strict";
import { sidebarOf, sitePages } from "../../scripts/site/pages.ts";

describe("The pages of the site", () => {
  const pages = sitePages(
    new Map([
      ["docs/README.md", "# Docs\n\n**Begin**\n\n[a](guides/a.md), [why](decisions/)"],
      [
        "docs/guides/a.md",
        "# A\n[home](../README.md#docs) [code](../../x.ts) [far](https://example.org)\n```\nf[0](y)\n```",
      ],
      ["docs/decisions/1.md", "# One"],
    ]),
  );

  it("lead to each other, and name what only the repository has", () => {
    assert.equal(
      pages.get("guides/a.md"),
      "# A\n[home](/index.md#docs) code (`x.ts` in the repository) [far](https://example.org)\n```\nf[0](y)\n```",
    );
  });

  it("are each in the sidebar once", () => {
    assert.deepEqual(
      sidebarOf(pages).map(({ text, items }) => `${text}: ${items.map((item) => item.text).join()}`),
      ["Begin: A", "Decisions: One"],
    );
  });
});
