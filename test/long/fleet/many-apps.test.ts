import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { text } from "../../../internal/kube/model/fields.ts";
import { ServedFleet } from "../../support/fleet/served-fleet.ts";
import { describeLong } from "../../support/harness/long.ts";

/** The components "dns" and "bucket" stand for other resources. Each run of the program writes a line with the apps that it renders. */
const program = `
import { appendFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { ApiObject } from "cdk8s";
import { canaryWave, rest, waves } from "keelson/clusters";
import { WebService } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";

const { kubeconfigs, tag, shared, cartTag = tag } = JSON.parse(process.env.TEST_INPUT);
const clusters = ["c0", "c1"].map(
  (name) => new ExistingCluster(name, { kubeconfig: kubeconfigs[name], profile: { kubernetes: "1.35" } }),
);
const rendered = new Set();
const workload = (name) => new Workload(name, {
  clusters,
  set: { holdReleases: true, waves: waves([canaryWave(1), rest()]) },
  app: (chart) => {
    rendered.add(name);
    new WebService(chart, "web", { image: "registry.example/web:" + (name === "cart" ? cartTag : tag), port: 8080 });
    if (shared === name)
      new ApiObject(chart, "shared", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "shared", namespace: "shop" } });
  },
});
const [, cart] = ["shop", "cart", "blog"].map(workload);
new pulumi.ComponentResource("test:index:Bucket", "bucket-" + tag);
cart.addresses.apply(({ c0 }) => c0?.web?.clusterIp && new pulumi.ComponentResource("test:index:Record", "dns-" + c0.web.clusterIp, {}, { dependsOn: cart }));
if (!pulumi.runtime.isDryRun()) appendFileSync("rendered", [...rendered].join("+") + " ");`;

const all = "shop+cart+blog";
const shared = "/api/v1/namespaces/shop/configmaps/shared";
const service = "/api/v1/namespaces/cart/services/web";

describeLong("keelson fleet up with several apps", function () {
  this.timeout(1_800_000);
  let fleet: ServedFleet;
  let address = "10.0.0.1";

  /** Returns the apps that each update has rendered. */
  async function release(
    declared: { tag: string; shared?: string; cartTag?: string },
    { exitCode = 0, bulk = "never" } = {},
  ): Promise<readonly string[]> {
    const file = join(fleet.project.folder, "rendered");
    writeFileSync(file, "");
    const result = await fleet.run(["up", "--bulk-threshold", bulk], declared);
    assert.equal(result.exitCode, exitCode, result.output);
    return readFileSync(file, "utf8").trim().split(" ");
  }

  const tags = (): string => ["shop", "cart", "blog"].map((app) => fleet.tags(app).slice(0, -2)).join(", ");
  const others = async (): Promise<readonly string[]> =>
    (await fleet.project.resources("prod"))
      .filter(({ type }) => type.startsWith("test:"))
      .map(({ urn }) => urn.slice(urn.lastIndexOf(":") + 1))
      .sort();

  before(async () => {
    fleet = await ServedFleet.start(program);
    fleet.breakImages();
    // The in-memory clusters assign no addresses.
    for (const cluster of fleet.clusters)
      cluster.onChange = () => {
        const spec = cluster.objects.get(service)?.["spec"] as { clusterIP?: string } | undefined;
        if (spec !== undefined) spec.clusterIP = address;
      };
    await release({ tag: "1", shared: "cart" });
  });

  after(() => fleet.stop());

  for (const [mode, tag, bulk] of [
    ["with checkpoints", "2", "never"],
    ["in bulk", "3", "1"],
  ] as const)
    it(`renders all apps in one update, which updates the other resources, ${mode}`, async () => {
      assert.deepEqual(await release({ tag, shared: "cart" }, { bulk }), [all, "cart", "blog"]);

      assert.equal(tags(), `${tag} ${tag}, ${tag} ${tag}, ${tag} ${tag}`);
      assert.deepEqual(await others(), [`bucket-${tag}`, "dns-10.0.0.1"]);
    });

  it("rolls a later app back without the others", async () => {
    const rendered = await release({ tag: "3", shared: "cart", cartTag: "broken" }, { exitCode: 3 });

    assert.deepEqual(rendered, [all, "cart", "cart", "blog"]);
    assert.equal(tags(), "3 3, 3 3, 3 3");
  });

  it("renders all apps for an object that moves, and for one that is deleted", async () => {
    const uid = (): string => text(fleet.clusters[0]?.objects.get(shared), "metadata.uid");
    const before = uid();

    assert.deepEqual(await release({ tag: "4", shared: "blog" }), [all, all, all]);
    assert.deepEqual([before === "", uid()], [false, before]);

    assert.deepEqual(await release({ tag: "4" }), [all, "cart", all]);
    assert.equal(uid(), "");
  });

  it("updates what depends on a later app whose address has changed", async () => {
    address = "10.0.0.2";
    await fleet.clusters[0]?.client.request({ method: "DELETE", path: service });

    const rendered = await release({ tag: "5" });

    assert.deepEqual(await others(), ["bucket-5", "dns-10.0.0.2"]);
    assert.deepEqual(rendered, [all, "cart", all, "blog"]);
  });
});
