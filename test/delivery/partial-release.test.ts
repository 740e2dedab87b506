import assert from "node:assert/strict";
import { formatPreviews } from "../../delivery/preview/format-previews.ts";
import { valueAt, withValue } from "../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { jobRevisionAnnotation } from "../../internal/names/platform-constants.ts";
import { AppCluster } from "../support/delivery/app-cluster.ts";
import { web } from "../support/delivery/app-objects.ts";
import { annotated, configMap, job } from "../support/delivery/objects.ts";

const partial = { isPartial: true, wait: true };
const withReplicas = (count?: number): KubeObject =>
  withValue(web("web:1"), "spec.replicas", count) as KubeObject;
const seed = (hash: string): KubeObject => annotated(job(`seed-${hash}`), { [jobRevisionAnnotation]: hash });
const autoscaler: KubeObject = {
  apiVersion: "autoscaling/v1",
  kind: "HorizontalPodAutoscaler",
  metadata: { name: "web", namespace: "shop" },
  spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" }, maxReplicas: 5 },
};

describe("A release that does not know the objects of the other apps", () => {
  let cluster: AppCluster;

  beforeEach(() => {
    cluster = new AppCluster();
  });

  it("replaces an autoscaler with the replicas that it declares", async () => {
    await cluster.apply([withReplicas(3), autoscaler]);

    await cluster.apply([withReplicas(1)], partial);

    assert.deepEqual(cluster.contents, ["Deployment/web"]);
    assert.equal(valueAt(cluster.live(web("web:1")), "spec.replicas"), 1);
  });

  it("keeps the autoscaler of a workload that declares no replicas", async () => {
    await cluster.apply([withReplicas(), autoscaler]);

    await cluster.apply([withReplicas()], { isPartial: true });

    assert.match(cluster.warnings, /stays until a run without --only/u);
    assert.ok(cluster.contents.includes("HorizontalPodAutoscaler/web"));
  });

  const between = { "another version": [seed("22222222")], "a release without it": [] };
  for (const [what, objects] of Object.entries(between))
    it(`runs a Job again that returns after ${what}`, async () => {
      await cluster.apply([configMap("notes"), seed("11111111")], partial);
      await cluster.apply([configMap("notes"), ...objects], partial);

      await cluster.apply([configMap("notes"), seed("11111111")], partial);

      assert.ok(cluster.log.includes("created Job/seed-11111111"), cluster.log.join());
      assert.deepEqual(cluster.contents, ["ConfigMap/notes", "Job/seed-11111111"]);
    });

  it("does not count as failed for what it has left", async () => {
    await cluster.apply([web("web:1"), configMap("extra")], partial);
    await cluster.apply([web("web:1")], partial);

    const preview = formatPreviews(await cluster.preview([web("web:1")]));

    assert.match(preview, /- ConfigMap shop\/extra/u);
    assert.doesNotMatch(preview, /failed release/u);
  });
});
