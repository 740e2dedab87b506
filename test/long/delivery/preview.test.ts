import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { constants, gunzipSync } from "node:zlib";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { useHelm, writeChart } from "../../support/charts/charts.ts";
import { EngineProject, type EngineResult } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { kubeconfigFor } from "../../support/kube/api-server.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { hasCommit, sourcesOf } from "../../support/package/commit-sources.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";
import { commentFor } from "../../support/delivery/preview-comment.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const up = ["up", "--yes"];
const failingUp = [...up, skipPreview({ because: "the test reads the update's own error" })];
const [password, nextPassword, configured] = [
  "marker-0f3a9c-one",
  "marker-77be21-two",
  "marker-c41d08-config",
];

const program = `
import * as pulumi from "@pulumi/pulumi";
import { Config, HelmChart, WebService } from "keelson/constructs";
import { ExistingCluster, late, lateSecret, Workload } from "keelson/stacks";
const { kubeconfig, chartFolder, name, password, tag = "1", database = "db-production", services = ["checkout"], isBuilt, generation = 1 } =
  JSON.parse(process.env.TEST_INPUT);
const edge = new ExistingCluster("edge", { kubeconfig, digestKey: pulumi.secret("k".repeat(32)), profile: { kubernetes: "1.35" } });
const image = "ghcr.io/acme/web:" + tag;
const built = late(pulumi.output(pulumi.runtime.isDryRun() ? pulumi.unknown : image));
if (name !== null) new Workload(name, { clusters: [edge], wait: false, app: (chart) => {
  const env = { PASSWORD: lateSecret(password), TOKEN: lateSecret(new pulumi.Config().requireSecret("token")) };
  const envFrom = [new Config(chart, "settings", { data: { DB_HOST: database } })];
  new WebService(chart, "web", { image: isBuilt ? built : image, port: 8080, env, envFrom });
  for (const id of services)
    new WebService(chart, id, { image: "ghcr.io/acme/" + id + ":1", port: 8080, ...(id === "admin" && { expose: { nodePort: 30999 } }) });
  new HelmChart(chart, "db", { chart: chartFolder, values: { password: lateSecret(password), generation } });
} });`;

// This chart puts the checksum of a secret, and a generated value, outside of Secrets.
const chart = {
  "templates/objects.yaml": `apiVersion: v1
kind: Secret
metadata: { name: db }
data: { password: {{ .Values.password | b64enc | quote }} }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: copy-{{ .Values.generation }}
  annotations: { checksum/password: {{ .Values.password | sha256sum | quote }} }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: cookie-{{ .Values.generation }} }
data: { cookie: {{ printf "generated-%s" (randAlphaNum 10) | quote }} }
`,
};

