import assert from "node:assert/strict";
import { readHealth } from "../../../delivery/index.ts";
import { integer, valueAt } from "../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { dependsOnAnnotation } from "../../../internal/kube/model/order.ts";
import { jobRevisionAnnotation } from "../../../internal/names/platform-constants.ts";
import type { DeliveredApp } from "../../support/delivery/delivered-app.ts";
import { deliveredApps } from "../../support/delivery/delivered-apps.ts";
import { annotated, configMap, deployment, job, scaler } from "../../support/delivery/objects.ts";
import { describeLong } from "../../support/harness/long.ts";
import { withControllers } from "../../support/kube/job-controller.ts";

describeLong("Jobs and immutable fields of a set, on a real API server", () => {
  const { newApp } = deliveredApps();
  let app: DeliveredApp;

  beforeEach(async () => {
    app = await newApp();
  });

  const after = (task: KubeObject, version: string): KubeObject =>
    annotated(configMap("settings", { version }), {
      [dependsOnAnnotation]: `batch/namespaces/${app.namespace}/Job/${task.metadata.name}`,
    });
  const release = (...objects: readonly KubeObject[]) => withControllers(app, () => app.apply(objects));
  const uidOf = async (object: KubeObject) => (await app.find(object))?.metadata.uid;
  const health = async () => (await readHealth(app.cluster, { inventory: app.inventory })).state;
  const revised = (revision: string, image: string, name = "migrate") =>
    annotated(job(name, image), { [jobRevisionAnnotation]: revision });

  it("keeps dependents waiting for a Job that has only started, and leaves it running", async () => {
    const task = job("migrate");
    await app.apply([task]);
    await app.report(task, { startTime: new Date().toISOString(), active: 1 });
    const running = await uidOf(task);

    await assert.rejects(app.apply([task, after(task, "1")], { timeoutSeconds: 1 }), {
      code: "KEELSON_TIMEOUT",
    });

    assert.deepEqual([await uidOf(task), await uidOf(configMap("settings"))], [running, undefined]);
  });

  it("reruns a failed Job, even one that would expire at once, and says so in the preview", async () => {
    const task = job("migrate", "broken", { ttlSecondsAfterFinished: 0 });
    await assert.rejects(release(task, after(task, "1")), /has failed: BackoffLimitExceeded/u);
    const failed = await uidOf(task);

    const previews = await app.preview([task]);
    await assert.rejects(release(task, after(task, "1")), { code: "KEELSON_RELEASE_FAILED" });

    assert.deepEqual(
      previews.map(({ runsAgain }) => runsAgain),
      [true],
    );
    assert.ok(failed !== undefined && failed !== (await uidOf(task)));
    assert.equal(await uidOf(configMap("settings")), undefined);
  });

  it("remembers a Job that has expired, and runs it again only if it changes", async () => {
    const task = job("migrate", "db:1", { ttlSecondsAfterFinished: 0 });
    await release(task, after(task, "1"));
    assert.deepEqual([await uidOf(task), await health()], [undefined, "healthy"]);

    await app.apply([task, after(task, "2")], { drift: "halt", wait: true });
    assert.deepEqual([await uidOf(task), await health()], [undefined, "healthy"]);

    await app.apply([job("migrate", "db:2", { ttlSecondsAfterFinished: 0 })]);
    assert.notEqual(await uidOf(task), undefined);
  });

  it("replaces a Job whose pod template has changed, but not for a new label", async () => {
    await release(job("migrate"));
    const first = await uidOf(job("migrate"));

    await release(annotated(job("migrate"), { team: "shop" }));
    assert.equal(await uidOf(job("migrate")), first);

    await release(job("migrate", "db:2"));
    assert.notEqual(await uidOf(job("migrate")), first);
  });

  it("keeps a Job of the same revision, whatever its pod template", async () => {
    await release(revised("a", "db:1"));
    const first = await uidOf(job("migrate"));

    await release(revised("a", "db:2"));

    assert.deepEqual([await uidOf(job("migrate")), await health()], [first, "healthy"]);
  });

  it("does not repeat the last migration when a failed release is reverted", async () => {
    await release(revised("a", "db:1"), after(job("migrate"), "1"));
    await assert.rejects(release(revised("b", "broken"), after(job("migrate"), "2")));

    await app.apply([revised("a", "db:1"), after(job("migrate"), "1")]);

    assert.deepEqual([await uidOf(job("migrate")), await health()], [undefined, "healthy"]);
  });

  it("deletes an earlier version that has not started before it starts the next", async () => {
    const [old, next] = [revised("a", "db:1", "migrate-0000000a"), revised("b", "db:2", "migrate-0000000b")];
    await app.apply([old]);

    await assert.rejects(app.apply([next, after(next, "1")], { timeoutSeconds: 1 }), {
      code: "KEELSON_TIMEOUT",
    });

    assert.equal(await uidOf(old), undefined);
    assert.notEqual(await uidOf(next), undefined);
  });

  it("keeps the replicas when an autoscaler takes over, and sets them when it is removed", async () => {
    await app.apply([deployment("web", { spec: { replicas: 10 } })]);

    await app.apply([deployment("web", { spec: { replicas: undefined } }), scaler("web")]);
    assert.equal(integer(await app.spec(deployment("web")), "replicas"), 10);

    await app.scale("web", 7);
    await app.apply([deployment("web", { spec: { replicas: 3 } })]);
    assert.equal(integer(await app.spec(deployment("web")), "replicas"), 3);
  });

  it("keeps the replicas that a release stops declaring, until someone else scales them", async () => {
    const undeclared = [deployment("web", { spec: { replicas: undefined } })];
    await app.apply([deployment("web", { spec: { replicas: 12 } })]);

    await app.apply(undeclared);
    await app.apply(undeclared);
    assert.equal(integer(await app.spec(deployment("web")), "replicas"), 12);

    await app.scale("web", 7);
    await app.apply(undeclared);
    assert.equal(integer(await app.spec(deployment("web")), "replicas"), 7);
  });

  it("starts a Deployment without replicas when it gets an autoscaler, which would leave it alone", async () => {
    await app.apply([deployment("web", { spec: { replicas: 0 } })]);

    await app.apply([deployment("web", { spec: { replicas: undefined } }), scaler("web")]);

    assert.notEqual(integer(await app.spec(deployment("web")), "replicas"), 0);
  });

  it("does not take the TTL that a failed run has withheld for drift", async () => {
    const task = job("migrate", "db:1", { ttlSecondsAfterFinished: 60 });
    await assert.rejects(app.apply([task], { wait: true, timeoutSeconds: 1 }), { code: "KEELSON_TIMEOUT" });

    await withControllers(app, () => app.apply([task], { wait: true, drift: "halt" }));

    assert.equal(integer(await app.spec(task), "ttlSecondsAfterFinished"), 60);
  });

  it("overwrites a change by kubectl in the next release if drift is corrected", async () => {
    await app.apply([configMap("settings", { version: "1" })]);
    await app.patchAs("kubectl-set", configMap("settings"), { data: { version: "hotfix" } });
    const next = [configMap("settings", { version: "2" })];

    await assert.rejects(app.apply(next), { code: "KEELSON_FIELD_CONFLICT" });
    await app.apply(next, { drift: "correct" });

    assert.equal(valueAt(await app.find(configMap("settings")), "data.version"), "2");
  });

  it("refuses a new selector before it changes anything, and names the steps", async () => {
    await app.apply([deployment("web")]);
    const labels = { app: "shop" };
    const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "web:1" }] } };
    const next = [
      configMap("settings"),
      deployment("web", { spec: { selector: { matchLabels: labels }, template } }),
    ];

    for (const run of [() => app.preview(next), () => app.apply(next)])
      await assert.rejects(run(), /does not allow a change of spec.selector.*another name/su);

    assert.equal(await uidOf(configMap("settings")), undefined);
  });
});
