import assert from "node:assert/strict";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { text, valueAt } from "../../../internal/kube/model/fields.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import { dataTemplate, writeChart } from "../../support/charts/charts.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { describeLong } from "../../support/harness/long.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const found = 'found: {{ lookup "v1" "Namespace" "" "default" | empty | not | quote }}';
const templates = {
  plain: dataTemplate("ConfigMap", "notes", "data", "a: b"),
  random: dataTemplate("Secret", "notes", "stringData", "password: {{ randAlphaNum 24 | quote }}"),
  slow: dataTemplate("ConfigMap", "notes", "data", found),
  wiki: dataTemplate("ConfigMap", "notes", "data", found),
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
  process.env.DECLARED = "yes";
  setInterval(() => rmSync("${folder}/asked", { force: true }), 50).unref();`;

describeLong("The renders of a program's charts", () => {
  const tree = useFileTrees();
  let server: RealApiServer;
  let project: EngineProject | undefined;

  before(async () => {
    server = await startRealApiServer({ isOneOfMany: true });
  });

  after(async () => {
    await project?.remove();
    await server.stop();
  });

  it("leave the program responsive, and are not repeated for equal inputs", async () => {
    const folder = tree({});
    writeFileSync(join(folder, "helm"), slowHelm(join((await resolve("helm")).directory, "helm"), folder));
    chmodSync(join(folder, "helm"), 0o755);
    const charts = Object.entries(templates).map(([name, template]) => [
      name,
      writeChart(folder, { "templates/a.yaml": template }),
    ]);
    project = await EngineProject.create({
      program: program(folder, Object.fromEntries(charts) as object),
      env: { CLUSTER: server.kubeconfig },
    });
    const env = { PATH: `${folder}${delimiter}${project.environment(folder)["PATH"] ?? ""}` };
    await project.must("prod", ["stack", "init"]);

    await project.must(
      "prod",
      ["up", "--yes", skipPreview({ because: "the test counts the renders of one run of the program" })],
      { env },
    );

    const read = (namespace: string, resource: string): Promise<unknown> =>
      server.client.request({ path: `/api/v1/namespaces/${namespace}/${resource}/notes` });
    for (const name of ["slow", "wiki"])
      assert.deepEqual(valueAt(await read(name, "configmaps"), "data"), { found: "true" });
    assert.equal(atob(text(await read("random", "secrets"), "data.password")).length, 24);
    const renders = readFileSync(join(folder, "renders"), "utf8").trim().split("\n");
    const counts = Object.keys(templates).map((name) => [
      name,
      renders.filter((each) => each === name).length,
    ]);
    // Two show what is generated or looked up. With lookup, two more have the cluster's answer.
    assert.deepEqual(Object.fromEntries(counts), { plain: 2, random: 2, slow: 4, wiki: 4 });
  });
});
