import assert from "node:assert/strict";
import { mock } from "node:test";
import type { KubeClient } from "../../../delivery/index.ts";
import { cacheClients } from "../../../stacks/provider/backend/client-cache.ts";

describe("Cached clients", () => {
  let opened: string[];
  let closed: string[];

  beforeEach(() => {
    opened = [];
    closed = [];
    mock.timers.enable({ apis: ["setTimeout"] });
  });

  afterEach(() => {
    mock.timers.reset();
  });

  const open = ({ kubeconfig }: { kubeconfig: string }): Promise<KubeClient> => {
    opened.push(kubeconfig);
    return Promise.resolve({
      request: <Answer>() => Promise.resolve(kubeconfig as Answer),
      find: <Answer>() => Promise.resolve(kubeconfig as Answer),
      close: () => {
        closed.push(kubeconfig);
      },
    });
  };

  it("are reused a moment later, separately for each cluster", async () => {
    const connect = cacheClients(open);

    (await connect({ kubeconfig: "a" })).close();
    const again = await connect({ kubeconfig: "a" });
    const other = await connect({ kubeconfig: "b" });

    assert.equal(await again.request({ path: "/" }), "a");
    assert.equal(await other.request({ path: "/" }), "b");
    assert.deepEqual([opened, closed], [["a", "b"], []]);
  });

  it("are not reused after the cluster's timeoutScale has changed", async () => {
    const connect = cacheClients(open);

    await connect({ kubeconfig: "a" });
    await connect({ kubeconfig: "a", timeoutScale: 3 });

    assert.deepEqual(opened, ["a", "a"]);
  });

  it("are closed after being idle, and opened again", async () => {
    const connect = cacheClients(open, 1000);
    const [first, second] = [await connect({ kubeconfig: "a" }), await connect({ kubeconfig: "a" })];

    first.close();
    first.close();
    mock.timers.tick(2000);
    assert.deepEqual(closed, []);
    second.close();
    mock.timers.tick(2000);
    await connect({ kubeconfig: "a" });

    assert.deepEqual([opened, closed], [["a", "a"], ["a"]]);
  });

  it("are opened again after a failure", async () => {
    let count = 0;
    const connect = cacheClients((access) => {
      count += 1;
      return count === 1 ? Promise.reject(new Error("no kubeconfig")) : open(access);
    });

    await assert.rejects(connect({ kubeconfig: "a" }), /no kubeconfig/);
    const client = await connect({ kubeconfig: "a" });

    assert.equal(await client.request({ path: "/" }), "a");
  });
});
