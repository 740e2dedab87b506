import assert from "node:assert/strict";
import { configSecrets } from "../../../cli/bundle/config-secrets.ts";
import { rejectPlainSecrets } from "../../../cli/export/plain-secrets.ts";

describe("The search for secrets in an export", () => {
  const password = `it's a "horse"/battery+&~`;
  const key = "-----BEGIN KEY-----\nMC4CAQAwBQYDK2Vw\n-----END KEY-----\n";
  const host = "db.shop.example.com";
  const config = {
    "shop:db": {
      value: JSON.stringify({
        host,
        users: [{ password, name: "marked-as-secret" }],
        key,
        project: "acme-production",
      }),
      secret: true,
    },
    "shop:account": { value: JSON.stringify({ universe_domain: "googleapis.com" }), secret: true },
    "shop:env": { value: 'MODE=a-mode-of-the-app\r\nDB_PASSWORD="from-one-of-its-lines"\r\n', secret: true },
    "shop:url": { value: "postgres://app:inside%20of%20a%20URL@db/shop", secret: true },
    "shop:encoded": { value: btoa("decoded-by-the-program"), secret: true },
    "shop:pin": { value: "postgres", secret: true },
    "gcp:project": { value: "acme-production", secret: false },
  };
  const secrets = configSecrets(config, `KEY  VALUE\ndb   {"host":"${host}","key":"[secret]"}\n`);

  function check(fields: object, kind = "ConfigMap"): readonly string[] {
    const content = { apiVersion: "v1", kind, metadata: { name: "db" }, ...fields };
    const keys = kind === "Secret" && { sops: { recipients: [], digestKey: "" } };
    return rejectPlainSecrets([{ path: "db.yaml", content, ...keys }], "flux", secrets);
  }

  const forms = {
    "plain text": password,
    "a URL": Object.assign(new URL("db://admin@host"), { password }).href,
    "Go's urlquery": "it%27s+a+%22horse%22%2Fbattery%2B%26~",
    "Go's JSON": JSON.stringify(password).replace("&", "\\u0026"),
    "single quotes": password.replace("'", "''"),
    "wrapped Base64": btoa(`user:${password}`).replaceAll(/.{16}/gu, "$&\n"),
    hexadecimal: Buffer.from(password).toString("hex"),
    "indented lines": key.replaceAll("\n", "\r\n    "),
  };
  for (const [name, text] of Object.entries(forms)) {
    it(`finds a part of a secret in ${name}`, () => {
      for (const fields of [
        { data: { text } },
        { binaryData: { text: btoa(text) } },
        { spec: { [text]: 1 } },
      ])
        assert.throws(
          () => check(fields),
          /a part of the secret configuration value "shop:db"(?![^]*horse)/u,
        );
    });
  }

  it("accepts the parts that the configuration has in plain text", () => {
    assert.deepEqual(check({ data: { host, image: "gcr.io/acme-production/web" } }), []);
  });

  for (const text of [
    "from-one-of-its-lines",
    "inside of a URL",
    "decoded-by-the-program",
    "marked-as-secret",
  ]) {
    it(`finds a password that the program took out of a secret: ${text}`, () => {
      assert.throws(() => check({ data: { text } }), /a part of the secret configuration value/u);
    });
  }

  it("only warns of the parts of credentials that are usually public", () => {
    const warnings = check({ data: { url: "https://storage.googleapis.com/b", mode: "a-mode-of-the-app" } });

    assert.match(warnings.join(), /"shop:account".*"shop:env"/u);
  });

  it("warns of a short secret", () => {
    assert.match(
      check({ data: { image: "postgres:17" } }).join(),
      /short secret configuration value "shop:pin"/u,
    );
  });

  it("finds a Secret's value in its annotation, unless that is a name", () => {
    const secret = (value: string, field = "value"): object => ({
      metadata: { name: "shop-database", annotations: { note: value } },
      data: { [field]: btoa(value) },
    });

    assert.throws(() => check(secret("from-another-file"), "Secret"), /the annotation "note" would show/u);
    assert.deepEqual(check(secret("orders-service", "username"), "Secret"), []);
    assert.deepEqual(check(secret("shop-database"), "Secret"), []);
  });
});
