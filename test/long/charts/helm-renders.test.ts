import assert from "node:assert/strict";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { text, valueAt } from "../../../internal/kube/model/fields.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import { crdFile, dataTemplate, writeChart } from "../../support/charts/charts.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { describeLong } from "../../support/harness/long.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const found = 'found: {{ lookup "v1" "Namespace" "" "default" | empty | not | quote }}';
const templates = {
  plain: dataTemplate("ConfigMap", "notes", "data", "a: b"),
  random: dataTemplate("Secret", "notes", "stringData", "password: {{ randAlphaNum 24 | quote }}"),
  slow: dataTemplate("ConfigMap", "notes", "data", found),
  wiki: dataTemplate("ConfigMap", "notes", "data", found),
  operator: dataTemplate("ConfigMap", "notes", "data", found),
};

/**
 * Logs each render. Once the program is declared, that of "slow" lasts until the program's event loop has answered it, so
 * it fails if helm blocks that loop.
 */
const slowHelm = (helm: string, folder: string): string => `#!/bin/sh
[ "$1" = template ] && echo "$2" >> ${folder}/renders
if [ "$2" = slow ] && [ -n "$DECLARED" ]; then
  touch ${folder}/asked
  tries=0
  while [ -e ${folder}/asked ]; do
    [ $((tries += 1)) -gt 600 ] && echo "the program is blocked" >&2 && exit 1
    sleep 0.1
  done
fi
exec ${helm} "$@"
`;

const program = (folder: string, charts: object): string => `
  import { rmSync } from "node:fs";
  import { HelmChart } from "keelson/constructs";
  import { ExistingCluster, Workload } from "keelson/stacks";
  const edge = new ExistingCluster("edge", { kubeconfig: process.env.CLUSTER, profile: { kubernetes: "1.35" } });
  for (const [name, path] of Object.entries(${JSON.stringify(charts)}))
    new Workload(name, { clusters: [edge], app: (chart) => void new HelmChart(chart, name, { chart: path }) });
  queueMicrotask(() => (process.env.DECLARED = "yes"));
  setInterval(() => rmSync("${folder}/asked", { force: true }), 50).unref();`;

/** A render of "first" lasts until the program has declared all Workloads, so it fails if its constructor waits for it. */
const patientHelm = (helm: string, folder: string): string => `#!/bin/sh
[ "$1" = template ] && echo "$2" >> ${folder}/renders
tries=0
while [ "$2" = first ] && [ ! -e ${folder}/declared ]; do
  [ $((tries += 1)) -gt 1200 ] && echo "the program waits for this chart" >&2 && exit 1
  sleep 0.1
done
exec ${helm} "$@"
`;

/** With BROKEN, the ConfigMap "moving" goes from the app "giver" to a chart that cannot be rendered. */
const sideBySide = (
  folder: string,
  charts: Readonly<Record<"first" | "other" | "broken", string>>,
): string => `
  import { cpSync, writeFileSync } from "node:fs";
  import { ComponentResource } from "@pulumi/pulumi";
  import { ApiObject } from "cdk8s";
  import { HelmChart } from "keelson/constructs";
  import { ExistingCluster, Workload } from "keelson/stacks";
  const { first, other, broken } = ${JSON.stringify(charts)};
  const edge = new ExistingCluster("edge", { kubeconfig: process.env.CLUSTER, profile: { kubernetes: "1.35" } });
  const workload = (name, app) => new Workload(name, { clusters: [edge], app: (chart) => void app(chart) });
  workload("first", (chart) => new HelmChart(chart, "first", { chart: first }));
  if (process.env.BROKEN) workload("broken", (chart) => new HelmChart(chart, "broken", { chart: broken }));
  workload("giver", (chart) => {
    if (!process.env.BROKEN) new ApiObject(chart, "moving", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "moving" } });
  });
  workload("second", (chart) => new HelmChart(chart, "second", { chart: other }));
  writeFileSync("${folder}/declared", "");
  workload("patched", (chart) => new HelmChart(chart, "patched", { chart: other }).objects[0].metadata.addLabel("by", "objects"));
  workload("searched", (chart) => {
    new HelmChart(chart, "searched", { chart: other });
    chart.node.findAll().findLast(ApiObject.isApiObject).metadata.addLabel("by", "findAll");
  });
  workload("caught", (chart) => {
    try {
      new HelmChart(chart, "broken", { chart: broken });
    } catch {
      new HelmChart(chart, "caught", { chart: other });
    }
  });
  workload("uncertain", (chart) => {
    new ComponentResource("test:index:Beside", "beside");
    try {
      new HelmChart(chart, "broken", { chart: broken }).objects;
    } catch {
      new HelmChart(chart, "uncertain", { chart: other });
    }
  });
  for (const name of ["one", "two"]) {
    cpSync(other, "${folder}/written", { recursive: true });
    writeFileSync("${folder}/written/values.yaml", "a: " + name);
    workload(name, (chart) => new HelmChart(chart, name, { chart: "${folder}/written" }));
  }`;

