import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { JsonPatch } from "cdk8s";
import { HelmChart, type HelmChartProps } from "../../../constructs/index.ts";
import { coreResources } from "../../../constructs/manifests/helm/stand-in.ts";
import { parseManifests } from "../../../constructs/manifests/parse/parse-manifests.ts";
import { itemsAt, text, valueAt } from "../../../internal/kube/model/fields.ts";
import { ExistingCluster, lateSecret, Workload } from "../../../stacks/index.ts";
import { treatMocksAsEngine } from "../../../stacks/pulumi-internals/current-run.ts";
import { promiseOf } from "../../../stacks/pulumi-internals/promise-of.ts";
import { crdFile, dataTemplate, useHelm, writeChart } from "../../support/charts/charts.ts";
import { type MockedEngineOptions, mockEngine } from "../../support/engine/mocked-engine.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { kubeconfigFor } from "../../support/kube/api-server.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

const find = (kind: string, name: string): string => `(lookup "v1" "${kind}" .Release.Namespace "${name}")`;
const settings = (name: string, ...fields: readonly string[]): string =>
  dataTemplate("ConfigMap", name, "data", ...fields);

class Next extends pulumi.CustomResource {}

interface Options extends Pick<HelmChartProps, "values">, Pick<MockedEngineOptions, "preview" | "defaults"> {
  readonly kubeconfig?: pulumi.Input<string>;
  readonly edit?: (chart: HelmChart) => void;
}

