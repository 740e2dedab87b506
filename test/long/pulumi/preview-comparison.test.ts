import assert from "node:assert/strict";
import { EngineProject, type EngineResult } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";

/** Its preview and its update can declare different things. */
const program = `import * as pulumi from "@pulumi/pulumi";
import { RawObject } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";
const { kubeconfig, previewed, made } = JSON.parse(process.env.TEST_INPUT);
const clusters = [new ExistingCluster("edge", { kubeconfig, profile: { kubernetes: "1.35" } })];
for (const [name, version] of Object.entries(pulumi.runtime.isDryRun() ? previewed : made)) {
  const settings = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data: { version } };
  new Workload(name, { clusters, app: (chart) => void new RawObject(chart, "settings", settings) });
}`;

// If the engine's events changed their format, the comparison would find nothing in any other test.
describeLong("The comparison of an update with its preview, with the real engine", () => {
  let cluster: ServedCluster;
  let project: EngineProject;

  before(async () => {
    cluster = await ServedCluster.start();
    project = await EngineProject.create({ program });
    await project.must("prod", ["stack", "init"]);
  });

  after(async () => {
    await cluster.stop();
    await project.remove();
  });

  function up(previewed: object, made: object): Promise<EngineResult> {
    const TEST_INPUT = JSON.stringify({ kubeconfig: cluster.kubeconfig, previewed, made });
    return project.must("prod", ["up", "--yes"], { env: { TEST_INPUT } });
  }

  it("accepts what was previewed, and returns the two outputs apart", async () => {
    const { preview, output } = await up({ shop: "1" }, { shop: "1" });

    assert.match(preview, /\d+ to create/);
    assert.match(output, /\d+ created/);
    assert.doesNotMatch(output, /to create/);
  });

  it("finds a change that the preview did not show", () =>
    assert.rejects(up({ shop: "1" }, { shop: "2" }), {
      message: /^update \S+::edge\/shop \(previewed: same\)$/m,
    }));

  it("finds a deletion that the preview did not show", () =>
    assert.rejects(up({ shop: "2" }, {}), { message: /^delete \S+::edge\/shop \(previewed: same\)$/m }));
});
