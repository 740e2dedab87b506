import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import fc from "fast-check";
import { Config, describeFindings, Secret, type SecretProps } from "../../constructs/index.ts";
import { render } from "../../constructs/testing/index.ts";
import { at } from "../../constructs/values/manifest-fields.ts";
import { appFindingsOf, newChart } from "../support/constructs/constructs.ts";

describe("The data of a Config or Secret", () => {
  let folder = "";

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "keelson-env-"));
  });
  after(() => {
    rmSync(folder, { recursive: true });
  });

  function file(content: string | Buffer, name = ".env"): string {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  }

  const secretOf = (props: SecretProps) => render((chart) => new Secret(chart, "env", props)).get("Secret");
  const configOf = (props: object) => render((chart) => new Config(chart, "env", props)).get("ConfigMap");

  function problemsOf(props: object, Kind: typeof Config | typeof Secret = Secret): string {
    return describeFindings(appFindingsOf(new Kind(newChart(), "env", props)));
  }

  // The first rows are the examples of Compose's reference for env_file.
  const lines: readonly (readonly [string, string])[] = [
    ["VAR=VAL", "VAL"],
    ['VAR="VAL"', "VAL"],
    ["VAR='VAL'", "VAL"],
    ["VAR: VAL", "VAL"],
    ["VAR = VAL  ", "VAL"],
    ["VAR=VAL # comment", "VAL"],
    ["VAR=VAL# not a comment", "VAL# not a comment"],
    ['VAR="VAL # not a comment"', "VAL # not a comment"],
    ['VAR="VAL" # comment', "VAL"],
    ["VAR='$OTHER'", "$OTHER"],
    ["VAR='${OTHER}'", "${OTHER}"],
    [String.raw`VAR='Let\'s go!'`, "Let's go!"],
    [String.raw`VAR="{\"hello\": \"json\"}"`, '{"hello": "json"}'],
    [String.raw`VAR="some\tvalue"`, "some\tvalue"],
    [String.raw`VAR='some\tvalue'`, String.raw`some\tvalue`],
    [String.raw`VAR=some\tvalue`, String.raw`some\tvalue`],
    ["VAR=", ""],
    ["VAR= # comment", ""],
    ["VAR=#fff", "#fff"],
    ["  export VAR=a=b==", "a=b=="],
    ["VAR='one\n# two'", "one\n# two"],
    ["VAR=old\nVAR=new", "new"],
    ['VAR="$OTHER/${OTHER}"', "other/other"],
    ["VAR=${UNSET:-${OTHER}}${EMPTY-no}${EMPTY:-!}${OTHER:+yes}${UNSET+no}", "other!yes"],
    [String.raw`VAR="a$$b\$c $ 5$"`, "a$b$c $ 5$"],
  ];
  for (const [line, value] of lines) {
    it(`reads the line ${JSON.stringify(line)} of a .env file`, () => {
      assert.equal(
        at(
          secretOf({ envFile: file(`OTHER=other\nEMPTY=\n\n# it's a comment\n${line}`) }),
          "stringData",
          "VAR",
        ),
        value,
      );
    });
  }

  const text = 'A=é\nB="one\ntwo"\n';
  const windows = `\uFEFF${text.replaceAll("\n", "\r\n")}`;
  for (const [form, bytes] of Object.entries({
    "UTF-8 with a byte-order mark and CRLF": Buffer.from(windows),
    "UTF-16 LE": Buffer.from(windows, "utf16le"),
    "UTF-16 BE": Buffer.from(windows, "utf16le").swap16(),
  })) {
    it(`is the same object for a file in ${form}`, () => {
      assert.deepEqual(secretOf({ envFile: file(bytes) }), secretOf({ data: { A: "é", B: "one\ntwo" } }));
    });
  }

  it("keeps any value in double quotes", () => {
    fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(...Array.from("a \n\"'\\$#{}=é")) }), (value) => {
        const envFile = file(`A="${value.replaceAll(/["\\$]/g, String.raw`\$&`)}"\n`);
        assert.deepEqual(at(configOf({ envFile }), "data"), { A: value });
      }),
    );
  });

  it("lets later files and data override, and lets data supply a name without a value", () => {
    const envFile = [file("A=1\nB=1\nC=1\nD"), pathToFileURL(file("B=${A}2", "local.env"))];

    assert.deepEqual(at(configOf({ envFile, data: { C: "3", D: "4" } }), "data"), {
      A: "1",
      B: "12",
      C: "3",
      D: "4",
    });
  });

  const faults: readonly (readonly [string | Buffer, RegExp])[] = [
    ['B="hunter2', /does not end with its closing "/],
    ['B="hunter2\nC="x"', /does not end with its closing "/],
    ["B=a$hunter2", /no earlier line sets.*single quotes/s],
    ["B=${hunter2", /is not closed/],
    ["hunter2", /has no value/],
    ["hunter2 is it", /not an assignment/],
    [Buffer.from("B=hunter2é", "latin1"), /not valid UTF-8/],
  ];
  for (const [line, message] of faults) {
    it(`names the line, but not the value, of ${JSON.stringify(String(line))}`, () => {
      const problems = problemsOf({
        envFile: file(Buffer.concat([Buffer.from("A=1\r\n"), Buffer.from(line)])),
      });

      assert.match(problems, /\.env", line 2: /);
      assert.match(problems, message);
      assert.doesNotMatch(problems, /hunter2/);
    });
  }

  it("warns of an empty file, but not of one with only a comment", () => {
    const secret = (text: string) => render((chart) => new Secret(chart, "env", { envFile: file(text) }));

    for (const empty of ["", "\uFEFF\r\n"]) secret(empty).expectFindings("file-empty");
    secret("# Nothing yet\n").expectFindings();
  });

  it("reports a missing file, a file's text instead of its path, and a password in a Config", () => {
    assert.match(problemsOf({ envFile: join(folder, "missing") }), /does not exist/);
    assert.doesNotMatch(problemsOf({ envFile: "A=hunter2" }), /^$|hunter2/);
    assert.match(
      problemsOf({ envFile: file("DB_PASSWORD=hunter2") }, Config),
      /envFile\.DB_PASSWORD.*with a Secret/s,
    );
  });

  it("holds bytes in Base64, and has another name for other bytes", () => {
    const data = { text: "a", bytes: Buffer.from([0, 255]) };

    const [config, secret] = [configOf({ data }), secretOf({ data })];

    assert.deepEqual([at(config, "binaryData"), at(secret, "data")], [{ bytes: "AP8=" }, { bytes: "AP8=" }]);
    assert.notEqual(
      configOf({ data: { ...data, bytes: new Uint8Array([1]) } }).metadata.name,
      config.metadata.name,
    );
  });

  it("must have the keys of the Secret's type", () => {
    const type = "kubernetes.io/dockerconfigjson";

    assert.equal(at(secretOf({ type, data: { ".dockerconfigjson": "{}" } }), "type"), type);
    assert.match(problemsOf({ type, data: { "config.json": "{}" } }), /needs the key "\.dockerconfigjson"/);
  });

  const oversized = [
    ["a value that doubles", `A=xxxxxxxx\n${"A=$A$A\n".repeat(30)}`, 19],
    ["a value with many references", `A=${"x".repeat(1e6)}\nB=${"$A".repeat(1000)}`, 2],
    ["many values", `A=${"x".repeat(4e5)}\nB=$A\nC=$A\n!`, 3],
    ["names without values", `${"A".repeat(2e6)}=\n${"B".repeat(2e6)}=\n!`, 2],
  ] as const;
  for (const [name, text, line] of oversized) {
    it(`is refused at the line that exceeds the limit: ${name}`, () => {
      assert.match(
        problemsOf({ envFile: file(text) }),
        new RegExp(`line ${line}: the variables are too large`),
      );
    });
  }

  it("may fill the limit, and does not count a replaced value", () => {
    const A = "x".repeat(2 ** 20);

    assert.deepEqual(at(configOf({ envFile: file(`A=${A}\nA=$A`) }), "data"), { A });
  });
});