describeLong("The renders of a program's charts", () => {
  const tree = useFileTrees();
  let server: RealApiServer | ServedCluster;
  let project: EngineProject;
  const up = [
    "up",
    "--yes",
    skipPreview({ because: "the test counts the renders of one run of the program" }),
  ];

  afterEach(async () => {
    await server.stop();
    await project.remove();
  });

  /** Creates the project, and returns the variables with which it runs a script instead of helm. */
  async function open(folder: string, script: typeof slowHelm, source: string): Promise<{ PATH: string }> {
    writeFileSync(join(folder, "helm"), script(join((await resolve("helm")).directory, "helm"), folder));
    chmodSync(join(folder, "helm"), 0o755);
    project = await EngineProject.create({ program: source, env: { CLUSTER: server.kubeconfig } });
    await project.must("prod", ["stack", "init"]);
    return { PATH: `${folder}${delimiter}${project.environment(folder)["PATH"] ?? ""}` };
  }

  const read = (namespace: string, resource: string, name = "notes"): Promise<unknown> =>
    server.client.request({ path: `/api/v1/namespaces/${namespace}/${resource}/${name}` });

  it("run side by side, unless the program needs their objects, and change no app if one fails", async () => {
    server = await ServedCluster.start();
    const folder = tree({});
    const chart = (data: string): string =>
      writeChart(folder, {
        "templates/a.yaml": dataTemplate("ConfigMap", "notes", "data", data),
        "values.yaml": "a: b",
      });
    const charts = {
      first: chart("a: b"),
      other: chart("a: {{ .Values.a }}"),
      broken: chart('{{ fail "no way" }}'),
    };
    const env = await open(folder, patientHelm, sideBySide(folder, charts));

    await project.must("prod", up, { env });
    const renders = readFileSync(join(folder, "renders"), "utf8").trim().split("\n");
    const failed = await project.run("prod", up, { env: { ...env, BROKEN: "yes" } });

    const fields = (path: string, apps: readonly string[]): Promise<readonly string[]> =>
      Promise.all(apps.map(async (app) => text(await read(app, "configmaps"), path)));
    assert.deepEqual(await fields("data.a", ["first", "second", "one", "two"]), ["b", "b", "one", "two"]);
    assert.deepEqual(await fields("metadata.labels.by", ["patched", "searched"]), ["objects", "findAll"]);
    assert.deepEqual(await fields("data.a", ["caught", "uncertain"]), ["b", "b"]);
    assert.equal(renders.filter((name) => name !== "broken").length, 2 * 8);
    assert.notEqual(failed.code, 0);
    assert.equal(failed.output.match(/no way\n.*\[KEELSON_/gu)?.length, 1, failed.output);
    assert.equal(text(await read("giver", "configmaps", "moving"), "metadata.name"), "moving");
  });

  it("leave the program responsive, and are not repeated for equal inputs", async () => {
    server = await startRealApiServer({ isOneOfMany: true });
    const folder = tree({});
    const charts = Object.entries(templates).map(([name, template]) => [
      name,
      writeChart(folder, {
        "templates/a.yaml": template,
        ...(name === "operator" && { "crds/a.yaml": crdFile() }),
      }),
    ]);
    const env = await open(folder, slowHelm, program(folder, Object.fromEntries(charts) as object));

    await project.must("prod", up, { env });

    for (const name of ["slow", "wiki"])
      assert.deepEqual(valueAt(await read(name, "configmaps"), "data"), { found: "true" });
    assert.equal(atob(text(await read("random", "secrets"), "data.password")).length, 24);
    const renders = readFileSync(join(folder, "renders"), "utf8").trim().split("\n");
    const counts = Object.keys(templates).map((name) => [
      name,
      renders.filter((each) => each === name).length,
    ]);
    // Two show what is generated or looked up. With lookup, two more have the cluster's answer. One finds the CRDs.
    assert.deepEqual(Object.fromEntries(counts), { plain: 2, random: 2, slow: 4, wiki: 4, operator: 5 });
  });
});
