import assert from "node:assert/strict";
import { awaitAddresses } from "../../../stacks/provider/apps/set-services.ts";
import { MemoryCluster } from "../../support/kube/memory-cluster.ts";

describe("The wait for a load balancer's address", () => {
  const moved = { addressPool: ["10.0.1.0/28", "fd00::/16"] };
  const movedIpv6 = { addressPool: ["10.0.0.0/16", "fd00:2::/124"] };
  for (const [pool, expected, change, ofSet, ofService] of [
    ["platform", "10.0.1.5", "the platform's pool has moved", moved, {}],
    ["platform", "10.0.1.5", "only the IPv6 range has moved", movedIpv6, {}],
    ["own", "10.0.0.5", "the platform's pool has moved", moved, {}],
    ["platform", "10.0.1.5", "that address was chosen", {}, { loadBalancerIP: "10.0.1.5" }],
  ] as const)
    it(`ends with ${expected} for a Service of pool "${pool}", after ${change}`, async () => {
      const cluster = new MemoryCluster();
      const path = "/api/v1/namespaces/shop/services/web";
      const annotations = { "metallb.io/ip-allocated-from-pool": pool };
      const metadata = { name: "web", namespace: "shop", annotations };
      const service = {
        apiVersion: "v1",
        kind: "Service",
        metadata,
        spec: { type: "LoadBalancer", ...ofService },
      };
      const addresses = [
        ["10.0.0.5", "fd00:1::5"],
        ["10.0.1.5", "fd00:2::5"],
      ];
      const find = (): ReturnType<typeof cluster.client.find> => {
        const status = { loadBalancer: { ingress: addresses.shift()?.map((ip) => ({ ip })) } };
        cluster.objects.set(path, { ...service, status });
        return cluster.client.find(path);
      };
      const call = { operation: { log: () => undefined, signal: new AbortController().signal } };
      const inputs = { inventory: { namespace: "shop" }, wait: true, ...ofSet };

      const services = await awaitAddresses(
        call as never,
        { ...cluster.client, find } as never,
        [service],
        inputs as never,
      );

      assert.equal(services["web"]?.loadBalancer, expected);
    });

  it("fails if a Service keeps another address than the chosen one", async () => {
    const cluster = new MemoryCluster();
    const annotations = { "metallb.io/ip-allocated-from-pool": "platform" };
    const service = {
      apiVersion: "v1",
      kind: "Service",
      metadata: { name: "web", namespace: "shop", annotations },
      spec: { type: "LoadBalancer", loadBalancerIP: "10.0.1.5" },
      status: { loadBalancer: { ingress: [{ ip: "10.0.0.5" }] } },
    };
    cluster.objects.set("/api/v1/namespaces/shop/services/web", service);
    const call = { operation: { log: () => undefined, signal: new AbortController().signal } };
    const inputs = { inventory: { namespace: "shop" }, wait: true, timeoutSeconds: 0.1 };

    const waited = awaitAddresses(call as never, cluster.client, [service], inputs as never);

    await assert.rejects(waited, { code: "KEELSON_TIMEOUT", message: /address for Service "web"/ });
  });
});
