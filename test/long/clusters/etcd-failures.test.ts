import assert from "node:assert/strict";
import { apply, type DeliveryEvent, remove } from "../../../delivery/index.ts";
import { dependsOnAnnotation } from "../../../internal/kube/model/order.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeRequest } from "../../../internal/kube/client.ts";
import { failureOf, KubeError } from "../../../internal/kube/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { describeLong } from "../../support/harness/long.ts";
import { configMap, namespace } from "../../support/delivery/objects.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";
import { RealEtcd } from "../../support/kube/real-etcd.ts";

const inventory = { name: "inventory", namespace: "shop" };

/** A Service that depends on the ConfigMap "settings". */
const service: KubeObject = {
  apiVersion: "v1",
  kind: "Service",
  metadata: {
    name: "web",
    namespace: "shop",
    annotations: { [dependsOnAnnotation]: "/namespaces/shop/ConfigMap/settings" },
  },
  spec: { ports: [{ port: 80 }] },
};

describeLong("An API server whose etcd temporarily loses quorum", () => {
  let etcd: RealEtcd;
  let server: RealApiServer;

  before(async () => {
    etcd = await RealEtcd.start(3, 64 * 1024 ** 2);
    server = await startRealApiServer({ etcd: etcd.urls[0] ?? "" });
    await create("/api/v1/namespaces", namespace("shop"));
  });

  afterEach(() => {
    etcd.resume();
  });

  after(async () => {
    await server.stop();
    await etcd.stop();
  });

  const create = (path: string, body: KubeObject): Promise<unknown> =>
    server.client.request({ method: "POST", path, body });

  it("responds with status 500 and no reason, which is recognized as an etcd failure", async () => {
    etcd.pause();

    await assert.rejects(create("/api/v1/namespaces/shop/configmaps", configMap("one")), (error) => {
      assert.ok(error instanceof KubeError, String(error));
      assert.deepEqual([error.status, error.reason, isEtcdFailure(error)], [500, "", true], error.message);
      return true;
    });
  });

  it("is retried until the whole release is applied", async () => {
    const refusals: unknown[] = [];
    const request = async <Answer>(wanted: KubeRequest): Promise<Answer> => {
      try {
        return await server.client.request<Answer>(wanted);
      } catch (error) {
        refusals.push(error);
        throw error;
      }
    };
    const find: RealApiServer["client"]["find"] = (path, options) => server.client.find(path, options);
    const cluster = { name: "edge", client: { request, find } };
    let pauses = 0;
    const onEvent = (event: DeliveryEvent): void => {
      const isDue = event.type === "begins" || (event.type === "object" && event.object.includes("settings"));
      if (!isDue) return;
      pauses += 1;
      etcd.pause();
      setTimeout(() => {
        etcd.resume();
      }, 9000);
    };

    const { objects } = await apply(cluster, [configMap("settings"), service], { inventory, onEvent });

    assert.deepEqual(
      objects.map(({ action }) => action),
      ["created", "created"],
    );
    assert.equal(pauses, 2);
    // The client repeats these writes itself, so only the API server has counted their failures.
    const metrics = await new KubeApi(server.client).metrics();
    const failed = metrics.match(/^apiserver_request_total\{code="500".*/gm) ?? [];
    assert.match(failed.join("\n"), /resource="secrets".*verb="POST"/);
    // etcd can commit a write that has timed out, so the retry may find the inventory that the first attempt created.
    const isOwnInventory = (error: unknown): boolean =>
      error instanceof KubeError && error.serverMessage === 'secrets "inventory" already exists';
    assert.deepEqual(
      refusals.filter((error) => !isEtcdFailure(error) && !isOwnInventory(error)),
      [],
    );
    assert.equal((await remove(cluster, { inventory })).length, 2);
  });
});

function isEtcdFailure(error: unknown): boolean {
  return failureOf(error) === "etcd";
}
