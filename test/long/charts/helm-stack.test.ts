import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { ChartStack } from "../../support/charts/chart-stack.ts";
import { crdFile, dataTemplate, hookTemplate, writeChart } from "../../support/charts/charts.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

const database = {
  "values.yaml": "host: one\ntoken: none\n",
  "templates/secret.yaml": `{{- $password := randAlphaNum 24 }}\n${dataTemplate(
    "Secret",
    "db",
    "data",
    "password: {{ b64enc $password }}",
    'url: {{ printf "postgres://app:%s@%s/db" $password .Values.host | b64enc }}',
    "token: {{ b64enc .Values.token }}",
  )}`,
  "templates/settings.yaml": dataTemplate("ConfigMap", "db", "data", "host: {{ .Values.host }}").replace(
    "name: db",
    'name: db\n  annotations:\n    checksum: {{ include "db/templates/secret.yaml" . | sha256sum | quote }}',
  ),
};

/** Reads a Secret as Harbor's chart does, keeps a password, and refuses to upgrade its data. */
const looking = {
  "values.yaml": 'major: "17"\n',
  "templates/a.yaml": [
    '{{- $live := lookup "v1" "ConfigMap" .Release.Namespace "db" }}',
    '{{- if and $live (ne $live.data.major .Values.major) }}{{ fail (print "convert the data of " $live.data.major) }}{{ end }}',
    '{{- $own := lookup "v1" "Secret" .Release.Namespace "db" }}',
    '{{- $login := (lookup "v1" "Secret" .Release.Namespace "redis").data.password | b64dec }}',
    dataTemplate(
      "Secret",
      "db",
      "data",
      'password: {{ dig "data" "password" (randAlphaNum 24 | b64enc) $own }}',
      "token: {{ b64enc $login }}",
    ),
    dataTemplate(
      "ConfigMap",
      "db",
      "data",
      "major: {{ quote .Values.major }}",
      "host: r://{{ upper $login }}@redis",
    ),
  ].join("\n"),
};

const hooks = [
  hookTemplate("prepare", "pre-install", 2),
  hookTemplate("zero", "pre-install,pre-upgrade", -1),
  hookTemplate("migrate", "post-install,pre-upgrade"),
  hookTemplate("wipe", "pre-delete"),
].join("");

