import assert from "node:assert/strict";
import { EngineProject, type EngineResult } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { brokenImage, ServedCluster } from "../../support/kube/served-cluster.ts";

const [first, second] = ["registry.example/web:1", "registry.example/web:2"];

const program = `
import { WebService } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";
const { kubeconfig, images } = JSON.parse(process.env.TEST_INPUT);
const edge = new ExistingCluster("edge", { kubeconfig, profile: { kubernetes: "1.35" } });
const apps = {};
for (const [name, image] of Object.entries(images)) {
  const app = (chart) => new WebService(chart, "web", { image, port: 8080 });
  apps[name] = new Workload(name, { clusters: [edge], app }, { dependsOn: name === "front" ? [apps.api] : [] });
}`;

describeLong("A release that has failed, with the real engine", function () {
  this.timeout(900_000);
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

  async function up(images: object, succeeds: boolean, ...flags: string[]): Promise<EngineResult> {
    const env = { TEST_INPUT: JSON.stringify({ kubeconfig: cluster.kubeconfig, images }) };
    const result = await project.run("prod", ["up", "--yes", ...flags], { env });
    assert.equal(result.code === 0, succeeds, result.output);
    return result;
  }

  function imageOf(app: string): string | undefined {
    const live = cluster.objects.get(`/apis/apps/v1/namespaces/${app}/deployments/web`);
    return /"image":"(.*?)"/u.exec(JSON.stringify(live ?? {}))?.[1];
  }

  it("fails each run after the other changes, holds back only its dependents, and lets deletions through", async () => {
    await up({ api: first, front: first, shop: first, old: first }, true);
    const failed = await up({ api: brokenImage, front: second, shop: first }, false);
    assert.match(failed.output, /run `pulumi up` again/u);
    assert.equal(imageOf("old"), first);
    const hotfix = { api: brokenImage, front: second, shop: second };

    const { output } = await up(hotfix, false, "--parallel", "1");

    assert.deepEqual(["shop", "front"].map(imageOf), [second, first]);
    assert.match(output, /Deployment api\/web is still not ready/u);
    await up(hotfix, false);
    // Only the language host that is built from source needs this command.
    const advice = [...output.matchAll(/--exclude '(.*?)'/gu)].flatMap(([, urn = ""]) => ["--exclude", urn]);
    await up(hotfix, true, ...advice);
    assert.deepEqual(["old", "front"].map(imageOf), [undefined, first]);
    await up({ ...hotfix, api: first }, true);
    assert.deepEqual(["api", "front"].map(imageOf), [first, second]);
  });
});
