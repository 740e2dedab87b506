import assert from "node:assert/strict";
import { text } from "../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { type App, claim } from "../support/data/program.ts";
import type { Outcome } from "../support/data/scenarios.ts";
import { SimulatedStack } from "../support/data/simulated-stack.ts";
import { configMap, deployment, secret, widget, widgetDefinition } from "../support/delivery/objects.ts";
import {
  caInjection,
  limitRange,
  widgetController,
  widgetWebhook,
} from "../support/delivery/operator-objects.ts";
import { ReconciledCluster } from "../support/kube/reconciled-cluster.ts";

const web = "Deployment/web";
const webhook = "ValidatingWebhookConfiguration/widgets";

function object(apiVersion: string, kind: string, fields: object = {}): KubeObject {
  return { apiVersion, kind, metadata: { name: "x" }, ...fields };
}

function webWith(podSpec: object): KubeObject {
  const containers = [{ name: "web", image: "ghcr.io/acme/web:1" }];
  const template = { metadata: { labels: { app: "web" } }, spec: { containers, ...podSpec } };
  return deployment("web", { spec: { template } });
}

const storageClass = object("storage.k8s.io/v1", "StorageClass", { provisioner: "example.org/disk" });
const token = object("v1", "Secret", {
  metadata: { name: "token", annotations: { "kubernetes.io/service-account.name": "x" } },
  type: "kubernetes.io/service-account-token",
});
const apiService = object("apiregistration.k8s.io/v1", "APIService", {
  spec: { service: { name: "webhook", namespace: "shop" }, groupPriorityMinimum: 100, versionPriority: 100 },
});

/** An object, an object that comes after it, and an app with both. */
const orders: readonly (readonly [string, string, readonly KubeObject[]])[] = [
  ["Namespace/shop", "ConfigMap/settings", [configMap("settings")]],
  ["CustomResourceDefinition/widgets.example.org", "Widget/one", [widget("one"), widgetDefinition()]],
  ["LimitRange/defaults", web, [deployment(), limitRange()]],
  ["ResourceQuota/x", web, [deployment(), object("v1", "ResourceQuota")]],
  ["PriorityClass/x", web, [deployment(), object("scheduling.k8s.io/v1", "PriorityClass", { value: 1 })]],
  [
    "NetworkPolicy/x",
    web,
    [deployment(), object("networking.k8s.io/v1", "NetworkPolicy", { spec: { podSelector: {} } })],
  ],
  ["ServiceAccount/x", web, [webWith({ serviceAccountName: "x" }), object("v1", "ServiceAccount")]],
  ["ServiceAccount/x", "Secret/token", [token, object("v1", "ServiceAccount")]],
  ["Secret/pull", web, [webWith({ imagePullSecrets: [{ name: "pull" }] }), secret("pull", { key: "value" })]],
  ["ClusterRoleBinding/ca-injector", web, [deployment(), ...caInjection()]],
  ["StorageClass/x", "PersistentVolumeClaim/data", [claim("data", "1Gi", "x"), storageClass]],
  ["Deployment/webhook", webhook, widgetWebhook().toReversed()],
  ["Deployment/webhook", "APIService/x", [apiService, ...widgetWebhook()]],
  ["Deployment/controller", "Widget/one", [widget("one"), ...widgetController()]],
];

/**
 * Tests that both engines of a Workload must pass. Call it inside a `describe`. `dataScenarios` has those for data.
 * The "set" engine is real, and Pulumi and its Kubernetes provider are simulated.
 */