describeLong("The preview of an app, with the real engine", function () {
  this.timeout(600_000);
  useHelm();
  const edited = { database: "db-staging", services: ["admin"], password: nextPassword, generation: 2 };
  let server: RealApiServer;
  let project: EngineProject;
  let folder: string;
  let chartFolder: string;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-preview-"));
    chartFolder = writeChart(folder, chart);
    server = await startRealApiServer();
    project = await createStack({});
    await pulumi(up);
  });

  after(async () => {
    await server.stop();
    await project.remove();
    await rm(folder, { recursive: true });
  });

  it("starts with the effects, pairs a Config, shows new objects, and reveals no secret in a comment", async () => {
    const { output } = await pulumi(["preview"], edited);

    assertReviewable(output);
    assert.doesNotMatch(output, /Compared with the state/u);
    const comment = await commentFor(output);
    assertReviewable(comment);
    await assertNoSecret(comment);
  });

  it("marks an unknown value, and shows the rest", async () => {
    const { output } = await pulumi(["preview"], { ...edited, isBuilt: true });

    assertReviewable(output);
    assert.match(output, /image: "ghcr.io\/acme\/web:1" -> "\[unknown\]"/u);
    await assertNoSecret(output);
  });

  for (const [name, resources] of Object.entries({
    reader: ["*"],
    "reader-without-secrets": ["configmaps", "services", "deployments"],
  })) {
    it(`works with the credentials of a ${name}`, async () => {
      const kubeconfig = await readerOf(name, resources);

      const { output } = await pulumi(["preview"], { ...edited, kubeconfig });

      assertReviewable(output);
      assert.match(output, /Compared with the state, .* because the credentials are read-only/u);
      await assertNoSecret(output);
    });
  }

  it("names the objects of a Workload that the program drops", async () => {
    const { output } = await pulumi(["preview"], { name: null });

    assert.match(output, /Deletes apps\/Deployment shop\/checkout$/mu);
  });

  it("lets an update plan refuse another image, password or kubeconfig without printing a secret", async () => {
    const plan = join(folder, "plan.json");
    await pulumi(["preview", "--save-plan", plan], { tag: "2" });
    const kubeconfig = `${server.kubeconfig}\n`;

    for (const other of [{ tag: "3" }, { tag: "2", password: nextPassword, kubeconfig }]) {
      const { output } = await pulumi([...failingUp, "--plan", plan], other, false);

      assert.match(output, /violates plan: properties changed: ~~release\[[^\]]*\]$/mu);
      await assertNoSecret(output);
    }
    await pulumi([...up, "--plan", plan], { tag: "2" });
    assert.match(JSON.stringify(await deployment("shop")), /acme\/web:2/u);
  });

  it("leaves secrets in a verbose log only as the text that a CI system masks", async () => {
    const { output } = await pulumi([...up, "--logtostderr", "-v=9"], { tag: "4" });

    assert.match(output, /secretValues/u);
    await assertNoSecret(output.replaceAll(configured, "***"), [configured]);
  });

  it("masks a secret that the API server quotes, in a failed update and in the preview after it", async () => {
    const base = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
    const rule = { apiGroups: [""], apiVersions: ["v1"], operations: ["UPDATE"], resources: ["secrets"] };
    const matchConstraints = { resourceRules: [{ ...rule, resourceNames: ["db"] }] };
    const validations = [{ expression: "false", messageExpression: '"weak: " + object.data.password' }];
    await post(`${base}ies`, "quote", { spec: { matchConstraints, validations } });
    await post(`${base}ybindings`, "quote", { spec: { policyName: "quote", validationActions: ["Deny"] } });

    for (const args of [failingUp, ["preview"]]) {
      const { output } = await pulumi(args, { password: nextPassword }, false);

      assert.match(output, /weak: \[secret\]/u);
      await assertNoSecret(output);
    }
    await server.client.request({ method: "DELETE", path: `${base}ybindings/quote` });
  });

  it("masks a generated value that the API server quotes from a ConfigMap", async () => {
    const base = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolic";
    const rule = { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: ["configmaps"] };
    const matchConstraints = { resourceRules: [{ ...rule, resourceNames: ["cookie-3"] }] };
    const validations = [{ expression: "false", messageExpression: '"stale: " + object.data.cookie' }];
    await post(`${base}ies`, "cookie", { spec: { matchConstraints, validations } });
    await post(`${base}ybindings`, "cookie", { spec: { policyName: "cookie", validationActions: ["Deny"] } });

    const { output } = await pulumi(failingUp, { generation: 3 }, false);

    assert.match(output, /stale: \[secret\]/u);
    await assertNoSecret(output);
  });

  it("takes over a state of 0.4.0 without an update, and previews against it", async function () {
    if (!(await hasCommit("479e0aa9"))) skipBecause(this, "needs the history of the repository");
    const checkout = await sourcesOf("479e0aa9", []);
    const older = await createStack({ checkout });
    const name = "older";
    try {
      await pulumi(
        [...up, skipPreview({ because: "the preview of an earlier release cannot be fixed any more" })],
        { name },
        true,
        older,
      );
      const before = await deployment(name);
      await writeFile(join(folder, "state.json"), (await older.must("prod", ["stack", "export"])).output);
      await writeFile(
        join(project.folder, "Pulumi.prod.yaml"),
        await readFile(join(older.folder, "Pulumi.prod.yaml")),
      );
      await project.must("prod", ["stack", "import", "--file", join(folder, "state.json")]);

      const { output } = await pulumi(["preview"], { ...edited, name, isBuilt: true });
      await pulumi([...up, "--expect-no-changes"], { name });

      assert.match(output, /DB_HOST: "db-production" -> "db-staging"/u);
      await assertNoSecret(output);
      assert.equal(
        valueAt(await deployment(name), "metadata.resourceVersion"),
        valueAt(before, "metadata.resourceVersion"),
      );
    } finally {
      await older.remove();
      await rm(checkout, { recursive: true });
    }
  });

  async function createStack(options: { readonly checkout?: string }): Promise<EngineProject> {
    const created = await EngineProject.create({ program, ...options, env: { PULUMI_EXPERIMENTAL: "true" } });
    await created.must("prod", ["stack", "init"]);
    await created.must("prod", ["config", "set", "--secret", "token", configured]);
    return created;
  }

  async function pulumi(
    args: readonly string[],
    input = {},
    succeeds = true,
    on = project,
  ): Promise<EngineResult> {
    const TEST_INPUT = JSON.stringify({
      kubeconfig: server.kubeconfig,
      chartFolder,
      name: "shop",
      password,
      ...input,
    });
    const result = await on.run("prod", args, { env: { TEST_INPUT } });
    assert.equal(result.code === 0, succeeds, result.output.slice(-5000));
    return result;
  }

  function deployment(namespace: string): Promise<object> {
    return server.client.request({ path: `/apis/apps/v1/namespaces/${namespace}/deployments/web` });
  }

  function post(path: string, name: string, body: object): Promise<object> {
    return server.client.request({ method: "POST", path, body: { metadata: { name }, ...body } });
  }

  async function readerOf(name: string, resources: readonly string[]): Promise<string> {
    const accounts = "/api/v1/namespaces/default/serviceaccounts";
    const rbac = "/apis/rbac.authorization.k8s.io/v1";
    await post(accounts, name, {});
    await post(`${rbac}/clusterroles`, name, {
      rules: [{ apiGroups: ["*"], resources, verbs: ["get", "list"] }],
    });
    const subjects = [{ kind: "ServiceAccount", namespace: "default", name }];
    await post(`${rbac}/clusterrolebindings`, name, { roleRef: { kind: "ClusterRole", name }, subjects });
    const token = valueAt(await post(`${accounts}/${name}/token`, name, { spec: {} }), "status.token");
    return kubeconfigFor(server.access.url, server.access.certificate, String(token));
  }

  /** Also searches whatever the text holds as base64 of gzip. */
  async function assertNoSecret(
    text: string,
    secrets = [password, nextPassword, configured, server.access.token, "generated-"],
  ): Promise<void> {
    const unpacked = [...text.matchAll(/H4sI[\w+/]+/gu)].map(([blob]) =>
      gunzipSync(Buffer.from(blob, "base64"), { finishFlush: constants.Z_SYNC_FLUSH }),
    );
    const file = join(folder, "output");
    await writeFile(file, [text, ...unpacked]);
    const checksums = secrets.map((secret) => hash("sha256", secret));
    for (const secret of [...secrets, ...checksums])
      assert.deepEqual(await findSecret(secret, [file]), [], secret);
  }
});

function assertReviewable(text: string): void {
  const expected = [
    /Deletes apps\/Deployment shop\/checkout$/mu,
    /Restarts the pods of apps\/Deployment shop\/web: .*ConfigMap settings-/u,
    /Exposes Service shop\/admin: port \d+ on node port 30999/u,
    /^ {8,12}~ data\.DB_HOST: "db-production" -> "db-staging"/mu,
    /image: ghcr\.io\/acme\/admin:1/u,
    /~ \w+\.PASSWORD: "\[secret, before\]" -> "\[secret, after\]"/u,
    /\+ data\.cookie: "\[(secret|unknown)\]"/u,
  ];
  for (const pattern of expected) assert.match(text, pattern);
}
