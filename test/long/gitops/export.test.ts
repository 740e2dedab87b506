import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { type ExportRun, readProject } from "../../../cli/bundle/run-program.ts";
import { type ExportResult, exportStack } from "../../../cli/export/export-stack.ts";
import type { FluxArguments } from "../../../cli/export/options.ts";
import { backupScript, restoreScript } from "../../../constructs/workloads/volume-backup/scripts.ts";
import { text, valueAt, valueIn } from "../../../internal/kube/model/fields.ts";
import { dataTemplate, hookTemplate, useHelm, writeChart } from "../../support/charts/charts.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { type AgeKey, createAgeKey } from "../../support/gitops/age.ts";
import { awkwardStrings } from "../../support/harness/awkward-strings.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { readWithKubectl } from "../../support/harness/read-with-kubectl.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

const root = join(import.meta.dirname, "../../..");
const [password, digestKey] = ["correct horse battery", "0123456789abcdef".repeat(2)];
const apps = "edge/shop-prod/apps/shop";

describe("keelson export with a program", () => {
  const tree = useFileTrees();
  let key: AgeKey;
  useHelm();
  before(async () => {
    key = await createAgeKey(tree({}));
  });

  /** Exports an app. `setUp` is the program's text before the workload. */
  async function exportApp(
    output: string,
    app: string,
    { setUp = "", args = "sops", resources = [] as readonly object[], secret = password } = {},
  ): Promise<ExportResult> {
    const directory = tree({
      "Pulumi.yaml": "name: shop\nmain: main.ts\nruntime: { name: nodejs, options: { typescript: false } }",
      "package.json": '{ "type": "module" }',
      "main.ts": `import * as pulumi from "@pulumi/pulumi";
        import { Config, HelmChart, Job, Manifests, Secret, SecretRef, Volume, Worker } from "${root}/constructs/index.ts";
        import { GitOpsWorkload, late, lateSecret } from "${root}/stacks/index.ts";
        const config = new pulumi.Config();
        const sops = { age: ["${key.recipient}"], digestKey: config.requireSecret("digestKey") };
        const password = lateSecret(config.requireSecret("password"));
        ${setUp}
        new GitOpsWorkload("shop", { clusters: [{ name: "edge", profile: { kubernetes: "1.35" } }],
          app: (chart) => { ${app} }, ${args} });`,
    });
    symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
    const run: ExportRun = {
      stack: "prod",
      config: {
        "shop:password": { value: secret, secret: true },
        "shop:digestKey": { value: digestKey, secret: true },
      },
      state: JSON.stringify({ deployment: { resources } }),
      signal: new AbortController().signal,
    };
    const source = { kind: "OCIRepository", name: "apps" };
    const flux = { source, interval: "5m", decryptionSecret: "sops-age", namespace: "flux-system" };
    const given: FluxArguments = { ...flux, tool: "flux", directory, output, preview: false };
    return await exportStack(given, await readProject(directory), run);
  }

  const read = (output: string, name: string): unknown =>
    parse(readFileSync(join(output, apps, name), "utf8"));
  const secretApp = 'new Secret(chart, "db", { data: { password, on: "yes", pin: "0123" } });';

  it("writes a volume's backup and restore as plain objects, with their scripts intact", async () => {
    const output = tree({});
    const app = `const credentials = new SecretRef("backups");
      const backup = { to: "s3://backups", credentials, password: credentials.value("password"), user: 1000 };
      const volume = new Volume(chart, "uploads", { size: "1Gi", backup, restore: "whenEmpty" });
      new Worker(chart, "web", { image: "web:1", volumes: { data: { path: "/data", volume } } });`;

    await exportApp(output, app);

    const [job, deployment] = [
      read(output, "cronjob_uploads-backup.yaml"),
      read(output, "deployment_web.yaml"),
    ];
    assert.ok(JSON.stringify(job).includes(JSON.stringify(backupScript())));
    assert.ok(JSON.stringify(deployment).includes(JSON.stringify(restoreScript())));
  });

  it("encrypts a Secret again only if its values, its keys or its file have changed", async () => {
    const output = tree({});
    const [path, changed] = [
      join(output, apps, "secret_db.yaml"),
      [{ action: "update", path: `${apps}/secret_db.yaml` }],
    ];
    const other = await createAgeKey(tree({}));

    await exportApp(output, secretApp);

    assert.deepEqual(valueAt(await key.decrypt(path), "stringData"), { password, on: "yes", pin: "0123" });
    assert.deepEqual(await findSecret(password, [output]), []);
    assert.deepEqual((await exportApp(output, secretApp)).changes, []);
    writeFileSync(path, readFileSync(path, "utf8").replace("ENC[", "ENC[damaged"));
    assert.deepEqual((await exportApp(output, secretApp)).changes, changed);
    assert.deepEqual((await exportApp(output, secretApp, { secret: "another" })).changes, changed);
    const args = `sops: { ...sops, age: { edge: ["${other.recipient}"] } }`;
    await exportApp(output, secretApp, { secret: "another", args });
    assert.equal(text(await other.decrypt(path), "stringData.password"), "another");
  });

  it("writes 1,000 seeded strings that kubectl and sops read back unchanged", async () => {
    const output = tree({});
    const data = Object.fromEntries(awkwardStrings(1000).map((value, index) => [`text-${index}`, value]));
    const app = `const data = ${JSON.stringify(data)};
      new Config(chart, "texts", { data });
      const { metadata } = new Secret(chart, "db", { data: { password } }).node.findChild("secret");
      for (const [key, value] of Object.entries(data)) metadata.addAnnotation(key, value);`;

    await exportApp(output, app);

    const name = readdirSync(join(output, apps)).find((each) => each.startsWith("configmap_"))!;
    const secret = join(output, apps, "secret_db.yaml");
    assert.equal(Object.keys(data).length, 1000);
    assert.deepEqual(valueAt(await readWithKubectl(join(output, apps, name)), "data"), data);
    for (const object of [await readWithKubectl(secret), await key.decrypt(secret)])
      assert.partialDeepStrictEqual(valueAt(object, "metadata.annotations"), data);
  });

  it("leaves out the copies of themselves that objects from `kubectl get` have", async () => {
    const [output, saved] = [tree({}), "saved-long-ago"];
    const annotations = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify({ saved }) };
    const shared = { apiVersion: "v1", metadata: { name: "db", annotations } };
    const path = tree({
      "secret.json": JSON.stringify({ ...shared, kind: "Secret", data: { saved: btoa(saved) } }),
      "config.json": JSON.stringify({ ...shared, kind: "ConfigMap" }),
    });

    await exportApp(output, `new Manifests(chart, "old", { path: "${path}" });`);

    assert.deepEqual(await findSecret(saved, [output]), []);
    assert.equal(text(await key.decrypt(join(output, apps, "secret_db.yaml")), "data.saved"), btoa(saved));
  });

  it("tells the plain part of a structured value from the secret one with Pulumi's CLI", async () => {
    const program = `import * as pulumi from "@pulumi/pulumi";
      import { Config } from "keelson/constructs";
      import { GitOpsWorkload } from "keelson/stacks";
      const value = new pulumi.Config().requireObject("db")[process.env.PART];
      new GitOpsWorkload("shop", { clusters: [{ name: "edge", profile: { kubernetes: "1.35" } }],
        app: (chart) => { new Config(chart, "db", { data: { value } }); } });`;
    const project = await EngineProject.create({ program });
    const env = {
      PULUMI_BACKEND_URL: `file://${join(project.folder, "../backend")}`,
      PULUMI_CONFIG_PASSPHRASE: "test",
    };
    const words = [
      "--conditions=keelson-source",
      "cli/main.ts",
      "export",
      "flux",
      "--path=.",
      "--stack=prod",
    ];
    const exportPart = (PART: string) =>
      runCommand(process.execPath, [...words, "-C", project.folder, "-o", tree({})], {
        env: { ...env, PART },
      });
    try {
      await project.must("prod", ["stack", "init"]);
      const values = [`--plaintext=db.host=${"shop.".repeat(40)}example`, `--secret=db.password=${password}`];
      await project.must("prod", ["config", "set-all", "--path", ...values]);

      succeed(await exportPart("host"));
      assert.match((await exportPart("password")).output, /a part of the secret configuration value/u);
    } finally {
      await project.remove();
    }
  });

  const database = `class Database extends pulumi.CustomResource {
      constructor(name) { super("acme:index:Database", name, { host: undefined, token: undefined }); }
    }
    const db = new Database("db");`;
  const token = {
    "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270",
    plaintext: '"the token"',
  };
  const type = "acme:index:Database";
  const resources = [
    { urn: `urn:pulumi:prod::shop::${type}::db`, type, id: "7", outputs: { host: "db.example", token } },
  ];

  it("takes late values from the stack's state, and warns of a Job's expiry", async () => {
    const output = tree({});
    const app = `new Config(chart, "db", { data: { host: late(db.host), id: late(db.id) } });
      new Secret(chart, "db-token", { data: { token: lateSecret(db.token) } });
      new Job(chart, "seed", { image: "acme/seed:1", keepSeconds: 60 });`;

    const { warnings } = await exportApp(output, app, { setUp: database, resources });

    assert.deepEqual(valueAt(read(output, "configmap_db.yaml"), "data"), { host: "db.example", id: "7" });
    assert.equal(
      text(await key.decrypt(join(output, apps, "secret_db-token.yaml")), "stringData.token"),
      "the token",
    );
    assert.match(warnings.join("\n"), /Job shop\/seed-\w+ is exported without its expiry/u);
  });

  it("orders a chart's hooks, and encrypts what it makes of a late secret", async () => {
    const output = tree({});
    const chart = writeChart(tree({}), {
      "templates/all.yaml":
        dataTemplate("Secret", "db", "data", 'url: {{ printf "db://%s" .Values.password | b64enc }}') +
        hookTemplate("migrate", "pre-install,pre-upgrade") +
        hookTemplate("check", "test") +
        dataTemplate("ConfigMap", "db", "  annotations", "  checksum/db: {{ sha256sum .Values.password }}"),
    });

    await exportApp(output, `new HelmChart(chart, "db", { chart: "${chart}", values: { password } });`);

    assert.deepEqual(readdirSync(join(output, apps, "step-1")), [
      "job_migrate.yaml",
      "kustomization.yaml",
      "namespace_shop.yaml",
    ]);
    assert.deepEqual(readdirSync(join(output, apps)), [
      "configmap_db.yaml",
      "kustomization.yaml",
      "secret_db.yaml",
      "step-1",
    ]);
    const checksum = valueIn(read(output, "configmap_db.yaml"), ["metadata", "annotations", "checksum/db"]);
    assert.match(String(checksum), /^[0-9a-f]{64}$/u);
    assert.notEqual(checksum, createHash("sha256").update(password).digest("hex"));
    assert.equal(
      atob(text(await key.decrypt(join(output, apps, "secret_db.yaml")), "data.url")),
      `db://${password}`,
    );
  });

  const chartApp = (template: string) => (): string =>
    `new HelmChart(chart, "db", { chart: "${writeChart(tree({}), { "templates/all.yaml": template })}", values: { password } });`;
  const configApp = (value: string) => (): string =>
    `new Config(chart, "db", { data: { value: ${value} } });`;
  const annotated =
    'new Secret(chart, "db", { data: { password } }).node.findChild("secret").metadata.addAnnotation("hint", password);';
  const refusals = [
    [
      "a secret in the metadata of a Secret",
      () => annotated,
      {},
      /metadata.annotations.hint of Secret shop\/db: it depends on a secret/u,
    ],
    [
      "a Secret without sops",
      () => secretApp,
      { args: "" },
      /Secret shop\/db would be written in plain text.*\n.*sops property/u,
    ],
    [
      "the output of a new resource",
      configApp("late(db.host)"),
      { setUp: database },
      /data.value of ConfigMap shop\/db: the value is not known.*\n.*pulumi up/u,
    ],
    [
      "a secret output outside a Secret",
      configApp("late(db.token)"),
      { setUp: database, resources },
      /Cannot use a secret Output with late/u,
    ],
    [
      "the result of a provider's function",
      configApp(
        'late(pulumi.interpolate`https://${pulumi.runtime.invokeOutput("acme:index:getHost", {}).host}`)',
      ),
      {},
      /the value is not known/u,
    ],
    [
      "a secret configuration value in a ConfigMap",
      configApp('config.require("password")'),
      {},
      /would show the secret configuration value "shop:password"/u,
    ],
    [
      "an encoded part of a secret configuration value",
      configApp('encodeURIComponent(config.requireObject("password").admin)'),
      { secret: JSON.stringify({ admin: password }) },
      /would show a part of the secret configuration value "shop:password"/u,
    ],
    [
      "a chart that puts a secret into a ConfigMap",
      chartApp(dataTemplate("ConfigMap", "db", "data", "url: {{ .Values.password | quote }}")),
      {},
      /late-secret-exposed/u,
    ],
    [
      "a chart that generates a password",
      chartApp(dataTemplate("Secret", "db", "stringData", "key: {{ randAlpha 20 }}")),
      {},
      /it generates "Secret\/db:stringData.key"/u,
    ],
    [
      "a private key as recipient",
      () => secretApp,
      { args: 'sops: { ...sops, age: ["AGE-SECRET-KEY-1X"] }' },
      /a public age key(?![^]*SECRET-KEY)/u,
    ],
    [
      "a mistyped recipient",
      () => secretApp,
      { args: 'sops: { ...sops, age: ["age1" + "q".repeat(58)] }' },
      /Cannot encrypt .* with sops/u,
    ],
    [
      "a short digest key",
      () => secretApp,
      { args: 'sops: { ...sops, digestKey: "short" }' },
      /at least 32 characters/u,
    ],
  ] as const;
  for (const [name, app, options, message] of refusals) {
    it(`refuses ${name}, and writes nothing`, async () => {
      const output = tree({});

      const error = await exportApp(output, app(), options).then(
        () => assert.fail("it was exported"),
        String,
      );

      assert.match(error, message);
      assert.ok(!error.includes(password) && !error.includes("the token"));
      assert.deepEqual(readdirSync(output), []);
    });
  }
});
