import assert from "node:assert/strict";
import { apply, readHealth, type TargetCluster } from "../../delivery/index.ts";
import { MemoryCluster } from "../support/kube/memory-cluster.ts";

const inventory = { name: "shop", namespace: "shop" };

describe("The discovery of a set's custom kinds", () => {
  it("is not repeated by later reads of the same cluster", async () => {
    const { target, discovered } = await clusterWith("widgets");

    const { objects } = await readHealth(target, { inventory });

    assert.deepEqual([objects.length, discovered], [1, []]);
  });

  it("is repeated once the cluster serves a kind at another path", async () => {
    await clusterWith("widgets");
    const { target } = await clusterWith("gadgets");

    const { objects } = await readHealth(target, { inventory });

    assert.equal(objects.length, 1);
  });
});

/** A cluster whose set of one Widget has been read once, and the discovery requests since then. */
async function clusterWith(plural: string): Promise<{ target: TargetCluster; discovered: string[] }> {
  const { client } = new MemoryCluster({
    "/apis/example.org/v1": { [plural]: { kind: "Widget", namespaced: true } },
  });
  const target = { name: "edge", client };
  await apply(target, [{ apiVersion: "example.org/v1", kind: "Widget", metadata: { name: "one" } }], {
    inventory,
  });
  await readHealth(target, { inventory });
  const discovered: string[] = [];
  const find: typeof client.find = (path) => {
    if (path.startsWith("/apis/")) discovered.push(path);
    return client.find(path);
  };
  return { target: { ...target, client: { ...client, find } }, discovered };
}
