import assert from "node:assert/strict";
import { apply } from "../../delivery/index.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isObjectUpToDate, isSameQuantity } from "../../delivery/plan/up-to-date.ts";
import { MemoryCluster } from "../support/kube/memory-cluster.ts";
import { configMap, secret } from "../support/delivery/objects.ts";
import { checkSettled, counting } from "../support/delivery/settled-contract.ts";

const inventory = { name: "inventory", namespace: "shop" };

describe("What has not changed since it was applied", () => {
  let server: MemoryCluster;

  beforeEach(() => {
    server = new MemoryCluster();
  });

  const pathOf = ({ apiVersion, kind, metadata: { name } }: KubeObject): string =>
    `${apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`}/namespaces/shop/${kind.toLowerCase()}s/${name}`;

  it("costs no request, and any change from outside is corrected", async () => {
    const edited = {
      target: { name: "edge", client: server.client },
      find: (object: KubeObject) => Promise.resolve(server.objects.get(pathOf(object))),
      replace: (object: KubeObject, manager: string) => {
        server.edit(pathOf(object), () => object, manager);
        return Promise.resolve();
      },
    };
    await checkSettled(edited, inventory, { numRuns: 60 });
  });

  it("costs a thousand objects the lists alone", async () => {
    const objects = [
      ...Array.from({ length: 998 }, (_, index) => configMap(`c${String(index)}`)),
      secret("token", { value: "1" }),
      { ...secret("texts", {}), stringData: { value: "2" } },
    ];
    await apply({ name: "edge", client: server.client }, objects, { inventory });
    const counted = counting({ name: "edge", client: server.client });

    const again = await apply(counted, objects, { inventory });
    const changed = await apply(counted, [configMap("c0", { mode: "loose" }), ...objects.slice(1)], {
      inventory,
    });

    assert.equal(again.objects.length, 1000);
    assert.equal(changed.objects.filter(({ action }) => action === "changed").length, 1);
    assert.deepEqual(
      counted.sent.map(({ path }) => path.split("/").at(-1)),
      // The object, and the release that the inventory names.
      ["c0", "inventory"],
    );
  });

  it("is sent when admission has changed a value, which managedFields does not record", async () => {
    const cluster = { name: "edge", client: server.client };
    const path = pathOf(configMap("settings"));
    await apply(cluster, [configMap("settings")], { inventory });
    const applied = server.objects.get(path);
    assert.ok(applied !== undefined);
    server.objects.set(path, { ...applied, data: { mode: "loose" } });

    await apply(cluster, [configMap("settings")], { inventory });

    assert.deepEqual(server.objects.get(path)?.["data"], { mode: "strict" });
  });

  it("does not depend on what others have put into its lists, even twice", () => {
    const item = (name: string): object => ({ name, value: "1" });
    const withItems = (...names: readonly string[]): KubeObject => ({
      ...configMap("settings", {}),
      items: names.map(item),
    });
    const own = (name: string): object => ({
      [`k:${JSON.stringify({ name })}`]: { ".": {}, "f:name": {}, "f:value": {} },
    });
    const fieldsV1 = { "f:data": {}, "f:items": { ...own("a"), ...own("b") } };
    const note = { manager: "me", operation: "Apply", apiVersion: "v1", fieldsV1 } as const;
    const isAsSent = (...names: readonly string[]): boolean => {
      const live = withItems(...names);
      const metadata = { ...live.metadata, managedFields: [note] };
      return isObjectUpToDate({ ...live, metadata }, withItems("a", "b"), "me");
    };

    assert.ok(isAsSent("a", "b"));
    assert.ok(isAsSent("theirs", "a", "theirs", "b"));
    for (const names of [["b", "a"], ["a"], ["a", "b", "a"]]) assert.ok(!isAsSent(...names), names.join());
  });

  for (const [left, right, isSame] of [
    ["1000m", "1", true],
    ["0.5Gi", "512Mi", true],
    ["1e3", "1k", true],
    [2, "2", true],
    ["0.1", "100m", true],
    ["1M", "1Mi", false],
    ["-1", "1", false],
    ["", "0", false],
    ["strict", "strict ", false],
  ] as const) {
    it(`${isSame ? "takes" : "does not take"} ${JSON.stringify(left)} for the amount ${JSON.stringify(right)}`, () => {
      assert.equal(isSameQuantity(left, right), isSame);
    });
  }
});
