import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { findSnippets } from "../../../scripts/gates/snippets.ts";
import { EngineProject } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";
import { isShownIn } from "../../support/package/shown-output.ts";
import { SimulatedNode } from "../../support/simulated-hosts/host.ts";
import { simulatedProvider } from "../../support/simulated-hosts/provider.ts";

const up = ["up", "--yes"];
const imports = `
import * as pulumi from "@pulumi/pulumi";
import { RawObject, WebService } from "keelson/constructs";
import { BareMetalCluster, ExistingCluster, Provider, Workload } from "keelson/stacks";
const existing = (kubeconfig = process.env.TEST_KUBECONFIG) => new ExistingCluster("kind", { kubeconfig, profile: { kubernetes: "1.35" } });
const maps = (...names) => (chart) => {
  for (const name of names) new RawObject(chart, name, { apiVersion: "v1", kind: "ConfigMap", metadata: { name } });
};
`;

describeLong("A Pulumi program", function () {
  this.timeout(900_000);
  let cluster: ServedCluster;
  let host: SimulatedNode;
  let project: EngineProject;

  beforeEach(async () => {
    cluster = await ServedCluster.start();
    host = await SimulatedNode.start("cp1", { startApi: () => Promise.resolve(cluster) });
    project = await EngineProject.create({
      program: "",
      provider: await simulatedProvider(),
      env: { TEST_KUBECONFIG: cluster.kubeconfig, TEST_HOST: JSON.stringify(host.args) },
    });
    await project.must("prod", ["stack", "init"]);
  });

  afterEach(async () => {
    await host.stop();
    await cluster.stop();
    await project.remove();
  });

  const write = (program: string): Promise<void> => writeFile(join(project.folder, "index.ts"), program);
  const uidOf = (namespace: string, name: string): string | undefined =>
    cluster.objects.get(`/api/v1/namespaces/${namespace}/configmaps/${name}`)?.metadata.uid;

  const mistakes = {
    "a constructor": 'new Workload("Not A Name", { clusters: [existing()], app: maps("a") });',
    "a construct":
      'new Workload("shop", { clusters: [existing()], app: (chart) => { new WebService(chart, "web", { image: "web:1", port: 99999 }); } });',
    "an Output": `const clusters = [existing("./missing.yaml")];
      for (const engine of ["set", "objects"]) new Workload(engine, { clusters, engine, app: maps("a", "b") });`,
    "a callback after the main module":
      'existing().urn.apply(() => setTimeout(() => new ExistingCluster("late", { kubeConfig: "" })));',
  };
  for (const [place, program] of Object.entries(mistakes)) {
    it(`prints a mistake in ${place} once, with its code and no stack trace`, async () => {
      await write(imports + program);

      const { code, output } = await project.run("prod", ["preview"]);

      assert.notEqual(code, 0);
      const diagnostics = output.slice(output.indexOf("Diagnostics:"));
      assert.equal(diagnostics.match(/error: Cannot /g)?.length, 1, output);
      assert.match(diagnostics, /\[KEELSON_\w+\]/);
      assert.doesNotMatch(output, /^\s+at |unhandled|promise|serializing/im);
    });
  }

  it("keeps the stack trace of an error that is not keelson's", async () => {
    await write(`${imports} existing().nothing();`);

    assert.match((await project.run("prod", ["preview"])).output, /TypeError.*\n.* at .*index\.ts/);
  });

  it("moves to an explicit Provider without replacing anything, and then needs no default providers", async () => {
    const program = (providers: string): string => `${imports}
      const options = { providers: ${providers} };
      const hosts = { cp1: JSON.parse(process.env.TEST_HOST) };
      const edge = new BareMetalCluster("edge", { controlPlane: { hosts }, apiAccess: "ssh" }, options);
      for (const engine of ["set", "objects"]) new Workload(engine, { clusters: [edge], engine, app: maps("a") }, options);`;
    const observe = (): unknown[] => [
      host.changes.length,
      host.state.etcd,
      uidOf("set", "a"),
      uidOf("objects", "a"),
    ];
    await write(program("[]"));
    await project.must("prod", up);
    const before = observe();
    assert.ok(before.every(Boolean));
    await project.must("prod", ["config", "set", "--path", "pulumi:disable-default-providers[0]", "*"]);
    assert.match((await project.run("prod", ["preview"])).output, /Default provider for 'keelson' disabled/);

    await write(program('[new Provider("keelson")]'));
    const { output } = await project.must("prod", up);

    assert.doesNotMatch(output, /replace/);
    assert.deepEqual(observe(), before);
    await project.must("prod", ["preview", "--expect-no-changes"]);
    await project.must("prod", ["destroy", "--yes"]);
    assert.equal(host.state.etcd, undefined);
  });

  it("deploys an app from a stack of its own, as the guide shows", async () => {
    const guide = await readFile(new URL("../../../docs/guides/pulumi.md", import.meta.url), "utf8");
    const [infra, app] = findSnippets("", guide);
    const deployment = "/apis/apps/v1/namespaces/shop/deployments/web";
    assert.ok(infra!.text.includes('{ address: "10.0.0.11" }'), "the test must replace the guide's host");
    await write(infra!.text.replace('{ address: "10.0.0.11" }', "JSON.parse(process.env.TEST_HOST)"));
    await project.must("prod", up);
    await write(app!.text);
    await project.must("shop", ["stack", "init"]);
    await project.must("shop", ["config", "set", "infra", "organization/platform/prod"]);

    const { output } = await project.must("shop", ["preview"]);
    await project.must("shop", up);

    assert.ok(isShownIn(/^\$ pulumi preview\n([^`]*)/m.exec(guide)![1]!, output), output);
    assert.ok(cluster.objects.has(deployment));
    await project.must("shop", ["destroy", "--yes"]);
    assert.ok(!cluster.objects.has(deployment) && host.isHealthy);
  });

  for (const engine of ["set", "objects"]) {
    it(`applies protect and retainOnDelete with the "${engine}" engine as the guide says`, async () => {
      const declare = (names: string, options: string): Promise<void> =>
        write(
          `${imports} new Workload("shop", { clusters: [existing()], engine: "${engine}", app: maps(${names}) }, ${options});`,
        );
      await declare('"a", "b"', "{ protect: true }");
      await project.must("prod", up);

      await declare('"a"', "{ protect: true }");
      await project.run("prod", up);
      assert.equal(uidOf("shop", "b") === undefined, engine === "set");

      await declare('"a", "b"', "{ retainOnDelete: true }");
      await project.must("prod", up);
      await write(imports);
      await project.must("prod", up);
      assert.ok(uidOf("shop", "a"));
    });
  }
});
