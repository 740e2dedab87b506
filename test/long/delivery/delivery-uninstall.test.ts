import assert from "node:assert/strict";
import {
  type ApplyOptions,
  type DeliveryEvent,
  remove,
  type RemoveOptions,
} from "../../../delivery/index.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { DeliveredApp } from "../../support/delivery/delivered-app.ts";
import { deliveredApps } from "../../support/delivery/delivered-apps.ts";
import { hook, ofRelease } from "../../support/delivery/hooks.ts";
import { withControllers } from "../../support/kube/job-controller.ts";
import { describeLong } from "../../support/harness/long.ts";
import {
  annotated,
  configMap,
  deployment,
  job,
  widget,
  widgetDefinition,
} from "../../support/delivery/objects.ts";

const keep = { "helm.sh/resource-policy": "keep" };
const claim: KubeObject = {
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name: "data", namespace: "shop" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
};
const rest = configMap("rest");

function chart({ name = "db", objects = [configMap("settings")], pre = "db:1", post = "db:1" } = {}) {
  const hooks = [
    hook(job("wipe", pre), "pre-delete", { weight: "1" }),
    hook(configMap("script"), "pre-delete,post-delete"),
    hook(job("sweep", post), "post-delete", { "delete-policy": "hook-succeeded" }),
  ];
  return ofRelease(name, ...objects, ...hooks.map((each) => annotated(each, { "keelson.dev/chart": "db" })));
}