export function engineContract(engine: App["engine"]): void {
  let cluster: ReconciledCluster;
  let stack: SimulatedStack;

  beforeEach(async () => {
    cluster = await ReconciledCluster.start();
    stack = new SimulatedStack(cluster, { readsCluster: true });
  });

  afterEach(() => cluster.stop());

  function tryUp(objects: readonly KubeObject[], more: Partial<App> = {}): Promise<Outcome> {
    const app = { name: "shop", engine, items: [], objects, ...more };
    return stack.up({ cluster: { name: "edge" }, workloads: [app] });
  }

  async function up(objects: readonly KubeObject[], more: Partial<App> = {}): Promise<void> {
    const { isOk, output } = await tryUp(objects, more);
    assert.ok(isOk, output);
  }

  function assertOrder(...events: readonly string[]): void {
    assert.deepEqual(
      cluster.events.filter((event) => events.includes(event)),
      events,
    );
  }

  for (const [earlier, later, objects] of orders) {
    it(`creates ${earlier} before ${later}`, async () => {
      cluster.slow = earlier;

      await up(objects);

      assertOrder(`created ${earlier}`, `created ${later}`);
    });
  }

  it("creates an object once its explicit dependency is ready, whatever their kinds", async () => {
    await up([limitRange(), deployment()], { dependencies: [["LimitRange/defaults", web]] });

    assertOrder(`ready ${web}`, "created LimitRange/defaults");
  });

  it("keeps the order of objects that wait for the same dependency", async () => {
    cluster.slow = "LimitRange/defaults";
    const dependencies = [web, "LimitRange/defaults"].map((later) => [later, "Deployment/db"] as const);

    await up([deployment(), limitRange(), deployment("db")], { dependencies });

    assertOrder("ready Deployment/db", "created LimitRange/defaults", `created ${web}`);
  });

  for (const delayed of [limitRange(), storageClass]) {
    it(`creates a claim although its ${delayed.kind} waits for the pods that mount it`, async () => {
      cluster.neededByPods = "PersistentVolumeClaim/data";
      const dependencies = [[`${delayed.kind}/${delayed.metadata.name}`, web] as const];

      await up([deployment(), ...new Set([delayed, storageClass]), claim("data", "1Gi", "x")], {
        dependencies,
      });

      assertOrder("created PersistentVolumeClaim/data", `ready ${web}`);
    });
  }

  it("creates a custom resource once its operator is ready", async () => {
    await up([widget("one"), ...widgetController()]);

    assertOrder("ready Deployment/controller", "created Widget/one");
  });

  it("creates a webhook configuration after its server, although that becomes ready only through it", async () => {
    cluster.slow = "Deployment/webhook";
    cluster.neededByPods = webhook;

    await up([widget("one"), widgetDefinition(), ...widgetWebhook(), ...caInjection()], { wait: true });

    assertOrder(
      "created Deployment/webhook",
      `created ${webhook}`,
      "ready Deployment/webhook",
      "created Widget/one",
    );
  });

  it("creates a webhook configuration before a server that explicitly depends on it", async () => {
    cluster.slow = cluster.neededByPods = webhook;

    await up(widgetWebhook(), { wait: true, dependencies: [["Deployment/webhook", webhook]] });

    assertOrder(`created ${webhook}`, "created Deployment/webhook");
  });

  it("rejects a dependency cycle before it creates anything", async () => {
    const pair = [web, "ConfigMap/settings"] as const;

    const { isOk, output } = await tryUp([deployment(), configMap("settings")], {
      dependencies: [pair, [pair[1], pair[0]]],
    });

    assert.ok(!isOk);
    assert.match(output, /depends on itself/u);
    assert.deepEqual(cluster.events, []);
  });

  it("succeeds with wait only once the pods are ready", async () => {
    await up([deployment()], { wait: true });

    assertOrder(`ready ${web}`);
  });

  it("updates a changed object, deletes a removed one and leaves the others", async () => {
    await up([configMap("changed"), configMap("removed"), configMap("same")]);
    const live = (name: string): unknown => cluster.objects.get(`/api/v1/namespaces/shop/configmaps/${name}`);
    const same = live("same");

    await up([configMap("changed", { mode: "lax" }), configMap("same")]);

    assert.equal(text(live("changed"), "data.mode"), "lax");
    assert.equal(live("removed"), undefined);
    assert.deepEqual(live("same"), same);
  });

  it("deletes a webhook configuration before its server", async () => {
    await up(widgetWebhook());
    cluster.slow = webhook;

    await up([configMap("settings")]);

    assertOrder(`deleted ${webhook}`, "deleted Deployment/webhook");
  });

  describe("a fixed node port", () => {
    const spec = { type: "NodePort", ports: [{ port: 80, nodePort: 30_080 }] };
    const service = (name: string): KubeObject => object("v1", "Service", { metadata: { name }, spec });

    beforeEach(() => up([service("site")]));

    it("cannot move to another Service", async () => {
      const { isOk, output } = await tryUp([service("shop")]);

      assert.equal(isOk, false);
      assert.match(output, /node port 30080 belongs to Service "site"/u);
    });

    it("cannot move to another namespace with a renamed Workload", async () => {
      const { isOk, output } = await tryUp([service("site")], { name: "store" });

      assert.equal(isOk, false);
      assert.match(output, /node port 30080 belongs to Service "site".*namespace: \{ name: "shop" \}/su);
      assert.ok(!cluster.objects.has("/api/v1/namespaces/store"));
    });

    it("cannot be taken from a removed Workload's Service in another namespace", async () => {
      const outside = object("v1", "Service", {
        metadata: { name: "door", namespace: "default" },
        spec: { ...spec, ports: [{ port: 80, nodePort: 30_081 }] },
      });
      await up([outside]);

      const { isOk, output } = await tryUp([{ ...outside, metadata: { name: "door" } }], { name: "store" });

      assert.equal(isOk, false);
      assert.match(output, /node port 30081 belongs to Service "door"/u);
    });

    it("is free for a renamed Workload once the old Service is deleted", async () => {
      cluster.objects.delete("/api/v1/namespaces/shop/services/site");

      await up([service("site")], { name: "store" });

      assert.ok(cluster.objects.has("/api/v1/namespaces/store/services/site"));
    });
  });
}
