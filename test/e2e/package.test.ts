import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdir, readdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { PulumiRunner } from "../../stacks/pulumi-cli/runner.ts";
import { openState } from "../../stacks/state/state-folder.ts";
import { resolvePulumi } from "../../internal/toolchain/index.ts";
import { NpmRegistry } from "../support/package/npm-registry.ts";
import { widgetDefinition } from "../support/delivery/objects.ts";
import { itLong } from "../support/harness/long.ts";
import { PackedLibrary, type Peer } from "../support/package/packed-library.ts";

const root = join(import.meta.dirname, "../..");
const run = promisify(execFile);

describe("The npm package", function () {
  this.timeout(600_000);
  let library: PackedLibrary;
  let commonjs: string;
  let modules: string;

  before(async () => {
    library = await PackedLibrary.make();
    commonjs = await project("commonjs", { type: "commonjs" });
    modules = await project("modules", { type: "module" });
  });

  after(() => library.remove());

  it("contains only built files, templates and the pages that keelson explain reads", async () => {
    const { stdout } = await run("tar", ["-tzf", library.tarball]);
    const files = stdout.trim().split("\n");
    assert.ok(files.includes("package/dist/constructs/index.js"));
    assert.ok(files.includes("package/dist/commonjs/constructs/index.js"));
    assert.ok(!files.some((file) => file.includes("/constructs/workloads/")), "the constructs are few files");
    const known =
      /^package\/(dist\/|package\.json$|README\.md$|LICENSE$|docs\/(errors|findings)\.md$|cli\/templates\/)/;
    const odd = files.filter((file) => !known.test(file));
    assert.deepEqual(odd, []);
    assert.deepEqual(
      files.filter((file) => /(?<!\.d)\.ts$/.test(file) && !file.startsWith("package/cli/templates/")),
      [],
    );
  });

  it("includes a CycloneDX SBOM that lists the bundled packages", async () => {
    const { stdout } = await run("tar", ["-xzOf", library.tarball, "package/dist/sbom.cdx.json"]);
    const sbom = JSON.parse(stdout) as { bomFormat: string; components: readonly { name: string }[] };

    assert.equal(sbom.bomFormat, "CycloneDX");
    assert.ok(sbom.components.some(({ name }) => name === "ssh2"));
  });

  it("includes the toolchain's Go modules, but none that only the tests use", async () => {
    const { stdout } = await run("tar", ["-tzf", library.tarball]);
    const packed = new Set(stdout.match(/[^/\n]+(?=\/go\.mod$)/gm));
    const testOnly = await readdir(join(root, "test/tools/modules"));

    assert.ok(packed.has("containerd") && testOnly.includes("kstatus"));
    assert.deepEqual(
      testOnly.filter((name) => packed.has(name)),
      [],
    );
  });

  it("renders the same manifests in a CommonJS project and in an ES module project, without Pulumi", async () => {
    await cp(join(root, "examples/cdk8s-app/main.cjs"), join(commonjs, "main.cjs"));
    await run(process.execPath, ["main.cjs"], { cwd: commonjs });

    const source = await readFile(join(root, "examples/cdk8s-app/main.cjs"), "utf8");
    const asModule = source.replace(/const (\{.*\}) = require\((".*")\);/g, "import $1 from $2;");
    await writeFile(join(modules, "main.mjs"), asModule);
    await run(process.execPath, ["main.mjs"], { cwd: modules });

    const manifest = "dist/shop.k8s.yaml";
    const rendered = await readFile(join(commonjs, manifest), "utf8");
    assert.match(rendered, /kind: Deployment/);
    assert.equal(await readFile(join(modules, manifest), "utf8"), rendered);
    assert.ok(!(await readdir(join(commonjs, "node_modules"))).includes("@pulumi"));
  });

  itLong("has types that resolve in every module resolution mode, including node10", async () => {
    const program = [
      'import { App, Chart } from "cdk8s";',
      'import { WebService } from "keelson/constructs";',
      'const chart = new Chart(new App(), "shop");',
      'export const web: WebService = new WebService(chart, "web", { image: "web:1", port: 8080 });',
      "// @ts-expect-error: the port is text",
      'new WebService(chart, "bad", { image: "web:1", port: "8080" });',
    ].join("\n");
    await writeFile(join(commonjs, "main.ts"), program);
    const settings = [
      ["--module", "commonjs", "--moduleResolution", "node10", "--ignoreDeprecations", "6.0"],
      ["--module", "nodenext"],
      ["--module", "esnext", "--moduleResolution", "bundler"],
    ];
    for (const options of settings) await check(commonjs, options);
    // No Node or DOM types, as in a project from `cdk8s init`.
    await check(commonjs, ["--module", "nodenext", "--lib", "es2016"]);
  });

  describe("in the Pulumi project that the documentation shows", () => {
    let home: string;

    before(async () => {
      home = await project("platform", { type: "module" }, ["@pulumi/pulumi", "@pulumi/kubernetes"]);
      const workloads = await readFile(join(root, "docs/concepts/workloads.md"), "utf8");
      const guide = await readFile(join(root, "docs/getting-started/installation.md"), "utf8");
      const withObjectsEngine = `new Workload("blog", {
        clusters: [lab],
        engine: "objects",
        app: (chart) => void new WebService(chart, "web", { image: "ghcr.io/acme/blog:1.0.0", port: 8080 }),
      });`;
      await writeFile(join(home, "index.ts"), `${firstBlock(workloads, "ts")}\n${withObjectsEngine}\n`);
      await writeFile(join(home, "Pulumi.yaml"), firstBlock(guide, "yaml"));
    });

    it("previews the whole plan with the packaged provider", async () => {
      const pulumi = new PulumiRunner(await resolvePulumi(), await openState(), home);
      await pulumi.read(["stack", "init", "test"]);
      const output = await pulumi.read(["preview", "--stack", "test", "--non-interactive"], {
        explain: true,
      });
      await pulumi.read(["stack", "rm", "test", "--yes"]);

      assert.match(output, /cp1: claim the host for cluster "lab"\n.*cp1: initialize the control plane/s);
      assert.match(output, /w1: .*join the cluster with kubeadm/);
      assert.match(output, /keelson:index:AppliedSet \S*shop\S* create/);
      assert.match(output, /kubernetes:apps\/v1:Deployment lab\/blog\/Deployment\/blog\/web create/);
    });

    it("runs a program with the Pulumi that the packaged CLI prepares", async () => {
      const folder = join(home, "bare");
      await mkdir(folder);
      await writeFile(join(folder, "index.js"), "");
      await writeFile(join(folder, "Pulumi.yaml"), "name: bare\nruntime: nodejs\nmain: index.js\n");
      const env = { PULUMI_BACKEND_URL: `file://${folder}`, PULUMI_CONFIG_PASSPHRASE: "bare" };
      const options = { cwd: folder, env: { ...process.env, ...env } };
      await run((await resolvePulumi()).program, ["stack", "init", "test"], options);
      const keelson = join(home, "node_modules/keelson/dist/cli/main.js");

      await run(process.execPath, [keelson, "up", "--yes", "--stack", "test"], options);

      assert.match(await readFile(join(folder, ".pulumi/stacks/bare/test.json"), "utf8"), /pulumi:Stack/);
    });

    it("renders add-ons as the sources do, with their patches and their placement", async () => {
      await writeFile(join(home, "add-ons.js"), rendersAddOns);
      const render = async (cwd: string, ...args: readonly string[]): Promise<unknown> =>
        JSON.parse((await run(process.execPath, args, { cwd, maxBuffer: 64 * 1024 * 1024 })).stdout);

      const packed = await render(home, "add-ons.js");

      assert.deepEqual(packed, await render(root, "--conditions=keelson-source", "--eval", rendersAddOns));
      for (const field of ['"patched":"yes"', '"node-role.kubernetes.io/control-plane":""'])
        assert.ok(JSON.stringify(packed).includes(field), field);
    });

    describe("without @pulumi/kubernetes", () => {
      const [installed, aside] = ["node_modules/@pulumi/kubernetes", "aside"];
      before(() => rename(join(home, installed), join(home, aside)));
      after(() => rename(join(home, aside), join(home, installed)));

      it("declares add-ons and apps, and names the package when a program needs it", async () => {
        const program = `
          import { LocalCluster, Workload } from "keelson/stacks";
          import { mockStack } from "keelson/stacks/testing";
          const config = { "keelson:defaults": "recommended" };
          const deploy = (args) => (lab) => new Workload("shop", { clusters: [lab], app() {}, ...args });
          for (const use of [deploy({}), deploy({ engine: "objects" }), (lab) => lab.provider]) {
            const stack = mockStack(() => void use(new LocalCluster("lab", { platform: { storage: true } })), { config });
            console.log(await stack.then(() => "declared", ({ message }) => message));
          }`;
        await writeFile(join(home, "optional.js"), program);

        const { stdout } = await run(process.execPath, ["optional.js"], { cwd: home });

        assert.deepEqual(stdout.match(/^(declared|Cannot).*/gm), [
          "declared",
          'Cannot deploy workload "shop" with the "objects" engine: "@pulumi/kubernetes" is not installed',
          'Cannot create the Kubernetes provider of cluster "lab": "@pulumi/kubernetes" is not installed',
        ]);
      });

      it("runs the unit test of the guide for Pulumi users", async () => {
        const guide = await readFile(join(root, "docs/guides/pulumi.md"), "utf8");
        await writeFile(
          join(home, "stack.test.js"),
          firstBlock(guide.slice(guide.indexOf("## Unit tests")), "ts"),
        );

        const { stdout } = await run(process.execPath, ["stack.test.js"], { cwd: home });

        assert.match(stdout, /pass 1/);
      });

      it("exports values and types from every entry point, and the same types to CommonJS", async () => {
        const program = [
          'import { type Cluster, defineCluster, type HostFacts, type Profile } from "keelson/clusters";',
          'import { createIdentity, type Identity } from "keelson/bootstrap";',
          'import { KeelsonError } from "keelson/errors";',
          'import type { BareMetalCluster, BareMetalHost, ConnectionArgs, Pool } from "keelson/stacks";',
          "export type Named = BareMetalCluster | BareMetalHost | ConnectionArgs | Pool | HostFacts | Profile;",
          'const hosts = { cp1: { role: "controlPlane", address: "10.0.0.11" } } as const;',
          'const spec = { name: "edge", kubernetes: "1.35.4", hosts };',
          "const cluster: Cluster = defineCluster(spec).cluster;",
          "const identity: Identity = await createIdentity(cluster.name);",
          "try {",
          '  defineCluster({ ...spec, kubernetes: "1.0" });',
          "} catch (error) {",
          "  console.log(cluster.endpoint.host, identity.clusterId, KeelsonError.is(error) && error.code);",
          "}",
        ].join("\n");
        await writeFile(join(home, "entries.ts"), program);
        await writeFile(join(home, "secret.cts"), passesSecret);

        await check(home, ["--module", "nodenext"]);
        const { stdout } = await run(process.execPath, ["entries.ts"], { cwd: home });
        assert.match(stdout, /^10\.0\.0\.11 edge-[0-9a-f]{16} KEELSON_PROBLEMS$/m);
      });
    });
  });

  it("runs keelson fleet plan on the module that the documentation shows", async () => {
    const page = await readFile(join(root, "docs/guides/placement.md"), "utf8");
    await writeFile(join(modules, "fleet.ts"), firstBlock(page, "typescript"));
    const capacity = (cpu: number): object => ({ capacity: { cpu, memoryGib: 32 } });
    const clusters = { eu1: capacity(8), eu2: capacity(8), us1: capacity(1) };
    const facts = { version: 1, gatheredAt: "2026-11-30T10:00:00Z", clusters };
    await writeFile(join(modules, "fleet-facts.json"), JSON.stringify(facts));

    const keelson = join(modules, "node_modules/keelson/dist/cli/main.js");
    const { stdout } = await run(process.execPath, [keelson, "fleet", "plan", "--write"], { cwd: modules });

    assert.match(stdout, /^shop\n {2}\+ eu1: 6 replicas \(newly placed\)\n {2}\+ eu2: 6 replicas/);
    assert.match(
      stdout,
      /Based on cluster versions and capacities that were read at 2026-11-30T10:00:00Z\nSaved the plan in fleet\.lock\.json$/m,
    );
    assert.match(await readFile(join(modules, "fleet.lock.json"), "utf8"), /"eu1": 6/);
  });

  it("generates constructs from a CRD with keelson import", async () => {
    await writeFile(join(modules, "crd.json"), JSON.stringify(widgetDefinition()));

    const keelson = join(modules, "node_modules/keelson/dist/cli/main.js");
    const { stdout } = await run(process.execPath, [keelson, "import", "crd.json"], { cwd: modules });

    assert.match(stdout, /Widget/);
  });

  itLong("creates a project with npm create from a registry", async () => {
    const cwd = library.folder;
    const registry = await NpmRegistry.start();
    const settings = [
      `--registry=${registry.url}`,
      `--${registry.url.replace("http:", "")}:_authToken=test`,
      `--cache=${cwd}/cache`,
      "--no-audit",
      "--omit-lockfile-registry-resolved",
      // The registry lacks the peers, which init does not load.
      "--legacy-peer-deps",
    ];
    const npm = (...words: readonly string[]) => run("npm", [...settings, ...words], { cwd });
    const create = (words: string) => npm("create", "--yes", "keelson", ...words.split(" "));

    try {
      for (const each of [library.tarball, join(root, "cli/create")]) await npm("publish", each);
      await create("made -- --template ha");
      await assert.rejects(create("--template ha"), /Put -- before the options|EUNKNOWNCONFIG/);
    } finally {
      await registry.stop();
    }

    assert.match(await readFile(join(cwd, "made/index.ts"), "utf8"), /cp3: /);
    assert.match(await readFile(join(cwd, "made/package.json"), "utf8"), /"keelson": "file:vendor\/keelson-/);
  });

  /** Type-checks a project in strict mode. */
  async function check(cwd: string, options: readonly string[]): Promise<void> {
    const tsc = join(root, "node_modules/typescript/bin/tsc");
    const fixed = ["--strict", "--noEmit", "--target", "es2022", "--ignoreConfig"];
    const programs = (await readdir(cwd)).filter((name) => /\.c?ts$/.test(name));
    await run(process.execPath, [tsc, ...fixed, ...options, ...programs], { cwd }).catch((error: unknown) => {
      assert.fail((error as { stdout: string }).stdout);
    });
  }

  async function project(
    name: string,
    settings: { readonly type: string },
    more: readonly Peer[] = [],
  ): Promise<string> {
    const description = JSON.stringify({ name, version: "1.0.0", private: true, ...settings });
    return await library.project(name, { "package.json": description }, ["cdk8s", "constructs", ...more]);
  }
});

/** The library changes these objects through other files of the constructs than their index. */
const rendersAddOns = `
import { LocalCluster } from "keelson/stacks";
import { mockStack } from "keelson/stacks/testing";
const patch = { Deployment: { metadata: { labels: { patched: "yes" } } } };
const addOns = { loadBalancer: { patch }, gateway: { patch }, certificates: { patch }, storage: { patch } };
const platform = { ...addOns, controllers: "controlPlane" };
const config = { "keelson:defaults": "recommended" };
const stack = await mockStack(() => void new LocalCluster("lab", { platform }), { config });
const sets = stack.resources.filter(({ type }) => type === "keelson:index:AppliedSet");
console.log(JSON.stringify(sets.map(({ name }) => stack.objects(...name.split("/")))));
`;

const passesSecret = `
import { WebService } from "keelson/constructs";
import { lateSecret } from "keelson/stacks";
export const app = (chart: import("cdk8s").Chart) =>
  new WebService(chart, "web", { image: "web:1", port: 8080, env: { PASSWORD: lateSecret("secret") } });
`;

/** The first code block of a Markdown page in the given language. */
function firstBlock(page: string, language: string): string {
  const block = new RegExp(`^\`\`\`${language}\\n([\\s\\S]*?)^\`\`\``, "m").exec(page)?.[1];
  assert.ok(block, `the page must have a block in ${language}`);
  return block;
}
