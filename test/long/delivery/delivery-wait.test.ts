import assert from "node:assert/strict";
import { type DeliveryEvent, readHealth, remove } from "../../../delivery/index.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { DeliveredApp } from "../../support/delivery/delivered-app.ts";
import { deliveredApps } from "../../support/delivery/delivered-apps.ts";
import { withControllers } from "../../support/kube/job-controller.ts";
import { describeLong } from "../../support/harness/long.ts";
import {
  annotated,
  configMap,
  deployment,
  job,
  rolledOut,
  widget,
  widgetDefinition,
} from "../../support/delivery/objects.ts";

const rbac = "rbac.authorization.k8s.io";

describeLong("Waiting for readiness on a real API server", () => {
  const { newApp } = deliveredApps();
  let app: DeliveredApp;

  beforeEach(async () => {
    app = await newApp();
  });

  it("names what is not ready in time, and prunes only once the new objects are ready", async () => {
    await app.apply([configMap("old")]);

    await assert.rejects(
      app.apply([deployment()], { wait: true, timeoutSeconds: 2 }),
      /Deployment .*\/web: 0 of 2 pods/u,
    );
    assert.ok(await app.find(configMap("old")));
    await app.report(deployment(), rolledOut(1));
    await app.apply([deployment()], { wait: true });

    assert.equal(await app.find(configMap("old")), undefined);
  });

  it("names the pod that holds up a rollout, and the cause", async () => {
    const web = deployment();
    const { metadata, spec } = (web["spec"] as { template: { metadata: object; spec: object } }).template;
    const pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...metadata, name: "web-new", namespace: "shop" },
      spec,
    };
    const waiting = { reason: "ImagePullBackOff", message: "not found" };
    const container = {
      name: "web",
      image: "web:1",
      imageID: "",
      ready: false,
      restartCount: 0,
      state: { waiting },
    };
    const account = {
      apiVersion: "v1",
      kind: "ServiceAccount",
      metadata: { name: "default", namespace: "shop" },
    };
    await app.apply([account, web, pod]);
    await app.report(pod, { containerStatuses: [container] });
    await app.report(web, { ...rolledOut(1), replicas: 3 });

    await assert.rejects(
      app.apply([web], { wait: true, timeoutSeconds: 2 }),
      /^ImagePullBackOff in Deployment .*\/web: .*pod web-new\): not found; its new pods are not available yet/mu,
    );
  });

  it("waits for a Job to complete, and fails with it", async () => {
    await withControllers(app, () => app.apply([job("good")], { wait: true }));

    await assert.rejects(
      withControllers(app, () => app.apply([job("bad", "broken")], { wait: true })),
      { code: "KEELSON_RELEASE_FAILED", message: /Job .*\/bad has failed/u },
    );
  });

  it("reports a cluster that stops responding as unreachable, not as slow", async () => {
    let isApplied = false;
    const cluster = app.through(() => {
      if (isApplied) throw new KeelsonError("KEELSON_API_UNAVAILABLE", "Cannot read: connection refused");
    });
    const onEvent = ({ type }: DeliveryEvent): void => {
      isApplied ||= type === "object";
    };

    await assert.rejects(
      app.apply([deployment()], { wait: true, timeoutSeconds: 2, onEvent }, cluster),
      isUnreachable,
    );
  });

  it("applies a custom resource after its operator, judges it by its rule, and deletes it first", async () => {
    const metadata = { name: "operator", namespace: "shop" };
    const rules = [{ apiGroups: ["example.org"], resources: ["widgets/status"], verbs: ["update"] }];
    const tests = {
      "keelson.dev/ready-when": "status.phase=Done",
      "keelson.dev/failed-when": "status.phase=Lost|Broken",
    };
    const resource = annotated(widget("one"), tests);
    const objects = [
      resource,
      widgetDefinition(),
      deployment("operator"),
      { apiVersion: `${rbac}/v1`, kind: "Role", metadata, rules },
      {
        apiVersion: `${rbac}/v1`,
        kind: "RoleBinding",
        metadata,
        roleRef: { apiGroup: rbac, kind: "Role", name: "operator" },
        subjects: [{ kind: "ServiceAccount", name: "default" }],
      },
    ];
    const briefly = { wait: true, timeoutSeconds: 3 };
    const removal = { inventory: app.inventory, allowRemoval: true };

    await assert.rejects(app.apply(objects, briefly), /operator to become ready/u);
    assert.equal(await app.find(resource), undefined);
    await app.report(deployment("operator"), rolledOut(1));
    await assert.rejects(app.apply(objects, briefly), /status.phase is not set/u);
    await app.patchAs("operator", resource, {
      metadata: { finalizers: ["example.org/clean-up"] },
      status: { phase: "Broken" },
    });
    await assert.rejects(app.apply(objects, briefly), { code: "KEELSON_RELEASE_FAILED" });
    assert.equal((await readHealth(app.cluster, removal)).state, "failed");

    await assert.rejects(
      remove(app.cluster, { ...removal, patienceMs: 500 }),
      /Cannot delete the operator of Widget/u,
    );
    assert.ok(await app.find(deployment("operator")));
    await app.removeFinalizers(resource);
    await remove(app.cluster, removal);
    assert.equal(await app.find(deployment("operator")), undefined);
  });

  it("fails with a canary's analysis", async () => {
    const { spec } = widgetDefinition() as KubeObject & { spec: object };
    const definition = {
      ...widgetDefinition(),
      metadata: { name: "canaries.flagger.app" },
      spec: { ...spec, group: "flagger.app", names: { kind: "Canary", plural: "canaries" } },
    };
    const canary = {
      ...widget("web", { targetRef: { kind: "Deployment", name: "web" } }),
      apiVersion: "flagger.app/v1",
      kind: "Canary",
    };
    const objects = [definition, deployment(), canary];
    const briefly = { wait: true, timeoutSeconds: 2 };
    const report = (phase: string, time = new Date()): Promise<void> =>
      app.patchAs("flagger", canary, { status: { phase, lastTransitionTime: time.toISOString() } });
    await app.apply(objects);
    await app.report(deployment(), rolledOut(1));

    await report("Succeeded", new Date(0));
    await assert.rejects(app.apply(objects, briefly), /has not noticed the new version/u);
    await report("Progressing");
    await assert.rejects(app.apply(objects, briefly), /in phase Progressing/u);
    await report("Failed");
    await assert.rejects(app.apply(objects, briefly), { code: "KEELSON_RELEASE_FAILED" });
    await report("Succeeded");
    await app.apply(objects, briefly);
  });
});
