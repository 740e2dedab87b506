import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { controls } from "../../../cli/cis/controls/index.ts";
import { keelson } from "../../../cli/program.ts";

describe("keelson doctor --cis", () => {
  for (const [words, said] of [
    [["--kubeconfig", "config"], /--kubeconfig needs --cis/],
    [["--cis", "--context", "prod"], /--context needs --kubeconfig/],
    [["--cis", "--kubeconfig", "config", "--stack", "prod"], /--kubeconfig or --stack, not both/],
    [["--cis", "--kubeconfig", "./no-such-file.yaml"], /no-such-file\.yaml/],
  ] as const) {
    it(`refuses the arguments ${JSON.stringify(words)}`, async () => {
      const program = keelson(new AbortController().signal, () => undefined);

      await assert.rejects(program.parseAsync(["doctor", ...words], { from: "user" }), said);
    });
  }

  it("has its exceptions documented, and no others", () => {
    const page = readFileSync("docs/guides/hardening.md", "utf8");
    const section = page.slice(page.indexOf("## Exceptions"), page.indexOf("## What is read"));

    assert.deepEqual(
      section.match(/(?<=^\| )[\d.]+/gm),
      controls.filter(({ exception }) => exception !== undefined).map(({ id }) => id),
    );
  });
});
