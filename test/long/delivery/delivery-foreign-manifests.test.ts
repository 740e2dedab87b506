import assert from "node:assert/strict";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { remove } from "../../../delivery/index.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { actions, type DeliveredApp } from "../../support/delivery/delivered-app.ts";
import { deliveredApps } from "../../support/delivery/delivered-apps.ts";
import { describeLong } from "../../support/harness/long.ts";
import { annotated, configMap, deployment } from "../../support/delivery/objects.ts";

const rbac = "rbac.authorization.k8s.io";

describeLong("Other people's manifests on a real API server", () => {
  const { newApp, server } = deliveredApps();
  let app: DeliveredApp;

  beforeEach(async () => {
    app = await newApp();
  });

  it("keeps characters that YAML rejects or takes for line breaks", async () => {
    const object = configMap("text", { text: "a\u007F\u0085\u0092 \u2028 \uFFFFb" });

    await app.apply([object]);

    assert.deepEqual((await app.find(object))?.["data"], object["data"]);
  });

  it("changes and removes the fields of an object after its app was renamed", async () => {
    const inventory = { name: "renamed", namespace: app.namespace };
    const settings = configMap("settings", { a: "1", b: "1" });
    await app.apply([settings]);
    await app.apply([settings], { inventory, adopt: "always" });

    await app.apply([configMap("settings", { a: "2" })], { inventory });

    assert.deepEqual((await app.find(settings))?.["data"], { a: "2" });
  });

  it("follows a dependency on a ClusterRole that cdk8s gave a namespace", async () => {
    const role = {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name: "operator", namespace: "shop" },
    };
    const reference = `${rbac}/namespaces/${app.namespace}/ClusterRole/operator`;

    const { objects } = await app.apply([
      annotated(configMap("after"), { "config.kubernetes.io/depends-on": reference }),
      role,
    ]);

    assert.deepEqual(
      objects.map(({ object }) => object),
      [`${rbac}/ClusterRole operator`, `ConfigMap ${app.namespace}/after`],
    );
  });

  for (const installer of ["helm", "kubectl-client-side-apply"]) {
    it(`changes and removes the fields of an object that it adopted from ${installer}`, async () => {
      const path = `/api/v1/namespaces/${app.namespace}/configmaps`;
      const body = { ...configMap("old", { a: "1", b: "1" }), metadata: { name: "old" } };
      await server().client.request({ method: "POST", path, query: { fieldManager: installer }, body });
      await app.apply([configMap("old", { a: "1", b: "1" })]);

      await app.apply([configMap("old", { a: "2" })]);

      assert.deepEqual((await app.find(configMap("old")))?.["data"], { a: "2" });
    });
  }

  it("leaves the rules of an aggregated ClusterRole to its controller (Argo CD #2382)", async () => {
    const role = (version: string): KubeObject => ({
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRole",
      metadata: { name: "gathered", labels: { version } },
      aggregationRule: { clusterRoleSelectors: [{ matchLabels: { gather: "yes" } }] },
      rules: [],
    });
    const rules = [{ verbs: ["get"], apiGroups: [""], resources: ["pods"] }];
    await app.apply([role("1")]);
    await app.patchAs("clusterrole-aggregation-controller", role("1"), { rules });

    await app.apply([role("2")]);

    assert.deepEqual((await app.find(role("2")))?.["rules"], rules);
  });

  it("corrects a port that was edited by hand (Argo CD #25474)", async () => {
    const service = (port: number): KubeObject => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "web", namespace: "shop" },
      spec: { ports: [{ name: "http", port, protocol: "TCP", targetPort: 8080 }] },
    });
    await app.apply([service(80)]);
    await app.patchAs("kubectl-edit", service(80), { spec: service(81)["spec"] });

    assert.deepEqual(actions(await app.apply([service(80)])), { corrected: 1 });
    await app.apply([service(82)]);

    assert.deepEqual((await app.spec(service(82)))["ports"], valueAt(service(82), "spec.ports"));
  });

  it("previews and applies the strategy Recreate, and the way back (pulumi-kubernetes #2843)", async () => {
    const withStrategy = (type: string): KubeObject => deployment("web", { spec: { strategy: { type } } });
    await app.apply([deployment()]);

    const [previewed] = await app.preview([withStrategy("Recreate")]);
    assert.ok(previewed?.changes.some(({ after }) => after === "Recreate"));
    assert.equal(valueAt(await app.spec(deployment()), "strategy.type"), "RollingUpdate");
    await app.apply([withStrategy("Recreate")]);

    assert.deepEqual((await app.spec(deployment()))["strategy"], { type: "Recreate" });
    assert.deepEqual(actions(await app.apply([withStrategy("RollingUpdate")])), { changed: 1 });
  });

  it("waits for a member that is in foreground deletion", async () => {
    await app.apply([deployment()]);
    const path = `/apis/apps/v1/namespaces/${app.namespace}/deployments/web`;
    await server().client.request({ method: "DELETE", path, query: { propagationPolicy: "Foreground" } });
    let collected: Promise<void> | undefined;

    await remove(app.cluster, {
      inventory: app.inventory,
      onEvent: ({ type }) => {
        if (type === "waiting") collected ??= app.removeFinalizers(deployment());
      },
    });

    assert.ok(collected);
    await collected;
  });

  it("reports the API server's Pod Security warning", async () => {
    await server().client.request({
      method: "PATCH",
      path: `/api/v1/namespaces/${app.namespace}`,
      contentType: "application/merge-patch+json",
      body: { metadata: { labels: { "pod-security.kubernetes.io/warn": "restricted" } } },
    });
    const warnings: string[] = [];

    await app.apply([deployment()], {
      onEvent: (event) => {
        if (event.type === "warning") warnings.push(`${event.object}: ${event.message}`);
      },
    });

    assert.match(warnings.join(), /\/web: would violate PodSecurity "restricted:latest": .*"Localhost"\)$/u);
  });
});
