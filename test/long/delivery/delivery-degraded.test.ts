import assert from "node:assert/strict";
import { type DeliveryEvent, readHealth } from "../../../delivery/index.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { DaemonSet, Node, Pod } from "../../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { describeFailure } from "../../../stacks/provider/core/failure.ts";
import type { DeliveredApp } from "../../support/delivery/delivered-app.ts";
import { deliveredApps } from "../../support/delivery/delivered-apps.ts";
import { hook } from "../../support/delivery/hooks.ts";
import { annotated, configMap, deployment, job, rolledOut } from "../../support/delivery/objects.ts";
import { describeLong } from "../../support/harness/long.ts";
import { withControllers } from "../../support/kube/job-controller.ts";

const briefly = { wait: true, timeoutSeconds: 2 };
const degraded = { readyReplicas: 1, availableReplicas: 1 };
const db = deployment("db");

describeLong("Releases beside ill health on a real API server", () => {
  const { newApp, server } = deliveredApps();
  let app: DeliveredApp;

  beforeEach(async () => {
    app = await newApp();
  });

  const afterDb = (object: KubeObject): KubeObject =>
    annotated(object, {
      "config.kubernetes.io/depends-on": `apps/namespaces/${app.namespace}/Deployment/db`,
    });

  async function releaseDb(): Promise<void> {
    await app.apply([db]);
    await app.report(db, rolledOut(1));
    await app.apply([db], { wait: true });
  }

  for (const wait of [true, false]) {
    it(`runs a migration beside its degraded database with one warning, with wait: ${wait}`, async () => {
      await releaseDb();
      await app.report(db, degraded);
      const warnings: string[] = [];
      const onEvent = (event: DeliveryEvent): void => {
        if (event.type === "warning") warnings.push(event.object);
      };

      await withControllers(app, () =>
        app.apply([db, afterDb(job("migrate"))], { wait, timeoutSeconds: 20, onEvent }),
      );

      assert.ok(await app.find(job("migrate")));
      assert.deepEqual(warnings, [`apps/Deployment ${app.namespace}/db`]);
    });
  }

  it("waits for an unchanged dependency that has never been ready", async () => {
    await app.apply([db]);

    await assert.rejects(
      app.apply([db, afterDb(job("migrate"))], { timeoutSeconds: 2 }),
      /db to become ready/u,
    );

    assert.equal(await app.find(job("migrate")), undefined);
  });

  it("waits for a degraded object that the release changes", async () => {
    await releaseDb();
    await app.report(db, degraded);

    const applied = app.apply([deployment("db", { spec: { replicas: 3 } })], briefly);

    await assert.rejects(applied, { code: "KEELSON_TIMEOUT" });
  });

  it("keeps failing a release that has broken an unchanged object, until that recovers", async () => {
    await releaseDb();
    const objects = [db, configMap("harmful")];
    const breaking = app.through(async ({ method, path }) => {
      if (method === "PATCH" && path.endsWith("/harmful")) await app.report(db, degraded);
    });
    await assert.rejects(app.apply(objects, briefly, breaking), { code: "KEELSON_TIMEOUT" });
    const retry = { wait: true, timeoutSeconds: 20, isRetry: true };

    await assert.rejects(app.apply(objects, retry), /db is still not ready/u);

    await app.report(db, rolledOut(1));
    await app.apply(objects, retry);
  });

  it("waits for what a failed release of keelson 0.4 has changed, also in a different release", async () => {
    await releaseDb();
    const broken = deployment("db", { spec: { replicas: 3 } });
    await assert.rejects(app.apply([broken], briefly), { code: "KEELSON_TIMEOUT" });
    const inventory = { apiVersion: "v1", kind: "Secret", metadata: app.inventory };
    await app.patchAs("test", inventory, { metadata: { annotations: { "keelson.dev/unverified": null } } });

    await assert.rejects(app.apply([broken, configMap("other")], briefly), { code: "KEELSON_TIMEOUT" });
  });

  it("resumes the wait of an interrupted release", async () => {
    const cancel = new AbortController();
    const onEvent = ({ type }: DeliveryEvent): void => {
      if (type === "object") cancel.abort();
    };
    await assert.rejects(app.apply([db], { wait: true, onEvent, signal: cancel.signal }));

    await assert.rejects(app.apply([db], { ...briefly, isRetry: true }), { code: "KEELSON_TIMEOUT" });
  });

  it("does not wait again for a stuck hook, and leaves it running", async () => {
    const objects = [configMap("settings"), hook(job("migrate"), "pre-install")];
    await assert.rejects(app.apply(objects, briefly), { code: "KEELSON_TIMEOUT" });

    await assert.rejects(app.apply(objects, { ...briefly, isRetry: true }), /has still not finished/u);

    assert.ok(await app.find(job("migrate")));
    await withControllers(app, () => app.apply(objects, { isRetry: true }));
  });

  it("previews and applies a revert that a dropped policy rejects", async () => {
    const common = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name: "frozen" } };
    const matchConstraints = {
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": app.namespace } },
      resourceRules: [
        { apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["UPDATE"] },
      ],
    };
    const policy = [
      {
        ...common,
        kind: "ValidatingAdmissionPolicy",
        spec: { matchConstraints, validations: [{ expression: "false" }] },
      },
      {
        ...common,
        kind: "ValidatingAdmissionPolicyBinding",
        spec: { policyName: "frozen", validationActions: ["Deny"] },
      },
    ];
    const good = configMap("settings", { version: "1" });
    await app.apply([configMap("settings", { version: "2" }), ...policy]);
    await waitFor({
      what: "the policy to reject a release that keeps it",
      deadlineMs: 60_000,
      probe: () => app.preview([good, ...policy]).then(() => undefined, describeFailure),
    });

    const [previewed] = await app.preview([good]);
    await app.apply([good]);

    assert.match(previewed?.rejectedBy ?? "", /Binding frozen/u);
    assert.deepEqual((await app.find(good))?.["data"], { version: "1" });
  });

  it("names a webhook that is down, and applies what it does not intercept", async () => {
    const webhook = {
      name: "check.example.org",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      clientConfig: { service: { namespace: app.namespace, name: "missing" } },
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": app.namespace } },
      rules: [{ apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"], operations: ["*"] }],
    };
    const [apiVersion, kind] = ["admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration"];
    const objects = [
      configMap("unchanged"),
      { apiVersion, kind, metadata: { name: "check" }, webhooks: [webhook] },
    ];
    await app.apply(objects);

    const refusal = await waitFor({
      what: "the API server to call the webhook",
      deadlineMs: 60_000,
      probe: () => app.preview([...objects, configMap("new")]).then(() => undefined, describeFailure),
    });
    await app.apply([...objects, db]);

    assert.match(refusal, /webhook "check.example.org" is down. Run `keelson doctor`/u);
    assert.ok(await app.find(db));
  });

  it("finishes the rollout of a DaemonSet that a lost node has stopped", async () => {
    const [api, { namespace }] = [new KubeApi(server().client), app];
    const { selector, template } = db["spec"] as { selector: object; template: { spec: object } };
    const agent = { ...db, kind: "DaemonSet", spec: { selector, template } };
    const ready = (status: string) => ({ status: { conditions: [{ type: "Ready", status }] } });
    const startPod = async (name: string, nodeName: string, generation: string): Promise<void> => {
      const metadata = { name, namespace, labels: { app: "db", "pod-template-generation": generation } };
      const spec = { ...template.spec, nodeName, terminationGracePeriodSeconds: 0 };
      await api.create(Pod, { apiVersion: "v1", kind: "Pod", metadata, spec });
      await api.patch(Pod, metadata, ready(nodeName === "lost" ? "False" : "True"), {
        subresource: "status",
      });
    };
    const report = (status: object) =>
      api.patch(DaemonSet, { namespace, name: "db" }, { status }, { subresource: "status" });
    const objects = [
      { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default", namespace } },
      agent,
    ];
    await app.apply(objects);
    await api.create(Node, {
      apiVersion: "v1",
      kind: "Node",
      metadata: { name: "lost" },
      ...ready("Unknown"),
    });
    await startPod("stuck", "lost", "0");
    await startPod("old", "w1", "0");
    await report({
      observedGeneration: 1,
      desiredNumberScheduled: 2,
      currentNumberScheduled: 2,
      numberReady: 1,
      numberAvailable: 1,
    });
    const controlled = app.through(async ({ method, path }) => {
      if (method !== "DELETE" || !path.endsWith("/pods/old")) return;
      await startPod("new", "w1", "1");
      await report({ updatedNumberScheduled: 1 });
    });

    await app.apply(objects, { wait: true, timeoutSeconds: 20 }, controlled);

    const pods = await api.list(Pod, { namespace });
    assert.deepEqual(
      pods.map(({ metadata }) => metadata.name),
      ["new", "stuck"],
    );
    const { inventory } = app;
    assert.equal((await readHealth(app.cluster, { inventory })).state, "healthy");
    assert.equal((await readHealth(app.cluster, { inventory, countsLostNodes: true })).state, "progressing");
  });
});
