import assert from "node:assert/strict";
import { commentFor } from "../support/delivery/preview-comment.ts";

describe("The comment on a pull request", () => {
  const head = "    edge: 1 to delete\n    Deletes apps/Deployment shop/checkout\n";
  const end = "Resources:\n    ~ 1 to update\n";

  it("keeps all of the preview in a code block [needs bash]", async () => {
    const comment = await commentFor("```\n@everyone\r/merge\n\n<img src=x>\n");

    const [title, , ...lines] = comment.trimEnd().split(/[\r\n]/u);
    assert.equal(title, "### Preview");
    assert.deepEqual(lines, ["    ```", "    @everyone/merge", "    ", "    <img src=x>"]);
  });

  for (const [what, line] of Object.entries({
    fields: '        + data.key: "value"\n',
    objects: "    + ConfigMap shop/settings\n",
  })) {
    it(`names every deletion, and the command for the rest, if it has no room for the ${what} [needs bash]`, async () => {
      const comment = await commentFor(head + line.repeat(5000) + end);

      assert.ok(comment.length < 65_536);
      assert.match(
        comment,
        /KEELSON_PREVIEW=full npm run preview.*Deletes apps\/Deployment shop\/checkout.*1 to update/su,
      );
      assert.doesNotMatch(comment, /data\.key/u);
    });
  }
});
