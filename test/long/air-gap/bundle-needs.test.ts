import assert from "node:assert/strict";
import { readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { programNeeds, type ProgramRun, readProject } from "../../../cli/bundle/run-program.ts";
import { fullImageName } from "../../../internal/toolchain/air-gap/image-name.ts";
import type { ProgramNeeds } from "../../../internal/toolchain/air-gap/needs.ts";
import { extraImageRecipe } from "../../../internal/toolchain/image-recipes.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";

const root = join(import.meta.dirname, "../../..");

describe("What keelson bundle create finds in a program", () => {
  const tree = useFileTrees();

  async function needsOf(
    files: Readonly<Record<string, string>>,
    config: ProgramRun["config"] = {},
  ): Promise<ProgramNeeds> {
    const directory = tree(files);
    symlinkSync(join(root, "node_modules"), join(directory, "node_modules"));
    const run = { stack: "prod", config, folder: tree({}), path: [], signal: new AbortController().signal };
    return await programNeeds(await readProject(directory), run);
  }

  const project = (program: string): Readonly<Record<string, string>> => ({
    "Pulumi.yaml": "name: shop\nmain: src/main.ts\nruntime: { name: nodejs, options: { typescript: false } }",
    "package.json": '{ "type": "module" }',
    "src/main.ts": `import * as pulumi from "@pulumi/pulumi";
      import { RawObject, Worker } from "${root}/constructs/index.ts";
      import { BareMetalCluster, ExistingCluster, late, Workload } from "${root}/stacks/index.ts";
      const config = new pulumi.Config();
      ${program}`,
  });

  it("is the images of its add-ons, apps and settings, and it writes to no release store", async () => {
    const store = tree({});
    const program = `const edge = new BareMetalCluster("edge", {
        controlPlane: { hosts: { cp1: { address: "cp1.invalid", nodeAddress: "10.0.0.11" } } },
        platform: { loadBalancer: { addresses: ["10.0.0.240/30"] }, gateway: true, storage: true, metrics: true, monitoring: true },
        images: { coredns: "dns:1" },
        registries: { "ghcr.io": { auth: { username: "ops", password: config.requireSecret("token") } } },
        artifacts: { bundle: { file: "none.tar", publicKey: config.require("key"), images: ["started:1"], externalImages: ["inside/"] } },
      });
      const other = new ExistingCluster("other", { kubeconfig: "unused", profile: { kubernetes: "1.35" } });
      const { addresses } = new Workload("jobs", { clusters: [other], engine: "set", set: { store: "file://${store}" },
        app: (chart) => new Worker(chart, "queue", { image: config.require("image") }) });
      export const address = addresses.apply((all) => all.other.none.url);
      new Workload("shop", { clusters: [edge], app: (chart) => {
        new Worker(chart, "own", { image: "inside/own:1" });
        new Worker(chart, "known", { image: late(pulumi.output("late:1")) });
        new RawObject(chart, "late", { apiVersion: "example.org/v1", kind: "Thing", metadata: { name: "late" },
          spec: { containers: [{ image: late(edge.clusterId) }] } });
      } });`;
    const config = {
      "shop:token": { value: "the token", secret: true },
      "shop:image": { value: "ghcr.io/acme/queue:7", secret: false },
      "shop:key": { value: "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n", secret: false },
    };

    const { clusters, images, unknownImages } = await needsOf(project(program), config);

    const { extraImages, registries } = clusters[0]!;
    const ofAddOns = extraImages.map((name) => extraImageRecipe(name).name);
    const others = new Set(
      images.map(({ image }) => image).filter((image) => !ofAddOns.includes(fullImageName(image))),
    );
    assert.ok(extraImages.includes("traefik") && images.length > 8);
    assert.deepEqual([...others].sort(), ["dns:1", "ghcr.io/acme/queue:7", "late:1", "started:1"]);
    assert.deepEqual(registries, { "ghcr.io": { auth: { username: "ops", password: "the token" } } });
    assert.deepEqual([unknownImages, readdirSync(store)], [["edge/shop/Thing/late"], []]);
  });

  it("is the packages of its resources, also if Pulumi compiles it", async () => {
    const { packages } = await needsOf({
      "Pulumi.yaml": "name: shop\nruntime: nodejs",
      "package.json": '{ "main": "index.ts" }',
      "tsconfig.json": '{ "compilerOptions": { "module": "nodenext", "target": "es2020" } }',
      "index.ts": `import * as pulumi from "@pulumi/pulumi";
        enum Type { Pet = "random:index:RandomPet" }
        new (class extends pulumi.CustomResource {})(Type.Pet, "pet");`,
    });

    assert.ok(packages.includes("random"));
  });

  it("is nothing if a cluster has settings that the provider would refuse", async () => {
    const program = `new BareMetalCluster("edge", {
      controlPlane: { hosts: { cp1: { address: "10.0.0.11" } } },
      timeoutScale: 99,
      oidc: { issuer: "http://id.example.com", clientId: "edge" },
    });`;

    await assert.rejects(needsOf(project(program)), { message: /^(?=[^]*timeoutScale)(?=[^]*oidc\.issuer)/ });
  });

  it("is nothing if the program fails, whose output is shown without the stack's secrets", async () => {
    const failing = needsOf(project('throw new Error(`no login with ${config.require("token")}`);'), {
      "shop:token": { value: "the secret token", secret: true },
    });

    await assert.rejects(
      failing,
      ({ message }: Error) => message.includes("no login with") && !message.includes("the secret token"),
    );
  });
});