describeLong("HelmChart, with Pulumi and a real API server", () => {
  const stack = new ChartStack();
  const { up, settings } = stack;

  async function live() {
    const secret = await stack.server.client.find<KubeObject>("/api/v1/namespaces/default/secrets/db");
    const read = (key: string): string => Buffer.from(text(secret, `data.${key}`), "base64").toString();
    const checksum = text(await settings(), "metadata.annotations.checksum");
    return { password: read("password"), url: read("url"), token: read("token"), checksum };
  }

  for (const engine of ["objects", "set"] as const) {
    it(`keeps a generated password, and stores no secret in plain text, with the "${engine}" engine`, async () => {
      const program = { engine, chart: writeChart(stack.folder, database), token: 'late: "secret" #1' };

      succeed(await up(program));
      const first = await live();
      succeed(await up(program, { flags: ["--expect-no-changes"] }));
      succeed(await up({ ...program, values: { host: "two" } }));
      const second = await live();

      assert.match(first.password, /^\w{24}$/u);
      assert.equal(first.token, program.token);
      assert.equal(second.password, first.password);
      assert.equal(second.url, `postgres://app:${first.password}@two/db`);
      assert.notEqual(second.checksum, first.checksum);
      for (const secret of [first.password, program.token])
        assert.deepEqual(await findSecret(secret, [stack.folder]), []);
    });

    it(`adopts a Helm release with its password, checksum and CRDs, with the "${engine}" engine`, async () => {
      const chart = writeChart(stack.folder, { ...database, "crds/bases.yaml": crdFile() });
      const valuesFiles = [join(stack.folder, "values.yaml")] as const;
      writeFileSync(valuesFiles[0], "token: off the shelf\n");
      succeed(await stack.helm("install", "db", chart, "--values", valuesFiles[0]));
      const installed = await live();

      const { output } = succeed(await up({ engine, chart, valuesFiles }));

      assert.deepEqual(await live(), installed);
      assert.equal(output.includes("pulumi:providers:kubernetes"), engine === "objects", output);

      writeFileSync(join(chart, "crds/bases.yaml"), crdFile("second"));
      succeed(await up({ engine, chart, valuesFiles, values: { host: "two" } }));
      const crd = await stack.server.client.find(
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/bases.example.com",
      );

      assert.equal((await live()).url, `postgres://app:${installed.password}@two/db`);
      assert.match(JSON.stringify(crd), /"description":"second"/u);
    });

    it(`answers lookup, and previews the refusal of an upgrade, with the "${engine}" engine`, async () => {
      const program = { engine, chart: writeChart(stack.folder, looking) };
      const login = "correct-horse-battery";
      await stack.server.client.request({
        method: "POST",
        path: "/api/v1/namespaces/default/secrets",
        body: { metadata: { name: "redis" }, stringData: { password: login } },
      });

      const created = succeed(await up(program, { flags: ["--diff"] }));
      const first = await live();
      succeed(await up(program, { flags: ["--expect-no-changes"] }));
      const refused = await stack.preview({ ...program, values: { major: "18" } });
      await stack.server.client.request({
        method: "PATCH",
        path: "/api/v1/namespaces/default/secrets/redis",
        contentType: "application/merge-patch+json",
        body: { stringData: { password: `${login}-staple` } },
      });
      const rotated = succeed(await stack.preview(program));

      assert.equal(first.token, login);
      assert.match(first.password, /^\w{24}$/u);
      assert.deepEqual(await live(), first);
      assert.equal(text(await settings(), "data.host"), "r://CORRECT-HORSE-BATTERY@redis");
      assert.match(created.output, /ConfigMap\/db:data.host.*secret-suspected/su);
      assert.match(rotated.output, /\d to update/u);
      assert.doesNotMatch(created.output + refused.output + rotated.output, /correct-horse|lookup-empty/iu);
      assert.notEqual(refused.exitCode, 0);
      assert.match(refused.output, /convert the data of 17/u);
      for (const secret of [first.password, login, login.toUpperCase()])
        assert.deepEqual(await findSecret(secret, [stack.folder]), []);
    });
  }

  it("restores a deleted Secret from the state, and replaces its password on request", async () => {
    const program = { engine: "set", chart: writeChart(stack.folder, database) } as const;
    succeed(await up(program));
    const first = await live();
    await stack.server.client.request({ method: "DELETE", path: "/api/v1/namespaces/default/secrets/db" });

    succeed(await up(program, { flags: ["--refresh"] }));
    const restored = await live();
    succeed(await up({ ...program, regenerate: { "Secret/db:data.password": "1" } }));
    const renewed = await live();

    assert.deepEqual(restored, first);
    assert.notEqual(renewed.password, first.password);
    assert.equal(renewed.url, `postgres://app:${renewed.password}@one/db`);
  });

  it('runs hooks in their phase and order, and stops at a failing one, with the "objects" engine', async () => {
    const program = {
      engine: "objects",
      chart: writeChart(stack.folder, { ...database, "templates/hooks.yaml": hooks }),
    } as const;
    const changed = { ...program, values: { host: "two" } };

    succeed(await up(program));
    succeed(await up(program, { flags: ["--expect-no-changes"] }));
    assert.deepEqual(stack.ran.splice(0), ["zero", "prepare", "migrate one"]);

    const failed = await up(changed, { failing: "migrate" });
    assert.notEqual(failed.exitCode, 0);
    assert.deepEqual(stack.ran.splice(0), ["zero one", "migrate one"], failed.output);
    assert.equal(text(await settings(), "data.host"), "one");

    succeed(await up(changed));
    assert.deepEqual(stack.ran.splice(0), ["zero one", "migrate one"]);
    assert.equal(text(await settings(), "data.host"), "two");
  });

  it('replaces hooks that Helm has left, and follows hook-succeeded, with the "objects" engine', async () => {
    const policy = {
      "helm.sh/hook": "pre-install,pre-upgrade",
      "helm.sh/hook-delete-policy": "hook-succeeded",
    };
    const script = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "script", annotations: policy } };
    const templates = `${JSON.stringify(script)}\n${hookTemplate("migrate", "pre-install,pre-upgrade", 1)}`;
    const program = {
      engine: "objects",
      chart: writeChart(stack.folder, { ...database, "templates/hooks.yaml": templates }),
    } as const;
    const findScript = () => stack.server.client.find("/api/v1/namespaces/default/configmaps/script");
    succeed(await stack.helm("install", "db", program.chart));

    succeed(await up(program));
    assert.deepEqual(stack.ran.splice(0), ["migrate", "migrate one"]);
    assert.equal(await findScript(), undefined);
    succeed(await up(program, { flags: ["--refresh"] }));
    assert.deepEqual([stack.ran, await findScript()], [[], undefined]);
    const { output } = succeed(await up({ ...program, values: { host: "two" } }));

    assert.match(output, /ConfigMap\/default\/script +created/u);
    assert.deepEqual(stack.ran, ["migrate one"]);
    assert.equal(await findScript(), undefined);
  });

  it('renders each hook for the operation in which it runs, with the "set" engine', async () => {
    const templates = `{{- if .Release.IsUpgrade }}\n${hookTemplate("check", "pre-upgrade")}{{- else }}\n${hookTemplate("seed", "pre-install,pre-upgrade")}{{- end }}\n`;
    const program = {
      engine: "set",
      chart: writeChart(stack.folder, { ...database, "templates/hooks.yaml": templates }),
    } as const;

    succeed(await up(program));
    succeed(await up(program, { flags: ["--expect-no-changes"] }));
    succeed(await up({ ...program, values: { host: "two" } }));

    assert.deepEqual(stack.ran, ["seed", "check one"]);
  });
});