describeLong("A chart's lookup, with the real helm and a real API server", () => {
  let server: RealApiServer;
  let folder: string;
  let namespace = "";
  useHelm();

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "keelson-charts-"));
    server = await startRealApiServer({ isOneOfMany: true });
  });

  after(async () => {
    await server.stop();
    rmSync(folder, { recursive: true });
  });

  beforeEach(async () => {
    const body = { metadata: { generateName: "test-" } };
    const created = await server.client.request({ method: "POST", path: "/api/v1/namespaces", body });
    namespace = text(created, "metadata.name");
  });

  const chartOf = (...lines: readonly string[]): string =>
    writeChart(folder, { "templates/a.yaml": lines.join("\n") });
  const helm = (...args: readonly string[]) =>
    runCommand("helm", [...args, "--namespace", namespace, "--kubeconfig", server.kubeconfigPath], {});
  const create = (resource: string, name: string, rest: object = {}) =>
    server.client.request({
      method: "POST",
      path: `/api/v1/namespaces/${namespace}/${resource}`,
      body: { metadata: { name }, ...rest },
    });

  /** Pulumi's engine is mocked. The result has the objects that it would apply, by name. */
  async function deploy(chart: string, { kubeconfig, values = {}, edit, ...run }: Options = {}) {
    const engine = await mockEngine(run);
    treatMocksAsEngine();
    // A Workload reports a failure as every Pulumi program does, with promises that nobody awaits.
    const listeners = process.listeners("unhandledRejection");
    process.removeAllListeners("unhandledRejection").on("unhandledRejection", () => undefined);
    try {
      const profile = { kubernetes: "1.35" } as const;
      const workload = new Workload("shop", {
        clusters: [new ExistingCluster("edge", { kubeconfig: kubeconfig ?? server.kubeconfig, profile })],
        namespace: { name: namespace, create: false },
        app: (scope) => {
          const made = new HelmChart(scope, "db", { chart, values });
          edit?.(made);
        },
      });
      const next = new Next("test:index:Next", "next", {}, { dependsOn: workload });
      await promiseOf(workload.addresses);
      await promiseOf(next.urn);
      const applied = run.preview === true ? [] : engine.manifests();
      const objects = applied.map((object) => [object.metadata.name, object] as const);
      return { objects: new Map(objects), said: engine.warnings.join("\n"), engine };
    } finally {
      await pulumi.runtime.disconnect().catch(() => undefined);
      await setTimeout(0);
      engine.close();
      process.removeAllListeners("unhandledRejection");
      for (const listener of listeners) process.on("unhandledRejection", listener);
    }
  }

  it("knows the resources of the core API as the API server lists them", async () => {
    const served = itemsAt(await server.client.request({ path: "/api/v1" }), "resources")
      .filter((each) => itemsAt(each, "verbs").includes("list"))
      .map((each) => ({
        name: text(each, "name"),
        kind: text(each, "kind"),
        namespaced: valueAt(each, "namespaced"),
      }));

    assert.deepEqual(new Set(coreResources("1.35")), new Set(served));
  });

  it("renders what Helm renders for lists, missing objects, unknown kinds and conditional objects", async () => {
    await Promise.all(
      ["first", "second"].map((name) => create("configmaps", name, { data: { next: "second" } })),
    );
    const chart = chartOf(
      settings(
        "db",
        `list: x{{ range ${find("ConfigMap", "")}.items }}{{ .kind }}-{{ .metadata.name }}{{ end }}`,
        `chained: {{ (lookup "v1" "ConfigMap" .Release.Namespace ${find("ConfigMap", "first")}.data.next).metadata.uid }}`,
        'clusterScoped: {{ (lookup "v1" "Namespace" "ignored" "kube-system").metadata.uid }}',
        `missing: x{{ toJson ${find("Secret", "none")} }}`,
        `unknownKind: x{{ toJson ${find("Nothing", "none")} }}`,
      ),
      `{{ if ${find("ConfigMap", "first")} }}\n${settings("added", "a: b")}{{ else }}\n${settings("dropped", "a: b")}{{ end }}`,
    );
    const helms = parseManifests(
      succeed(await helm("template", "db", chart, "--dry-run=server")).stdout,
      "helm",
    );

    const { objects, said, engine } = await deploy(chart);

    assert.deepEqual([...objects.keys()].sort(), ["added", "db"]);
    for (const { manifest } of helms)
      assert.deepEqual(objects.get(manifest.metadata.name)?.["data"], manifest["data"]);
    assert.match(text(objects.get("db"), "data.list"), /^xConfigMap-firstConfigMap-second$/u);
    assert.doesNotMatch(said, /lookup-empty/u);
    assert.ok(engine.find("next").dependsOn.includes("edge/shop"));
    const { engine: perObject } = await deploy(chart, { defaults: "compatible" });
    assert.ok(perObject.find("next").dependsOn.includes(`edge/shop/ConfigMap/${namespace}/added`));
  });

  it("keeps the program's changes to provisional objects, and knows the kinds of the chart's CRDs", async () => {
    await create("configmaps", "first");
    const chart = writeChart(folder, {
      "crds/a.yaml": crdFile(),
      "templates/a.yaml": [
        settings(
          "db",
          `found: x{{ empty ${find("ConfigMap", "first")} }}{{ empty (lookup "example.com/v1" "Base" "a" "b") }}`,
        ),
        "---\n{ apiVersion: other.example.com/v1, kind: Thing, metadata: { name: thing } }",
      ].join("\n"),
    });

    const { objects, engine } = await deploy(chart, {
      // Only the "objects" engine tells Pulumi the order of objects.
      defaults: "compatible",
      edit: ({ objects: all }) => {
        const [db, thing] = ["db", "thing"].map((wanted) => all.find(({ name }) => name === wanted));
        assert.ok(db && thing);
        db.addJsonPatch(JsonPatch.add("/data/patched", "yes"));
        db.metadata.addLabel("team", "shop");
        db.addDependency(thing);
      },
    });

    assert.deepEqual(objects.get("db")?.["data"], { found: "xfalsetrue", patched: "yes" });
    assert.equal(text(objects.get("db"), "metadata.labels.team"), "shop");
    assert.equal([...objects.values()].filter(({ kind }) => kind === "CustomResourceDefinition").length, 1);
    assert.ok(
      engine.find(`edge/shop/ConfigMap/${namespace}/db`).dependsOn.some((name) => name.endsWith("/thing")),
    );
  });

  it("deploys a file of crds/ whose comment names a template as its source", async () => {
    const chart = writeChart(folder, {
      "crds/a.yaml": `---\n# Source: upstream/templates/crds.yaml\n${crdFile()}`,
      "templates/a.yaml": settings("db", `found: x{{ empty ${find("ConfigMap", "first")} }}`),
    });

    const { objects } = await deploy(chart);

    assert.deepEqual([...objects.values()].map(({ kind }) => kind).sort(), [
      "ConfigMap",
      "CustomResourceDefinition",
    ]);
  });

  it("fails as Helm does for an unknown API, and for an object that it may not read", async () => {
    await create("serviceaccounts", "nobody");
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/nobody/token`;
    const token = text(await server.client.request({ method: "POST", path, body: {} }), "status.token");
    const kubeconfig = kubeconfigFor(server.access.url, server.access.certificate, token);
    const unknown = chartOf(settings("db", 'a: x{{ lookup "none.example.com/v1" "Base" "" "" }}'));
    const unserved = /unable to get apiresource from unstructured: none.example.com\/v1, Kind=Base/u;

    assert.match((await helm("install", "db", unknown)).output, unserved);
    await assert.rejects(deploy(unknown), unserved);
    await assert.rejects(
      deploy(chartOf(settings("db", `a: x{{ empty ${find("Secret", "a")} }}`)), { kubeconfig }),
      /error calling lookup: secrets "a" is forbidden/u,
    );
  });

  it("runs the checks of an upgrade, and not those of an installation, once a release exists", async () => {
    const chart = chartOf(
      `{{ if .Release.IsInstall }}{{ if ${find("ConfigMap", "data")} }}{{ fail "old data exists" }}{{ end }}`,
      `{{ else if ne (dig "data" "major" .Values.major ${find("ConfigMap", "db")}) .Values.major }}{{ fail "convert first" }}{{ end }}`,
      settings("db", "major: {{ .Values.major }}"),
    );
    succeed(await helm("install", "db", chart, "--set=major=v17"));
    await create("configmaps", "data");

    const { objects } = await deploy(chart, { values: { major: "v17" } });

    assert.equal(text(objects.get("db"), "data.major"), "v17");
    assert.match((await helm("upgrade", "db", chart, "--set=major=v18")).output, /convert first/u);
    await assert.rejects(deploy(chart, { values: { major: "v18" } }), /convert first/u);
  });

  it("keeps an object that the chart omits once it exists, and applies a new late password", async () => {
    const password = `{{ dig "data" "a" (b64enc .Values.password) ${find("Secret", "db")} }}`;
    const chart = chartOf(
      `{{ if not ${find("ConfigMap", "once")} }}\n${settings("once", "a: b")}{{ end }}`,
      dataTemplate("Secret", "db", "data", `a: ${password}`),
      settings("state", `isNew: x{{ empty ${find("Secret", "db")} }}`),
    );
    succeed(await helm("install", "db", chart, "--set=password=old"));

    const { objects, said } = await deploy(chart, { values: { password: lateSecret("new") } });

    assert.ok(objects.has("once"));
    assert.match(JSON.stringify(valueAt(objects.get("db"), "data")), new RegExp(btoa("new"), "u"));
    assert.match(said, /Helm would render "ConfigMap\/state:data.isNew" differently/u);
  });

  it("hides a failure's message only if it may show a looked-up Secret", async () => {
    await create("secrets", "login", { stringData: { a: "hunter2" } });
    const login = `{{ $a := ${find("Secret", "login")}.data.a | b64dec }}`;

    await assert.rejects(
      deploy(chartOf(login, "{{ fail (upper $a) }}")),
      /^(?!.*HUNTER2).*a.yaml:2. Its message is hidden/su,
    );
    await assert.rejects(
      deploy(chartOf(login, '{{ if eq $a "hunter2" }}{{ fail "too weak" }}{{ end }}')),
      /too weak/u,
    );
  });

  it("refuses an update without an answer, and warns in a preview", async () => {
    const stopped = await startRealApiServer({ isOneOfMany: true });
    await stopped.stop();
    const chart = chartOf(settings("db", `a: x{{ empty ${find("ConfigMap", "db")} }}`));
    const unknown = pulumi.output(pulumi.unknown) as unknown as pulumi.Output<string>;

    await assert.rejects(
      deploy(chart, { kubeconfig: stopped.kubeconfig }),
      /lookup for .* "edge" is unreachable/u,
    );
    const unreachable = await deploy(chart, { kubeconfig: stopped.kubeconfig, preview: true });
    const { said } = await deploy(chart, { kubeconfig: unknown, preview: true });

    assert.match(unreachable.said, /"edge" is unreachable.*\[lookup-empty\]/su);
    assert.match(said, /no cluster to ask.*\[lookup-empty\]/su);
  });
});
