import assert from "node:assert/strict";
import fc from "fast-check";
import { parseManifests } from "../../constructs/manifests/parse/parse-manifests.ts";
import { parseSimpleYaml } from "../../constructs/manifests/parse/simple-yaml.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { files, malformed, scalars, widget } from "../support/constructs/manifest-samples.ts";

const specsOf = (text: string): unknown[] =>
  parseManifests(text, "m.yaml").map(({ manifest }) => manifest["spec"]);

/** What kubectl misreads or leaves to the API server, and keelson's own limits. */
const refused: typeof malformed = {
  "two objects without a separator": [
    widget("  1") + widget("  2", "b"),
    /line 7: one document has two objects/,
  ],
  "an integer that would be rounded": [widget("  a: 9007199254740993"), /line 5: an integer is too large/],
  "a key that cdk8s would drop": [
    widget("  __proto__: {}"),
    /line 5: cdk8s cannot render a key named "__proto__"/,
  ],
  "a no-break space as indentation": [widget("  a: 1\n\u00A0\u00A0b: 2"), /line 6: .*no-break space/],
  "a generated name": ["apiVersion: batch/v1\nkind: Job\nmetadata: {generateName: a-}", /generateName/],
  "an item without a name": [
    "apiVersion: v1\nkind: SecretList\nitems:\n- data: {}",
    /line 4: the object has no metadata.name/,
  ],
  "deep nesting": [widget(`  ${"[".repeat(100_000)}`), /line 5: it is nested deeper than 200 levels/],
  "deep nesting through aliases": [
    widget(`  a: &a ${"[".repeat(150)}${"]".repeat(150)}\n  b: ${"[".repeat(150)}*a${"]".repeat(150)}`),
    /line 6: it is nested deeper than 200 levels/,
  ],
  "many aliases of a long string": [
    widget(`  a: &a ${"b".repeat(2 ** 20)}\n  c: [${"*a,".repeat(65)}]`),
    /line 6: its aliases expand/,
  ],
  "a text above the size limit": [" ".repeat(64 * 2 ** 20 + 1), /larger than 64 MiB/],
};

/** The objects of a text or its error, when a last line does or does not make it look like a CRD. */
function outcomes(text: string): readonly unknown[] {
  return ["openAPIV3Schema:", "another comment"].map((comment) => {
    try {
      return parseManifests(`${text}\n---\n# ${comment}\n`, "m.yaml");
    } catch (error) {
      return error;
    }
  });
}

describe("The faster parser for CRDs", () => {
  it("reads a schema as controller-gen writes it", () => {
    const text =
      "---\nspec:\n  versions:\n  - name: v1\n    description: |-\n      One\n\n      two\n    default: {}\n    served: true\n    maximum: 10\n";

    const versions = [{ name: "v1", description: "One\n\ntwo", default: {}, served: true, maximum: 10 }];
    assert.deepEqual(parseSimpleYaml(text), [{ value: { spec: { versions } }, offset: 4 }]);
  });

  it("gives the same objects and errors for all samples, and where the libraries differ", () => {
    const differences = [
      "  a: |1\n     \n",
      '  a: "\\\n\n   b"',
      "  a: |\n   b\n\t",
      '- "a"b: c',
      '- "a"? \n  b',
    ];
    const samples = Object.values({ ...files, ...malformed, ...refused }).map(([text]) => text);

    for (const text of [
      ...samples.filter((each) => each.length < 10_000),
      ...differences.map((each) => widget(each)),
    ]) {
      const [fast, usual] = outcomes(text);
      assert.deepEqual(fast, usual, text);
    }
  });

  it("gives the same objects and errors for any mix of YAML's syntax", () => {
    const syntax = [
      "\n",
      "\n  ",
      "\n    ",
      "k: ",
      "- ",
      "|\n    ",
      ">+\n    ",
      "yes",
      "010",
      ..."a \t\"'\\#[]{},:&*!~".split(""),
    ];
    fc.assert(
      fc.property(fc.array(fc.constantFrom(...syntax)), (parts) => {
        const [fast, usual] = outcomes(widget(`  a: ${parts.join("")}`));
        assert.deepEqual(fast, usual);
      }),
      { numRuns: 1000 },
    );
  });
});

describe("parseManifests", () => {
  it("reads scalars as kubectl does", () => {
    for (const [text, value] of scalars)
      assert.deepEqual(specsOf(widget(`  a: ${text}`)), [{ a: value }], text);
  });

  for (const [title, [text, specs]] of Object.entries(files)) {
    it(`reads ${title}`, () => {
      assert.deepEqual(specsOf(text), specs);
    });
  }

  for (const [title, [text, message]] of Object.entries({ ...malformed, ...refused })) {
    it(`rejects ${title}, without quoting a value`, () => {
      assert.throws(() => specsOf(text), { code: "KEELSON_INVALID_INPUT", message });
      assert.throws(() => specsOf(text), { message: /^Cannot read m\.yaml(?!.*hunter2)/ });
    });
  }

  it("returns any JSON value unchanged", () => {
    const values = fc.jsonValue().map((value) => JSON.stringify(value));
    fc.assert(
      fc.property(
        values.filter((text) => !/__proto__|constructor|\d{16}/.test(text)),
        (text) => {
          assert.deepEqual(specsOf(widget(`  ${text}`)), [JSON.parse(text)]);
        },
      ),
    );
  });

  it("fails only with a line number, wherever a file is damaged", () => {
    const texts = fc.constantFrom(...Object.values(files).map(([text]) => text));
    const damage = fc.constantFrom(..."\"'[]{}:-?&*!|>%#,\n\t ".split(""), "", "---\n", "? ", "<<: ");
    fc.assert(
      fc.property(texts, fc.nat(), damage, (text, position, inserted) => {
        const at = position % text.length;
        try {
          specsOf(text.slice(0, at) + inserted + text.slice(at + 1));
        } catch (error) {
          assert.ok(KeelsonError.is(error) && /, line \d+: /.test(error.message), String(error));
        }
      }),
      { numRuns: 500 },
    );
  });
});
