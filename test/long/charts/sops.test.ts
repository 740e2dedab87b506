import assert from "node:assert/strict";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { readProject } from "../../../cli/bundle/run-program.ts";
import { exportStack } from "../../../cli/export/export-stack.ts";
import { describeFindings, Manifests } from "../../../constructs/index.ts";
import { render } from "../../../constructs/testing/index.ts";
import { emptyLock } from "../../../fleet/lock/lock.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";
import { dataTemplate, useHelm, writeChart } from "../../support/charts/charts.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { type AgeKey, createAgeKey } from "../../support/gitops/age.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { describeLong } from "../../support/harness/long.ts";
import { startRealApiServer } from "../../support/kube/real-api-server.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

const password = "correct-horse-battery";
const secret = (name: string, value = password): string =>
  dataTemplate("Secret", name, "stringData", `password: ${value}`).slice("---\n".length);
const onlyData = "--encrypted-regex=^(data|stringData)$";

describeLong("Files that are encrypted with SOPS", () => {
  const tree = useFileTrees();
  const former = { ...process.env };
  let key: AgeKey;
  useHelm();

  before(async () => {
    key = await createAgeKey(tree({}));
    const tools = [await resolve("sops"), await resolve("kubectl")].map(({ directory }) => directory);
    process.env["PATH"] = [...tools, process.env["PATH"]].join(delimiter);
    process.env["SOPS_AGE_KEY_FILE"] = key.path;
  });

  after(() => {
    process.env = former;
  });

  async function encrypted(content: string, ...flags: readonly string[]): Promise<string> {
    const path = join(tree({ "a.yaml": content }), "a.yaml");
    succeed(
      await runCommand("sops", ["encrypt", "--in-place", `--age=${key.recipient}`, ...flags, path], {}),
    );
    return path;
  }

  const findingsIn = (path: string): string =>
    describeFindings(render((chart) => new Manifests(chart, "theirs", { path })).findings);

  it("reach the cluster from manifests, kustomizations and values files, and are shown and stored nowhere", async () => {
    const kustomization = tree({
      "kustomization.yaml": "namePrefix: built-\nresources: [a.yaml]\n",
      "a.yaml": readFileSync(await encrypted(secret("db"), onlyData), "utf8"),
    });
    const paths = [
      await encrypted(secret("whole")),
      await encrypted(secret("flux"), onlyData),
      kustomization,
    ];
    const template = secret("chart", '{{ print .Values.user ":" .Values.password ":" .Values.pin | quote }}');
    const props = {
      chart: writeChart(tree({}), { "templates/a.yaml": `{{- if .Values.enabled }}\n${template}{{ end }}` }),
      valuesFiles: [
        await encrypted(`enabled: true\nuser: overridden\npassword: ${password}\npin: 1234\n`),
        join(tree({ "b.yaml": "user: admin\n" }), "b.yaml"),
      ],
    };
    const server = await startRealApiServer({ isOneOfMany: true });
    const project = await EngineProject.create({
      env: { CLUSTER: server.kubeconfig, SOPS_AGE_KEY_FILE: key.path },
      program: `import { HelmChart, Manifests } from "keelson/constructs";
        import { ExistingCluster, Workload } from "keelson/stacks";
        const edge = new ExistingCluster("edge", { kubeconfig: process.env.CLUSTER, profile: { kubernetes: "1.35" } });
        const app = (chart) => {
          ${JSON.stringify(paths)}.forEach((path, index) => new Manifests(chart, "files-" + index, { path }));
          new HelmChart(chart, "db", ${JSON.stringify(props)});
        };
        new Workload("shop", { clusters: [edge], app });
        // With a lock file, the objects go to the release store.
        const set = { lock: ${JSON.stringify(emptyLock)}, store: "file://" + process.cwd() + "/store" };
        new Workload("locked", { clusters: [edge], app, set });`,
    });
    try {
      await project.must("prod", ["stack", "init"]);

      const run = await project.must("prod", ["up", "--yes", "--diff"], { home: "kept" });
      const output = run.preview + run.output;

      const expected = {
        whole: password,
        flux: password,
        "built-db": password,
        chart: `admin:${password}:1234`,
      };
      for (const [name, value] of Object.entries(expected)) {
        const live = await server.client.request({ path: `/api/v1/namespaces/shop/secrets/${name}` });
        assert.deepEqual(valueAt(live, "data"), { password: btoa(value) });
      }
      assert.match(output, /Secret shop\/flux/u);
      for (const form of [password, btoa(password)]) assert.ok(!output.includes(form), output);
      const places = ["store", "../backend", "../homes"].map((name) => join(project.folder, name));
      assert.deepEqual(await findSecret(password, places), []);
    } finally {
      await project.remove();
      await server.stop();
    }
  });

  it("are encrypted again by keelson export", async () => {
    const [root, output] = [join(import.meta.dirname, "../../.."), tree({})];
    const directory = tree({
      "Pulumi.yaml": "name: shop\nmain: main.ts\nruntime: { name: nodejs, options: { typescript: false } }",
      "package.json": '{ "type": "module" }',
      "main.ts": `import { Manifests } from "${root}/constructs/index.ts";
        import { GitOpsWorkload } from "${root}/stacks/index.ts";
        new GitOpsWorkload("shop", {
          clusters: [{ name: "edge", profile: { kubernetes: "1.35" } }],
          sops: { age: ["${key.recipient}"], digestKey: "${"0123456789abcdef".repeat(2)}" },
          app: (chart) => void new Manifests(chart, "files", { path: "${await encrypted(secret("db"))}" }),
        });`,
    });
    symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
    const source = { kind: "OCIRepository", name: "apps" };
    const flux = { source, interval: "5m", decryptionSecret: "sops-age", namespace: "flux-system" };
    const run = {
      stack: "prod",
      config: {},
      state: '{"deployment":{"resources":[]}}',
      signal: new AbortController().signal,
    };

    await exportStack(
      { ...flux, tool: "flux", directory, output, preview: false },
      await readProject(directory),
      run,
    );

    const exported = await key.decrypt(join(output, "edge/shop-prod/apps/shop/secret_db.yaml"));
    assert.deepEqual(valueAt(exported, "stringData"), { password });
    assert.deepEqual(await findSecret(password, [output]), []);
  });

  it("are refused where the synthesized files would show them", async () => {
    assert.match(
      findingsIn(await encrypted(secret("db"))),
      /^error .* is encrypted with SOPS.*late-outside-stack/u,
    );
  });

  it("are refused if another object than a Secret has encrypted values", async () => {
    const findings = findingsIn(await encrypted(secret("db").replace("Secret", "ConfigMap")));

    assert.match(findings, /a ConfigMap has encrypted values/u);
    assert.ok(!findings.includes(password));
  });

  it("are refused if they were changed, without a hash of their values", async () => {
    const path = await encrypted(secret("db"), onlyData);
    writeFileSync(path, readFileSync(path, "utf8").replace("name: db", "name: other"));

    assert.match(
      findingsIn(path),
      /Cannot decrypt ".*a.yaml" with sops: MAC mismatch \[manifest-unreadable\]/u,
    );
  });

  it("are refused if a value was added without sops, which quotes it", async () => {
    const path = await encrypted(secret("db", "other"), onlyData);
    writeFileSync(path, readFileSync(path, "utf8").replace(/password: ENC.*/u, `password: ${password}`));

    const findings = findingsIn(path);

    assert.match(findings, /a value is not encrypted/u);
    assert.ok(!findings.includes(password));
  });

  it("are refused as the env file of a secretGenerator, which would deploy the ciphertext", async () => {
    const folder = tree({
      "kustomization.yaml": "secretGenerator: [{ name: db, envs: [db.env] }]\n",
      "db.env": `password=${password}\n`,
    });
    const args = ["encrypt", "--in-place", `--age=${key.recipient}`, join(folder, "db.env")];
    succeed(await runCommand("sops", args, {}));

    assert.match(findingsIn(folder), /Secret "db-\w+" is generated from an encrypted file/u);
  });

  for (const [name, content] of Object.entries({
    "db.yaml": `a: ${password}`,
    "db.ini": `a=${password}`,
    "db.txt": password,
  })) {
    it(`are refused as the file ${name} of a secretGenerator`, async () => {
      const folder = tree({
        "kustomization.yaml": `secretGenerator: [{ name: db, files: [${name}] }]\n`,
        [name]: content,
      });
      const args = ["encrypt", "--in-place", `--age=${key.recipient}`, join(folder, name)];
      succeed(await runCommand("sops", args, {}));

      assert.match(findingsIn(folder), /^error .*\[secret-encrypted\]/u);
    });
  }

  for (const [apiVersion, kind] of [
    ["isindir.github.com/v1alpha3", "SopsSecret"],
    ["addons.projectcapsule.dev/v1alpha1", "GlobalSopsSecret"],
  ] as const) {
    it(`are left to the operator of a ${kind}`, async () => {
      const content = secret("db").replace("v1\nkind: Secret", `${apiVersion}\nkind: ${kind}`);
      const path = await encrypted(content, onlyData);

      const app = render((chart) => new Manifests(chart, "theirs", { path }));

      assert.match(JSON.stringify(app.get(kind)["stringData"]), /ENC\[AES256_GCM/u);
    });
  }
});
