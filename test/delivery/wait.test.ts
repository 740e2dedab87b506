import assert from "node:assert/strict";
import { openSession } from "../../delivery/api/session.ts";
import { PodWatch } from "../../delivery/health/pod-watch.ts";
import {
  waitForPromotions,
  waitForRollouts,
  waitUntilReady,
} from "../../delivery/health/wait-until-ready.ts";
import { partOfLabel } from "../../delivery/inventory/apply-set.ts";
import { KeelsonError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { AppCluster, inventory } from "../support/delivery/app-cluster.ts";
import { claim, dependent, pod, web } from "../support/delivery/app-objects.ts";
import {
  annotated,
  configMap,
  job,
  namespace,
  rolledOut,
  widgetDefinition,
} from "../support/delivery/objects.ts";

const wait = { wait: true };
const [timeout, releaseFailed] = [{ code: "KEELSON_TIMEOUT" }, { code: "KEELSON_RELEASE_FAILED" }];
const nameTaken = { type: "NamesAccepted", status: "False", message: "the name is taken" };
const old = configMap("old");
const crashing = { ...rolledOut(1), readyReplicas: 0, availableReplicas: 0 };

describe("A release that waits", () => {
  let cluster: AppCluster;

  beforeEach(async () => {
    cluster = new AppCluster();
    await cluster.apply([web("web:1"), old], wait);
  });

  it("prunes only once the new pods are ready", async () => {
    await cluster.apply([web("web:2")], wait);

    assert.deepEqual(cluster.log, [
      "updated Deployment/web",
      "ready Deployment/web",
      "deleted ConfigMap/old",
    ]);
  });

  it("reads its CRDs again only if one has changed, because their schemas are large", async () => {
    const [objects, lists] = [[widgetDefinition(), web("slow")], [] as string[]];
    await cluster.apply(objects);
    cluster.intercept = ({ path, headers }) => {
      if (!path.endsWith("/customresourcedefinitions")) return undefined;
      lists.push(headers.accept?.includes("PartialObjectMetadata") === true ? "metadata" : "whole");
      if (lists.length === 3) cluster.change(widgetDefinition(), { status: { conditions: [nameTaken] } });
      return undefined;
    };
    const session = openSession(cluster.target, [], {});
    const options = {
      inventory,
      timeoutMs: 600_000,
      awaited: { isCheckedOnce: () => false, observe: () => undefined },
      pods: new PodWatch(session),
    };

    await assert.rejects(waitUntilReady(session, objects, options), /the name is taken/u);

    assert.deepEqual(lists, ["whole", "metadata", "metadata", "whole"]);
  });

  const spark = (policy: string): KubeObject => ({
    apiVersion: "sparkoperator.k8s.io/v1",
    kind: "SparkApplication",
    metadata: { name: "report", namespace: "shop" },
    spec: { restartPolicy: { type: policy } },
  });
  const brokenPod = pod("once", { spec: { containers: [{ name: "main", image: "broken" }] } });
  for (const [what, object, error] of [
    ["a Deployment fails", web("broken"), releaseFailed],
    ["a Deployment does not become ready", web("slow"), /deleted only after the wait: ConfigMap.*old/u],
    ["a Pod fails", brokenPod, releaseFailed],
  ] as const) {
    it(`fails without pruning if ${what}`, async () => {
      await assert.rejects(cluster.apply([object], wait), error);

      assert.ok(cluster.live(old));
    });
  }

  for (const [what, object] of Object.entries({
    paused: web("slow", "web", { paused: true }),
    suspended: job("later", "missing", { suspend: true }),
    "exempt from waiting": annotated(web("slow"), { "pulumi.com/skipAwait": "true" }),
  })) {
    it(`does not wait for an object that is ${what}`, async () => {
      await cluster.apply([object], wait);

      assert.ok(cluster.log.includes("deleted ConfigMap/old"));
    });
  }

  for (const [what, object, isAwaited] of [
    ["batch job", spark("Never"), true],
    ["streaming application", spark("Always"), false],
  ] as const) {
    it(`${isAwaited ? "waits" : "does not wait"} for a running Spark ${what}`, async () => {
      await cluster.apply([object, old]);
      cluster.change(object, { status: { applicationState: { state: "RUNNING" } } });

      const applying = cluster.apply([object], wait);

      await (isAwaited ? assert.rejects(applying, timeout) : applying);
      assert.equal(cluster.contents.includes("ConfigMap/old"), isAwaited);
    });
  }

  it("does not take an object that has disappeared for ready", async () => {
    cluster.before(/PATCH .*\/web$/u, () => {
      cluster.erase(old);
    });

    await assert.rejects(cluster.apply([web("web:2"), old], wait), /old.*: it does not exist/u);
  });

  it("accepts that another app has adopted its Namespace meanwhile", async () => {
    cluster.before(/PATCH .*\/web$/u, () => {
      cluster.change(namespace("shop"), { metadata: { labels: { [partOfLabel]: "another" } } });
    });

    await cluster.apply([namespace("shop"), web("web:2")], wait);

    assert.deepEqual(cluster.contents, ["Deployment/web", "Namespace/shop"]);
  });

  it("does not succeed while the cluster is unreachable", async () => {
    cluster.intercept = ({ method }) => {
      if (method === "GET" && cluster.log.includes("ready Deployment/web"))
        throw new KeelsonError("KEELSON_API_UNAVAILABLE", "connection refused");
      return undefined;
    };

    await assert.rejects(cluster.apply([web("web:2"), web("slow", "api")], wait), {
      code: "KEELSON_API_UNAVAILABLE",
    });

    assert.ok(cluster.live(old));
  });

  it("quotes the last warning about an object whose pods show no cause, with its time", async () => {
    const involvedObject = { kind: "Deployment", name: "web" };
    const lastTimestamp = "2026-12-01T10:00:00Z";
    const event = { type: "Warning", message: "a policy refuses its route", involvedObject, lastTimestamp };
    cluster.add({ apiVersion: "v1", kind: "Event", metadata: { name: "a", namespace: "shop" }, ...event });

    await assert.rejects(cluster.apply([web("slow")], wait), {
      ...timeout,
      message:
        /\nThe last warning about Deployment shop\/web, at 2026-12-01T10:00:00Z: a policy refuses its route/u,
    });
  });

  describe("after a release has timed out", () => {
    beforeEach(async () => {
      await assert.rejects(cluster.apply([web("slow")], wait), timeout);
    });

    it("does not succeed by being repeated", async () => {
      await assert.rejects(cluster.apply([web("slow")], wait), timeout);

      assert.ok(cluster.live(old));
    });

    it("fails at once as a retry", async () => {
      await assert.rejects(
        cluster.apply([web("slow")], { ...wait, isRetry: true }),
        /web.* is still not ready/u,
      );

      assert.ok(cluster.live(old));
    });

    it("waits again as a retry that has changed something", async () => {
      await assert.rejects(
        cluster.apply([web("slow"), configMap("fix")], { ...wait, isRetry: true }),
        timeout,
      );
    });

    it("succeeds as a retry once the pods are ready", async () => {
      cluster.change(web("slow"), { status: rolledOut(2) });

      await cluster.apply([web("slow")], { ...wait, isRetry: true });

      assert.deepEqual(cluster.log, ["deleted ConfigMap/old"]);
    });

    it("rolls back to the previous release", async () => {
      await cluster.apply([web("web:1"), old], wait);

      assert.deepEqual(cluster.log, ["updated Deployment/web", "ready Deployment/web"]);
      assert.equal((await cluster.health()).state, "healthy");
    });
  });

  it("keeps its own error if the failure cannot be recorded", async () => {
    cluster.before(/PATCH .*\/web$/u, () => {
      cluster.refuse(/PATCH .*\/inventory$/u);
    });

    await assert.rejects(cluster.apply([web("broken")], wait), releaseFailed);

    assert.match(cluster.warnings, /the failure was not recorded/u);
  });

  describe("beside pods that were already unhealthy", () => {
    beforeEach(() => {
      cluster.change(web("web:1"), { status: crashing });
    });

    it("succeeds with a warning if it does not change them", async () => {
      await cluster.apply([web("web:1"), dependent(configMap("new"), web("web:1"))], wait);

      assert.deepEqual(cluster.log, ["created ConfigMap/new", "deleted ConfigMap/old"]);
      assert.match(cluster.warnings, /shop\/web: it was not ready before this run/u);
    });

    it("does not take a new Service for their ServiceAccount", async () => {
      const spec = { serviceAccountName: "web", containers: [{ name: "web", image: "web:1" }] };
      const user = web("web:1", "web", { template: { metadata: { labels: { app: "web" } }, spec } });
      await cluster.apply([user], wait);
      cluster.change(user, { status: { ...crashing, observedGeneration: 2 } });
      const service = { apiVersion: "v1", kind: "Service", metadata: user.metadata, spec: {} };

      await cluster.apply([user, service], wait);

      assert.match(cluster.warnings, /shop\/web: it was not ready before this run/u);
    });

    it("waits for them if it changes them", async () => {
      await assert.rejects(cluster.apply([web("slow")], wait), timeout);
    });
  });

  for (const [lost, source] of [
    [claim("data"), { persistentVolumeClaim: { claimName: "data" } }],
    [configMap("data"), { configMap: { name: "data" } }],
  ] as const) {
    it(`waits for unhealthy pods whose lost ${lost.kind} it creates again, also in the next run`, async () => {
      const spec = { containers: [{ name: "web", image: "web:1" }], volumes: [{ name: "files", ...source }] };
      const user = web("web:1", "web", { template: { metadata: { labels: { app: "web" } }, spec } });
      await cluster.apply([user, lost], wait);
      cluster.erase(lost);
      cluster.change(user, { status: { ...crashing, observedGeneration: 2 } });

      await assert.rejects(cluster.apply([user, lost], wait), timeout);
      await assert.rejects(cluster.apply([user, lost], wait), timeout);

      cluster.change(user, { status: rolledOut(2) });
      await cluster.apply([user, lost], wait);
    });
  }

  it("waits for pods that an earlier release has not waited for", async () => {
    await cluster.apply([web("slow")]);

    await assert.rejects(cluster.apply([web("slow"), configMap("new")], wait), timeout);
  });

  for (const [image, options, error] of [
    ["broken", wait, releaseFailed],
    ["slow", {}, timeout],
  ] as const) {
    it(`does not apply what depends on a ${image} Deployment`, async () => {
      await assert.rejects(cluster.apply([web(image), dependent(job("seed"), web(image))], options), error);

      assert.deepEqual(cluster.contents, ["ConfigMap/old", "Deployment/web"]);
    });
  }

  it("does not apply what depends on an object that has disappeared", async () => {
    cluster.before(/GET .*\/deployments\/web$/u, () => {
      cluster.erase(web("web:2"));
    });

    await assert.rejects(
      cluster.apply([web("web:2"), dependent(job("seed"), web("web:2"))]),
      /does not exist/u,
    );

    assert.deepEqual(cluster.names("jobs"), []);
  });

  const canary: KubeObject = {
    apiVersion: "flagger.app/v1",
    kind: "Canary",
    metadata: { name: "web", namespace: "shop" },
    spec: { targetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" } },
  };
  for (const [phase, error] of Object.entries({
    Succeeded: undefined,
    Progressing: timeout,
    Failed: releaseFailed,
  })) {
    const expect = (work: Promise<unknown>): Promise<unknown> => (error ? assert.rejects(work, error) : work);

    it(`${error ? "fails" : "succeeds"} with a Canary in phase ${phase}, with either engine`, async () => {
      await cluster.apply([web("web:1"), canary, old]);
      cluster.change(canary, { status: { phase, lastTransitionTime: new Date().toISOString() } });

      await expect(cluster.apply([web("web:1"), canary], wait));
      await expect(waitForPromotions(openSession(cluster.target, [], {}), [old, canary], 1));

      assert.equal(cluster.contents.includes("ConfigMap/old"), error !== undefined);
    });
  }

  for (const [image, error] of Object.entries({ "web:2": undefined, slow: timeout, broken: releaseFailed })) {
    it(`${error ? "fails" : "succeeds"} with the image ${image} in a workload of the "objects" engine`, async () => {
      cluster.add(web(image, "plain"));

      const waiting = waitForRollouts(openSession(cluster.target, [], {}), [web(image, "plain")], 1);

      await (error ? assert.rejects(waiting, error) : waiting);
      assert.equal(cluster.log.includes("ready Deployment/plain"), error === undefined);
    });
  }
});
