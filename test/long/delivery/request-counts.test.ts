import assert from "node:assert/strict";
import { EngineProject } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const program = `
import { WebService } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";
const { kubeconfig, image } = JSON.parse(process.env.TEST_INPUT);
const edge = new ExistingCluster("edge", { kubeconfig, profile: { kubernetes: "1.35" } });
new Workload("shop", { clusters: [edge], app: (chart) => new WebService(chart, "web", { image, port: 8080 }) });`;

/** The app is ready at once, so the wait reads its inventory and lists its six kinds only once. */
const poll = 7;

describeLong("The requests of `pulumi up` to one cluster", function () {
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

  const runs = [
    { name: "a first release", image: "registry.example/web:1", requests: 18 + poll, connections: 6 },
    { name: "a new image", image: "registry.example/web:2", requests: 22 + poll, connections: 8 },
    { name: "no change", image: "registry.example/web:2", requests: 9, connections: 4 },
  ];
  for (const { name, image, requests, connections } of runs) {
    it(`are at most ${requests} over ${connections} connections for ${name}`, async () => {
      const seen: string[] = [];
      cluster.onRequest = ({ method, path }) => void seen.push(`${method} ${path}`);
      const before = cluster.connections;
      const env = { TEST_INPUT: JSON.stringify({ kubeconfig: cluster.kubeconfig, image }) };

      await project.must(
        "prod",
        ["up", "--yes", skipPreview({ because: "the test counts the requests of the update alone" })],
        { env },
      );

      const live = cluster.objects.get("/apis/apps/v1/namespaces/shop/deployments/web");
      assert.ok(JSON.stringify(live).includes(image));
      const opened = cluster.connections - before;
      const counts = `${seen.length} requests over ${opened} connections:\n${seen.join("\n")}`;
      assert.ok(seen.length <= requests && opened <= connections, counts);
    });
  }
});
