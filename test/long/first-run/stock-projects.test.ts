import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Deployment, Secret } from "../../../constructs/kubernetes/types.ts";
import { repositoryFiles } from "../../../scripts/gates/repository-files.ts";
import { findSnippets } from "../../../scripts/gates/snippets.ts";
import { PulumiRunner } from "../../../stacks/pulumi-cli/runner.ts";
import { openState } from "../../../stacks/state/state-folder.ts";
import { resolvePulumi } from "../../../internal/toolchain/index.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";
import { PackedLibrary } from "../../support/package/packed-library.ts";
import { cdk8sProject, pulumiProject } from "../../support/package/stock-projects.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";

const root = join(import.meta.dirname, "../../..");
const run = promisify(execFile);

describe("The npm package in stock cdk8s and Pulumi projects", function () {
  this.timeout(600_000);
  let library: PackedLibrary;

  before(async () => {
    library = await PackedLibrary.make();
  });

  after(() => library.remove());

  describe("a cdk8s project: CommonJS, Jest", () => {
    let home: string;

    before(async () => {
      home = await library.project("cdk8s", cdk8sProject());
    });

    it("compiles, declarations of libraries included", () => npm("run", "compile"));

    it("passes its tests, and reports a failing one", async () => {
      await npm("test");
      const wrong =
        "test('fails', () => { expect(require('keelson/constructs').WebService).toBeUndefined(); });";
      await writeFile(join(home, "wrong.test.ts"), wrong);
      await assert.rejects(npm("test"), /1 failed/);
    });

    it("is synthesised by the cdk8s command", async () => {
      await npm("run", "synth");
      const manifest = await readFile(join(home, "dist/shop.k8s.yaml"), "utf8");
      for (const kind of ["Deployment", "Service", "NetworkPolicy", "PodDisruptionBudget"])
        assert.match(manifest, new RegExp(`^kind: ${kind}$`, "m"));
    });

    async function npm(...args: readonly string[]): Promise<void> {
      await inProject(home, "npm", args);
    }
  });

  describe("a Pulumi project: CommonJS, compiled by Pulumi itself", () => {
    let home: string;
    let cluster: ServedCluster;

    before(async () => {
      cluster = await ServedCluster.start();
      home = await library.project("pulumi", pulumiProject(pulumiProgram), [
        "cdk8s",
        "constructs",
        "@pulumi/pulumi",
      ]);
      await writeFile(join(home, "kubeconfig"), cluster.kubeconfig);
    });

    after(() => cluster.stop());

    it("passes a Pulumi secret to an app, without @pulumi/kubernetes and its plugin", async () => {
      const state = await openState();
      const engine = { ...(await resolvePulumi({ providerOnDemand: true })), plugins: [] };
      const runner = new PulumiRunner(engine, state, home);
      const pulumi = (words: string) =>
        runner.read([...words.split(" "), "--non-interactive"], { explain: true });
      const password = "correct-horse-battery";
      await pulumi("stack init test");
      await pulumi(`config set --secret password ${password}`);

      const output = await pulumi("up --yes");

      assert.equal(secretVariable(cluster, "DB_PASSWORD"), password);
      assert.ok(!output.includes(password));
      assert.deepEqual(await findSecret(password, [state.path]), []);
      assert.ok(!existsSync(join(home, "node_modules/@pulumi/kubernetes")));
      await pulumi("destroy --yes --remove");
    });

    it("compiles the manual's programs against the shipped declarations", async () => {
      const programs = [...repositoryFiles(root, /^(docs\/.*|README)\.md$/)]
        .flatMap(([page, text]) => findSnippets(page, text))
        .filter(({ text }) => !/from "@(?!pulumi\/pulumi)/.test(text));
      const manual = join(home, "manual");
      await mkdir(manual);
      await writeFile(join(manual, "tsconfig.json"), '{ "extends": "../tsconfig.json", "include": ["*"] }');
      for (const { page, line, text } of programs)
        await writeFile(join(manual, `${page.replaceAll("/", "-")}-${line}.ts`), text);

      for (const part of ["README.md", "docs/getting-started/", "docs/guides/", "docs/constructs/"])
        assert.ok(
          programs.some(({ page }) => page.startsWith(part)),
          `${part} has no program`,
        );
      await inProject(home, "npx", ["tsc", "-p", manual, "--noEmit", "--skipLibCheck", "--pretty", "false"]);
    });

    it("loads nothing of Pulumi with the constructs, by import or by require", async () => {
      const loaded = async (program: string): Promise<readonly string[]> => {
        await writeFile(join(home, "trace.mjs"), `${traced}\n${program}\nconsole.log(JSON.stringify(seen));`);
        return JSON.parse(await inProject(home, process.execPath, ["trace.mjs"])) as string[];
      };
      const byRequire = 'module.createRequire(import.meta.url)("keelson/constructs");';
      for (const program of ['await import("keelson/constructs");', byRequire]) {
        const seen = await loaded(program);
        assert.ok(
          seen.some((url) => url.includes("/node_modules/cdk8s/")),
          "what is loaded is seen",
        );
        assert.deepEqual(
          seen.filter((url) => /node_modules\/(@pulumi|@grpc|@kubernetes|ssh2)\//.test(url)),
          [],
        );
      }
      assert.ok(
        (await loaded('await import("@pulumi/pulumi");')).some((url) =>
          url.includes("/node_modules/@pulumi/"),
        ),
      );
    });
  });
});

/** Every module that is loaded from here on. */
const traced = [
  'import module from "node:module";',
  "const seen = [];",
  "module.registerHooks({ load: (url, context, next) => (seen.push(url), next(url, context)) });",
].join("\n");

const pulumiProgram = `
import * as pulumi from "@pulumi/pulumi";
import { WebService } from "keelson/constructs";
import { ExistingCluster, lateSecret, Workload } from "keelson/stacks";

const password = new pulumi.Config().requireSecret("password");
const lab = new ExistingCluster("lab", { kubeconfig: "./kubeconfig", profile: { kubernetes: "1.35" } });
const shop = new Workload("shop", {
  clusters: [lab],
  app: (chart) => {
    new WebService(chart, "web", { image: "ghcr.io/acme/web:1.4.2", port: 8080, env: { DB_PASSWORD: lateSecret(password) } });
  },
});
export const addresses = shop.addresses;
`;

async function inProject(cwd: string, program: string, args: readonly string[]): Promise<string> {
  try {
    return (await run(program, args, { cwd, maxBuffer: 64 * 1024 * 1024 })).stdout;
  } catch (error) {
    const { stdout, stderr } = error as { stdout: string; stderr: string };
    throw new Error(`${program} ${args.join(" ")} failed:\n${stdout}\n${stderr}`);
  }
}

/** The value that the app's container gets from a Secret. */
function secretVariable({ objects }: ServedCluster, variable: string): string {
  const web = objects.get("/apis/apps/v1/namespaces/shop/deployments/web") as Deployment;
  const { env = [] } = web.spec!.template.spec!.containers[0]!;
  const { name = "", key = "" } = env.find((each) => each.name === variable)?.valueFrom?.secretKeyRef ?? {};
  const { data = {}, stringData = {} } = objects.get(`/api/v1/namespaces/shop/secrets/${name}`) as Secret;
  return stringData[key] ?? atob(data[key] ?? "");
}
