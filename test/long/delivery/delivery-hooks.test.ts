import assert from "node:assert/strict";
import { readHealth, remove } from "../../../delivery/index.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { DeliveredApp } from "../../support/delivery/delivered-app.ts";
import { deliveredApps } from "../../support/delivery/delivered-apps.ts";
import { hook, ofRelease } from "../../support/delivery/hooks.ts";
import { withControllers } from "../../support/kube/job-controller.ts";
import { describeLong } from "../../support/harness/long.ts";
import { annotated, configMap, deployment, job } from "../../support/delivery/objects.ts";

describeLong("Helm hooks on a real API server", () => {
  const { newApp } = deliveredApps();
  let app: DeliveredApp;

  beforeEach(async () => {
    app = await newApp();
  });

  /** Applies the objects, and returns the names of those that were written, in order. */
  async function release(objects: readonly KubeObject[]): Promise<readonly string[]> {
    const order: string[] = [];
    await withControllers(app, () =>
      app.apply(objects, {
        onEvent: (event) => {
          if (event.type === "hook" || (event.type === "object" && event.action !== "unchanged"))
            order.push(event.object.replace(/^.*\//u, ""));
        },
      }),
    );
    return order;
  }

  const chart = (version: string): readonly KubeObject[] => [
    configMap("settings", { version }),
    hook(job("announce"), "post-install, post-upgrade"),
    hook(job("migrate", `db:${version}`), "pre-install,pre-upgrade", { weight: "10" }),
    hook(job("seed"), "pre-install", { weight: "9" }),
    hook(job("backup"), "pre-upgrade", { weight: "-1" }),
    ...["test", "pre-delete", "post-rollback"].map((phase) => hook(job("never"), phase)),
  ];

  it("runs install hooks, then none, then upgrade hooks, each in their order", async () => {
    assert.deepEqual(await release(chart("1")), ["seed", "migrate", "settings", "announce"]);
    assert.deepEqual(await release(chart("1")), []);
    assert.deepEqual(await release(chart("2")), ["backup", "migrate", "settings", "announce"]);
    assert.equal(await app.find(job("never")), undefined);
  });

  it("skips the pre-upgrade Jobs in a rollback, but not in the next upgrade", async () => {
    for (const version of ["1", "2", "3"]) await release(chart(version));

    assert.deepEqual(await release(chart("1")), ["settings", "announce"]);
    assert.deepEqual(await release(chart("2")), ["backup", "migrate", "settings", "announce"]);
  });

  it("previews the hooks that would run, without running them", async () => {
    const previews = await app.preview(chart("1"));

    assert.deepEqual(
      previews.map((each) => each.hook),
      ["pre-install", "pre-install", undefined, "post-install"],
    );
    assert.equal(await app.find(job("seed")), undefined);
  });

  it("stops at a failing hook, even one that expires at once", async () => {
    await release(chart("1"));
    const failing = hook(job("check", "broken", { ttlSecondsAfterFinished: 0 }), "pre-upgrade");

    await assert.rejects(release([...chart("2"), failing]), {
      code: "KEELSON_HOOK_FAILED",
      message: /pre-upgrade hook Job .*\/check failed: BackoffLimitExceeded/u,
    });

    assert.deepEqual((await app.find(configMap("settings")))?.["data"], { version: "1" });
  });

  it("retries a failed installation as an installation", async () => {
    await assert.rejects(release([configMap("settings"), hook(job("seed", "broken"), "post-install")]));

    assert.deepEqual(await release([configMap("settings"), hook(job("seed"), "post-install")]), ["seed"]);
  });

  it("installs a release again of which only a kept object is left", async () => {
    const objects = [...chart("1"), annotated(configMap("kept"), { "helm.sh/resource-policy": "keep" })];
    await release(objects);
    await remove(app.cluster, { inventory: app.inventory });

    assert.deepEqual((await release(objects)).slice(0, 2), ["seed", "migrate"]);
  });

  it("does not repeat hooks that succeeded before the wait for readiness failed", async () => {
    const objects = [deployment(), hook(job("seed"), "post-install")];
    await assert.rejects(
      withControllers(app, () => app.apply(objects, { wait: true, timeoutSeconds: 2 })),
      /to become ready/u,
    );

    assert.deepEqual(await release(objects), []);
  });

  it("follows the delete policies, and stays healthy when hooks are gone", async () => {
    const objects = [
      configMap("settings"),
      hook(configMap("script"), "pre-install", { "delete-policy": "hook-succeeded" }),
      hook(configMap("stays"), "pre-install"),
      hook(job("brief", "db:1", { ttlSecondsAfterFinished: 0 }), "post-install"),
    ];

    await release(objects);

    assert.equal(await app.find(configMap("script")), undefined);
    assert.equal(await app.find(job("brief")), undefined);
    assert.equal((await readHealth(app.cluster, { inventory: app.inventory })).state, "healthy");
    assert.deepEqual(await release(objects), []);
    assert.ok(await app.find(configMap("stays")));
    await remove(app.cluster, { inventory: app.inventory });
    assert.equal(await app.find(configMap("stays")), undefined);
  });

  it("installs a second chart after the hooks of the first, and upgrades only the one that changes", async () => {
    const after = { "config.kubernetes.io/depends-on": `batch/namespaces/${app.namespace}/Job/a-post` };
    const first = ofRelease("a", configMap("a"), hook(job("a-post"), "post-install,post-upgrade"));
    const second = (version: string): readonly KubeObject[] =>
      ofRelease(
        "b",
        configMap("b", { version }),
        annotated(hook(job("b-pre"), "pre-install,pre-upgrade"), after),
      );

    assert.deepEqual(await release([...second("1"), ...first]), ["a", "a-post", "b-pre", "b"]);
    assert.deepEqual(await release([...second("2"), ...first]), ["b-pre", "b"]);
  });

  it("applies what a pre hook depends on before the hook", async () => {
    const after = { "config.kubernetes.io/depends-on": `/namespaces/${app.namespace}/ConfigMap/login` };
    const objects = [
      configMap("app"),
      configMap("login"),
      annotated(hook(job("seed"), "pre-install"), after),
    ];

    assert.deepEqual(await release(objects), ["login", "seed", "app"]);
  });

  it("does not replace an object of someone else with a hook", async () => {
    await app.create(configMap("theirs"));

    await assert.rejects(release([hook(configMap("theirs"), "pre-install")]), /not applied by this app/u);
  });
});
