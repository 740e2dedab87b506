import assert from "node:assert/strict";
import { Config, jsonPatch, RawObject, Route, Secret, WebService } from "../../constructs/index.ts";
import { render } from "../../constructs/testing/index.ts";

const mebibyte = 1024 * 1024;
const image = "ghcr.io/acme/web:1.4.2";

type Build = Parameters<typeof render>[0];

function findings(build: Build, ...codes: readonly string[]): readonly string[] {
  return render(build)
    .findings.filter(({ code }) => codes.includes(code))
    .map(({ code, fieldPath }) => `${code} ${fieldPath}`.trim());
}

function raw(manifest: object, options = {}): Build {
  return (chart) =>
    new RawObject(chart, "raw", { apiVersion: "v1", kind: "ConfigMap", ...manifest }, options);
}

function nested(levels: number): object {
  return Array.from({ length: levels }).reduce<object>((inner) => ({ in: inner }), {});
}

describe("the size of an object", () => {
  const text = (bytes: number): string => "a".repeat(bytes);
  const base64 = (bytes: number): string => Buffer.alloc(bytes).toString("base64");
  const custom = { apiVersion: "acme.example/v1", kind: "Blob" };
  const circular: Record<string, unknown> = {};
  circular["self"] = circular;
  const annotations = { note: text(256 * 1024) };

  const rows: Readonly<Record<string, readonly [Build, string?]>> = {
    "a Config of exactly 1 MiB": [(chart) => new Config(chart, "c", { data: { a: text(mebibyte) } })],
    "a Config of one byte more, in two keys": [
      (chart) => new Config(chart, "c", { data: { a: text(mebibyte), b: "b" } }),
      "too-large data",
    ],
    "a Secret that is too large in bytes only": [
      (chart) => new Secret(chart, "s", { data: { a: "é".repeat(mebibyte / 2 + 1) } }),
      "too-large data",
    ],
    "1 MiB of binary data, which is longer in base64": [raw({ binaryData: { a: base64(mebibyte) } })],
    "1 MiB of binary data in lines": [
      raw({ binaryData: { a: base64(mebibyte).replaceAll(/.{76}/g, "$&\n") } }),
    ],
    "binary data and text together": [
      raw({ binaryData: { a: base64(mebibyte) }, data: { b: "b" } }),
      "too-large data",
    ],
    "a key of stringData that replaces one of data": [
      raw({ kind: "Secret", data: { a: base64(mebibyte) }, stringData: { a: "b" } }),
    ],
    annotations: [raw({ metadata: { annotations } }), "too-large metadata.annotations"],
    "a pod template's annotations": [
      raw({ apiVersion: "apps/v1", kind: "Deployment", spec: { template: { metadata: { annotations } } } }),
      "too-large spec.template.metadata.annotations",
    ],
    "a custom resource beyond etcd's default": [raw({ ...custom, spec: text(2 * mebibyte) }), "large-object"],
    "a custom resource beyond a request": [raw({ ...custom, spec: text(3 * mebibyte) }), "too-large"],
    "190 levels": [raw({ ...custom, spec: nested(190) })],
    "100,000 levels": [raw({ ...custom, spec: nested(100_000) }), "too-large spec.in.in"],
    "a circular object": [raw({ ...custom, spec: circular }), "too-large spec.self.self"],
    "a circular patch": [
      raw(custom, { patches: [{ spec: circular }] }),
      "too-large patches.0.spec.self.self",
    ],
  };
  for (const [title, [build, finding]] of Object.entries(rows)) {
    it(`is ${finding === undefined ? "accepted" : "a finding"} for ${title}`, () => {
      assert.deepEqual(findings(build, "too-large", "large-object"), finding === undefined ? [] : [finding]);
    });
  }

  for (const property of ["env", "podLabels", "podAnnotations", "image", "user", "rights"]) {
    it(`is a finding if a workload's ${property} contains itself`, () => {
      const { findings: all } = render(
        (chart) => new WebService(chart, "web", { image, port: 8080, [property]: circular }),
      );

      assert.ok(
        all.some(({ severity, fieldPath }) => severity === "error" && fieldPath.startsWith(property)),
      );
    });
  }

  // A quadratic search would need half an hour for each of these.
  for (const unit of ["ab-", "eyJ-", "a://b:", "-----BEGIN "]) {
    it(`does not stall the search for secrets in 1 MiB of "${unit}"`, () => {
      const data = { a: unit.repeat(mebibyte / unit.length) };

      assert.deepEqual(render((chart) => new Config(chart, "c", { data })).findings, []);
    });
  }
});

