import assert from "node:assert/strict";
import { EngineProject } from "../../support/engine/project.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ServedCluster } from "../../support/kube/served-cluster.ts";

/** With a FAULT, the Secret has moved from "shop" to the Workload RECEIVER. */
const program = `
import { setTimeout } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { ApiObject } from "cdk8s";
import { ExistingCluster, Workload } from "keelson/stacks";
const { CLUSTER, FAULT, RECEIVER = "worker" } = process.env;
const edge = new ExistingCluster("edge", { kubeconfig: CLUSTER, profile: { kubernetes: "1.35" } });
const secret = (chart) =>
  new ApiObject(chart, "auth", { apiVersion: "v1", kind: "Secret", metadata: { name: "auth", namespace: "shop" } });
const fail = () => new pulumi.Config().require("region");
const shop = new Workload("shop", { clusters: [edge], app: (chart) => FAULT || secret(chart) });
if (RECEIVER !== "worker") new Workload("worker", { clusters: [edge], app: () => {} });
if (FAULT?.includes("await")) await setTimeout(3000);
if (FAULT?.includes("top level")) fail();
const app = FAULT === "async app" ? () => setTimeout(3000).then(fail) : (chart) => {
  if (FAULT === "app") fail();
  if (FAULT) secret(chart);
};
new Workload(RECEIVER, { clusters: [edge], app, ...(FAULT === "arguments" && { region: 1 }) });
export const { addresses } = shop;`;

describeLong("An object that moves to another Workload, with the real Pulumi engine,", () => {
  let cluster: ServedCluster;
  let project: EngineProject;
  let uid: string | undefined;

  const up = (env = {}) =>
    project.run("prod", ["up", "--yes", skipPreview({ because: "the update must refuse by itself" })], {
      env,
    });
  const findUid = (): string | undefined =>
    cluster.objects.get("/api/v1/namespaces/shop/secrets/auth")?.metadata.uid;

  before(async () => {
    cluster = await ServedCluster.start();
    project = await EngineProject.create({ program, env: { CLUSTER: cluster.kubeconfig } });
    await project.must("prod", ["stack", "init"]);
    const { code, output } = await up();
    assert.equal(code, 0, output);
    uid = findUid() ?? assert.fail("the Secret is missing");
  });

  after(async () => {
    await project.remove();
    await cluster.stop();
  });

  const faults = {
    "the receiver's app function throws": { FAULT: "app" },
    "the app function of a new receiver throws": { FAULT: "app", RECEIVER: "queue" },
    "the receiver's async app function throws": { FAULT: "async app" },
    "the receiver has invalid arguments": { FAULT: "arguments" },
    "the program throws between the Workloads": { FAULT: "top level" },
    "the program throws after an await": { FAULT: "top level, after an await" },
  };
  for (const [when, env] of Object.entries(faults))
    it(`stays if ${when}`, async () => {
      const { code, output } = await up(env);

      assert.notEqual(code, 0, output);
      assert.match(output, /region/u);
      assert.equal(findUid(), uid);
    });

  it("stays if the receiver is declared after an await", async () => {
    const { code, output } = await up({ FAULT: "await" });

    assert.equal(code, 0, output);
    assert.equal(findUid(), uid);
  });
});
