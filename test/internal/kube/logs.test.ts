import assert from "node:assert/strict";
import { KubeApi } from "../../../internal/kube/api.ts";
import { kubeClient } from "../../../internal/kube/client.ts";
import { startApiServer } from "../../support/kube/api-server.ts";

describe("A container's log", () => {
  it("is returned as text even if it is valid JSON", async () => {
    const server = await startApiServer(() => ({ status: 200, body: [{ Endpoint: "etcd-0" }] }));
    const client = await kubeClient({ kubeconfig: server.kubeconfig });

    try {
      assert.equal(
        await new KubeApi(client).logs({ namespace: "shop", name: "web" }, "web", 1),
        '[{"Endpoint":"etcd-0"}]',
      );
    } finally {
      client.close();
      await server.stop();
    }
  });
});
