import assert from "node:assert/strict";
import { awaitAddresses } from "../../../stacks/provider/apps/set-services.ts";
import { MemoryCluster } from "../../support/kube/memory-cluster.ts";

describe("The wait for a load balancer's address", () => {
  for (const [pool, expected] of [
    ["platform", "10.0.1.5"],
    ["own", "10.0.0.5"],
  ] as const)
    it(`ends with ${expected} for a Service of pool "${pool}", after the platform's pool has moved`, async () => {
      const cluster = new MemoryCluster();
      const path = "/api/v1/namespaces/shop/services/web";
      const annotations = { "metallb.io/ip-allocated-from-pool": pool };
      const metadata = { name: "web", namespace: "shop", annotations };
      const service = { apiVersion: "v1", kind: "Service", metadata, spec: { type: "LoadBalancer" } };
      const addresses = ["10.0.0.5", "10.0.1.5"];
      const find = (): ReturnType<typeof cluster.client.find> => {
        const status = { loadBalancer: { ingress: [{ ip: addresses.shift() }] } };
        cluster.objects.set(path, { ...service, status });
        return cluster.client.find(path);
      };
      const call = { operation: { log: () => undefined, signal: new AbortController().signal } };
      const inputs = { inventory: { namespace: "shop" }, wait: true, addressPool: ["10.0.1.0/28"] };

      const services = await awaitAddresses(
        call as never,
        { ...cluster.client, find } as never,
        [service],
        inputs as never,
      );

      assert.equal(services["web"]?.loadBalancer, expected);
    });
});