describe("a dollar sign in a container's variables and arguments", () => {
  const service =
    (props: object): Build =>
    (chart) =>
      new WebService(chart, "web", { image, port: 8080, ...props });

  it("is a warning where it is doubled, and the value stays as it is", () => {
    const build = service({
      env: { PRICE: "$$", ONE: "$ and $(PRICE)", FIXED: "$$$$" },
      args: ["-c", "echo $$"],
    });

    assert.deepEqual(findings(build, "dollar-escape"), ["dollar-escape args.1", "dollar-escape env.PRICE"]);
    assert.match(JSON.stringify(render(build).objects), /"name":"PRICE","value":"\$\$"/);
  });

  it("is a warning in the values of `uses` too", () => {
    const build = service({ uses: { db: { host: "db.example.com", port: 5432, values: { user: "a$$b" } } } });

    assert.deepEqual(findings(build, "dollar-escape"), ["dollar-escape uses.db.values.user"]);
  });

  it("is a warning in the command of a health check too", () => {
    const build = service({ health: { ready: { exec: ["check", "a$$b"] } } });

    assert.deepEqual(findings(build, "dollar-escape"), ["dollar-escape health.ready.exec.1"]);
  });

  it("can refer to a variable without being reported as a secret", () => {
    const env = { DATABASE_URL: "postgres://app:$(DB_PASSWORD)@db/shop", API_TOKEN: "$(OTHER)" };

    assert.deepEqual(findings(service({ env }), "literal-secret", "secret-suspected"), []);
  });

  it("does not hide a password that starts with one", () => {
    const env = { DATABASE_URL: "postgres://app:$ecret@db/shop" };

    assert.deepEqual(findings(service({ env }), "literal-secret"), ["literal-secret env.DATABASE_URL"]);
  });
});

describe("the path of a Route", () => {
  const profiles = {
    HTTPRoute: { kubernetes: "1.35", gateway: { name: "edge", namespace: "infra" } },
    Ingress: { kubernetes: "1.35", ingress: { className: "nginx", namespace: "infra" } },
  } as const;
  const fixOf = (kind: keyof typeof profiles, path: `/${string}`): string =>
    render(
      (chart) => {
        const to = new WebService(chart, "web", { image, port: 8080 });
        new Route(chart, "shop", { host: "shop.example.com", rules: [{ path, to }] });
      },
      { profile: profiles[kind] },
    ).findings.find(({ fieldPath }) => fieldPath === "rules.0.path")?.fix ?? "accepted";

  it("is left to the API server if a patch changes the route", () => {
    const build: Build = (chart) => {
      const to = new WebService(chart, "web", { image, port: 8080 });
      const route = jsonPatch({
        op: "replace",
        path: "/spec/rules/0/matches/0/path/type",
        value: "RegularExpression",
      });
      new Route(chart, "shop", {
        host: "shop.example.com",
        rules: [{ path: "/users/[0-9]+", to }],
        patch: { route },
      });
    };

    assert.deepEqual(
      render(build, { profile: profiles.HTTPRoute }).findings.filter(({ severity }) => severity === "error"),
      [],
    );
  });

  const rows = [
    ["/caf%C3%A9", /accepted/, /accepted/],
    ["/.well-known/", /accepted/, /accepted/],
    ["/café", /Percent-encode it: "%C3%A9"/, /accepted/],
    ["/50%", /Percent-encode it: "%25"/, /accepted/],
    ["/users/{id}", /no parameters/, /accepted/],
    ["/api//v1", /empty segments/, /empty segments/],
    ["/api/..", /empty segments/, /empty segments/],
    ["/a%2Fb", /encoded slash/, /encoded slash/],
  ] as const;
  for (const [path, ofRoute, ofIngress] of rows) {
    it(`is checked as the API server checks "${path}"`, () => {
      assert.match(fixOf("HTTPRoute", path), ofRoute);
      assert.match(fixOf("Ingress", path), ofIngress);
    });
  }
});
