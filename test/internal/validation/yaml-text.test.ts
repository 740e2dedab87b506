import assert from "node:assert/strict";
import { parse, parseDocument, stringify } from "yaml";
import { documentText, yamlText } from "../../../internal/validation/yaml-text.ts";
import { awkwardStrings } from "../../support/harness/awkward-strings.ts";

// test/long/gitops/yaml-text.test.ts compares with Go's parser.
describe("The YAML writer", () => {
  it("escapes the strings that Go would misread", () => {
    const text = yamlText({ "<<": ["0o17", "0X1F", "\ta\n", "a\u2028b"] });

    assert.equal(text, '"<<":\n  - "0o17"\n  - "0X1F"\n  - "\\ta\\n"\n  - "a\\u2028b"\n');
  });

  it("writes seeded strings so that they read back", () => {
    const texts = awkwardStrings(1000);

    assert.deepEqual(parse(yamlText({ texts }), { version: "1.1" }), { texts });
  });

  it("keeps the text that hosts already have", () => {
    const value = {
      a: ["10.0.0.1", "100Mi", "5%", "on", "a\n\tb\n", " a\nb", "word ".repeat(40).trim(), "é"],
    };

    assert.equal(yamlText(value), stringify(value, { version: "1.1" }));
  });

  it("keeps a parsed file's unquoted words, and quotes new ones", () => {
    const document = parseDocument("# Mine\ninsecure: yes\nname: old\n");
    document.set("name", "no");

    assert.equal(documentText(document), '# Mine\ninsecure: yes\nname: "no"\n');
  });

  it("names the place of a string that is not Unicode", () => {
    assert.throws(
      () => yamlText({ data: { title: "😀".slice(0, 1) } }),
      /Cannot write "data.title" as YAML/u,
    );
  });
});