describeLong("Helm delete hooks on a real API server", () => {
  const { newApp } = deliveredApps();
  let app: DeliveredApp;
  /** The Jobs that started and the objects that were pruned, in order. */
  let log: string[];
  let warnings: string;

  beforeEach(async () => {
    app = await newApp();
    [log, warnings] = [[], ""];
  });

  function onEvent(event: DeliveryEvent): void {
    if (event.type === "warning") warnings += event.message;
    if (event.type !== "hook" && event.type !== "object") return;
    const name = event.object.replace(/^.*\//u, "");
    if (event.type === "hook" && event.object.includes("Job")) log.push(`${event.phase} ${name}`);
    if (event.type === "object" && event.action === "pruned" && !/script|wipe|sweep|hooks/u.test(name))
      log.push(name);
  }

  const apply = (objects: readonly KubeObject[], options: Partial<ApplyOptions> = {}) =>
    withControllers(app, () => app.apply(objects, { onEvent, ...options }));
  const removeApp = (options: Partial<RemoveOptions> = {}) => {
    const { cluster, inventory } = app;
    return withControllers(app, () => remove(cluster, { inventory, onEvent, patienceMs: 1000, ...options }));
  };

  async function leftBehind(): Promise<readonly string[]> {
    const { cluster, namespace } = app;
    const paths = ["/api/v1/*/configmaps", "/api/v1/*/secrets", "/apis/batch/v1/*/jobs"];
    const lists = paths.map((path) =>
      cluster.client.request<{ items: KubeObject[] }>({ path: path.replace("*", `namespaces/${namespace}`) }),
    );
    return (await Promise.all(lists)).flatMap(({ items }) => items.map(({ metadata }) => metadata.name));
  }

  it("runs them around the chart's objects when the app is removed, and leaves nothing", async () => {
    await apply([...chart(), rest]);
    await apply([...chart({ objects: [configMap("settings", { version: "2" })] }), rest]);

    await removeApp();

    assert.deepEqual(log, ["pre-delete wipe", "settings", "post-delete sweep", "rest"]);
    assert.deepEqual(await leftBehind(), []);
  });

  it("previews and runs them when the chart leaves an app that stays", async () => {
    await apply([...chart(), rest]);

    const previews = await app.preview([rest]);
    await apply([rest]);

    assert.deepEqual(
      previews.flatMap((each) => each.hook ?? []),
      ["pre-delete", "pre-delete", "post-delete", "post-delete"],
    );
    assert.deepEqual(log, ["pre-delete wipe", "settings", "post-delete sweep"]);
    assert.deepEqual(await leftBehind(), ["rest", "inventory"]);
  });

  it("does not run upgrade hooks if only a delete hook changes", async () => {
    const objects = [configMap("settings"), hook(job("migrate"), "pre-upgrade")];
    await apply(chart({ objects }));

    await apply(chart({ objects, pre: "db:2" }));

    assert.deepEqual(log, []);
  });

  it("first deletes what depends on the chart", async () => {
    const after = { "config.kubernetes.io/depends-on": `/namespaces/${app.namespace}/ConfigMap/settings` };
    await apply([...chart(), annotated(configMap("user"), after)]);

    await removeApp();

    assert.deepEqual(log, ["user", "pre-delete wipe", "settings", "post-delete sweep"]);
  });

  it("runs them although the chart itself keeps an object", async () => {
    await apply(chart({ objects: [configMap("settings"), annotated(configMap("kept"), keep)] }));

    await removeApp();

    assert.deepEqual(log, ["pre-delete wipe", "settings", "post-delete sweep"]);
    assert.deepEqual(await leftBehind(), ["kept"]);
  });

  it("stops at a failing pre-delete hook, and goes on without the hooks on request", async () => {
    await apply(chart({ pre: "broken" }));

    await assert.rejects(removeApp(), { code: "KEELSON_HOOK_FAILED", fix: /KEELSON_SKIP_DELETE_HOOKS=db/u });
    assert.deepEqual(log.splice(0), ["pre-delete wipe"]);
    await removeApp({ skipDeleteHooks: ["db"] });

    assert.deepEqual(log, ["settings"]);
    assert.deepEqual(await leftBehind(), []);
  });

  it("resumes at a failed post-delete hook, and starts over once the chart was applied again", async () => {
    await apply(chart({ post: "broken" }));
    await assert.rejects(removeApp(), { code: "KEELSON_HOOK_FAILED" });
    log = [];

    await assert.rejects(removeApp(), { code: "KEELSON_HOOK_FAILED" });
    assert.deepEqual(log.splice(0), ["post-delete sweep"]);
    await apply(chart({ post: "broken" }));
    await assert.rejects(removeApp(), { code: "KEELSON_HOOK_FAILED" });

    assert.deepEqual(log, ["pre-delete wipe", "settings", "post-delete sweep"]);
  });

  const statefulSet = {
    ...deployment("db", {
      spec: { volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim["spec"] }] },
    }),
    kind: "StatefulSet",
  };
  for (const [title, object] of [
    ["a claim", claim],
    ["the claims of a StatefulSet", statefulSet],
  ] as const) {
    it(`needs consent if the chart has ${title}`, async () => {
      await apply([...chart({ objects: [object] }), rest]);

      await assert.rejects(apply([rest]), /allowRemoval|its data/u);
      await assert.rejects(removeApp({ keepData: true }), /its delete hooks could destroy/u);
      assert.equal(log.length, 0);
      await apply([rest], { allowRemoval: true, patienceMs: 100 });

      assert.deepEqual([log[0], log.at(-1)], ["pre-delete wipe", "post-delete sweep"]);
    });
  }

  it("needs consent if others have custom resources of a CRD that the chart keeps", async () => {
    await apply(chart({ objects: [configMap("settings"), annotated(widgetDefinition(), keep)] }));
    await app.create(widget("theirs"));

    await assert.rejects(removeApp({ keepData: true }), /could destroy example.org\/Widget .*theirs/u);

    assert.deepEqual(log, []);
  });

  it("lets the app that has adopted the chart from another one change it", async () => {
    const inventory = { ...app.inventory, name: "next" };
    await apply(chart());
    await apply(chart(), { inventory, adopt: "always" });
    await removeApp();

    await apply(chart({ objects: [configMap("settings", { mode: "lax" })] }), { inventory });

    assert.deepEqual((await app.find(configMap("settings")))?.["data"], { mode: "lax" });
  });

  const cases: Readonly<Record<string, readonly [() => Promise<unknown>, RegExp]>> = {
    "the chart only drops its hooks": [() => apply(ofRelease("db", configMap("other"))), /^$/u],
    "the release is renamed": [
      () => apply(chart({ name: "new", objects: [configMap("other")] })),
      /renamed/u,
    ],
    "the app keeps an object without the chart": [() => apply([configMap("settings")]), /new owner/u],
    "another app has adopted the objects": [
      async () => {
        await apply(chart(), { inventory: { ...app.inventory, name: "next" }, adopt: "always" });
        await removeApp();
      },
      /new owner/u,
    ],
    "the user retains an object": [
      async () => {
        await app.patchAs("kubectl", configMap("settings"), { metadata: { annotations: keep } });
        await removeApp({ allowRemoval: true });
      },
      /retains ConfigMap/u,
    ],
    "the chart retains a claim": [
      async () => {
        await apply(chart({ objects: [configMap("settings"), annotated(claim, keep)] }));
        await removeApp({ allowRemoval: true });
      },
      /retains PersistentVolumeClaim/u,
    ],
    "a rename is resumed after a failure": [
      async () => {
        const renamed = chart({ name: "new", objects: [configMap("other")] });
        await assert.rejects(apply([...renamed, hook(job("seed", "broken"), "post-install,post-upgrade")]));
        log = [];
        await apply(renamed);
      },
      /renamed/u,
    ],
  };
  for (const [title, [change, warning]] of Object.entries(cases)) {
    it(`does not run them if ${title}`, async () => {
      await apply(chart({ objects: [configMap("settings"), configMap("more")] }));

      await change();

      assert.deepEqual(
        log.filter((line) => line.includes("-delete ")),
        [],
      );
      assert.match(warnings, warning);
    });
  }
});
