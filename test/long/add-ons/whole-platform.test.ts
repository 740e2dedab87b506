import assert from "node:assert/strict";
import { at, listAt } from "../../../constructs/values/manifest-fields.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { defaultKubernetes, resolveBundle } from "../../../internal/toolchain/index.ts";
import type { FileDigest } from "../../../internal/toolchain/verify.ts";
import { standardAlerts } from "../../../platform/monitoring/alerts.ts";
import { dashboard } from "../../../platform/monitoring/dashboard.ts";
import {
  itGainsRollout,
  itLosesRollout,
  itRollsOut,
  itRoutes,
} from "../../support/platform/gateway-contract.ts";
import { during, eventually, send } from "../../support/platform/gateway-requests.ts";
import { describeLong } from "../../support/harness/long.ts";
import { notes, PlatformLab, podinfo, query, shop } from "../../support/platform/platform-lab.ts";
import { importImages } from "../../support/clusters/on-machine.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { describeConfinement } from "../../support/workers/confinement.ts";
import { resolveSparkImages } from "../../tools/spark-images.ts";

describeLong("All platform add-ons, on one control plane host and one worker", () => {
  let spark: FileDigest;
  // Otherwise the builds would starve the running cluster.
  before(async function () {
    skipWithoutLocalMachines(this);
    this.timeout(3_600_000);
    await resolveBundle(defaultKubernetes, { extraImages: ["jaeger"] });
    spark = await resolveSparkImages();
  });
  const lab = new PlatformLab("test", { rollout: "none" });

  it("serves podinfo after one run", async () => {
    await lab.expectBody(shop, podinfo);
    console.log(`      ${(Date.now() - lab.began) / 1000} s from nothing`);
  });

  it("runs the controllers on the control plane", async () => {
    for (const addOn of ["certificates", "storage", "rollouts"]) {
      const pods = listAt(await lab.read(`/api/v1/namespaces/keelson-${addOn}/pods`), "items");
      const controllers = pods.filter((pod) => listAt(pod, "metadata", "ownerReferences").length > 0);
      assert.deepEqual(
        controllers.map((pod) => at(pod, "spec", "nodeName")),
        ["cp1"],
      );
    }
  });

  itRoutes(lab);

  it("scales under load", async () => {
    const web = "/apis/apps/v1/namespaces/shop/deployments/web";
    await during({ ...lab.ingress, url: shop }, () => lab.becomes(web, "readyReplicas", 3), 10);
  });

  it("rate-limits clients, and opens the circuit breaker for a failing app", async () => {
    const eager = await Promise.all(Array.from({ length: 20 }, () => lab.get("http://limited.example.com/")));
    assert.deepEqual(new Set(eager.map(({ status }) => status)), new Set([200, 429]));
    assert.equal((await lab.get("http://fused.example.com/")).status, 200);
    await during({ ...lab.ingress, url: "http://fused.example.com/status/500" }, () =>
      lab.expectBody("http://fused.example.com/", /Service Unavailable/),
    );
  });

  it("collects pod logs", async () => {
    await lab.expectBody(
      `http://logs.example.com/select/logsql/query?query=kubernetes.pod_namespace:shop`,
      /Starting podinfo/,
    );
  });

  itGainsRollout(lab);
  itRollsOut(lab, "traefik");

  it("has metrics of apps, for every panel and for every alert, and sends alerts", async () => {
    const panels = dashboard.rows.flatMap((row) => row.panels.map(({ expr }) => expr[0]));
    const watched = Object.values(standardAlerts).flatMap(
      ({ when }) => when.match(/[a-z]+(_[a-z]+)+(\{.*?\})?/g) ?? [],
    );
    for (const text of ['http_requests_total{app="web"}', ...panels, ...watched]) {
      await lab
        .expectBody(query(text), /"result":\[\{/)
        .catch((cause: unknown) => assert.fail(`${text}: ${String(cause)}`));
    }
    await lab.expectBody(query("up == 0"), /"result":\[\]/);
    await lab.expectBody("http://metrics.example.com/vmui/custom-dashboards", /Fullest disk/);
    await lab.expectBody(`${notes}entries`, /Alerts arrive/);
  });

  it("takes at most 1.2 GiB", async () => {
    await eventually(async () => {
      assert.equal(Object.keys(await lab.memory()).length, 8);
    });
    const parts = await lab.memory();
    const all = Object.values(parts).reduce((sum, each) => sum + each);
    console.log(`      ${all} MiB: ${JSON.stringify(parts)}`);
    assert.ok(all <= 1.2 * 1024);
  });

  itLosesRollout(lab);

  it("keeps its address and its volumes' data while the worker is powered off", async () => {
    const { text } = await send({ ...lab.ingress, url: `${shop}store`, body: "before the dark" });
    const { hash } = JSON.parse(text) as { readonly hash: string };

    await localMachines().powerOff(lab.machine("w1"));
    await lab.expectBody(shop, podinfo);
    await localMachines().start(lab.machine("w1"));

    await lab.expectBody(`${shop}store/${hash}`, /before the dark/, 300);
  });

  describe("with traces and Spark too", () => {
    before(async () => {
      await importImages(lab.machine("cp1"), spark);
      // An earlier test has removed two add-ons.
      await lab.up({ platform: { traces: true, spark: true, rollouts: true, metrics: true } });
    });

    describeConfinement(lab, ["kubelet", "kube-system/canal", "keelson-gateway/traefik"]);
  });
});
