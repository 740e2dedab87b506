import assert from "node:assert/strict";
import { recordPath } from "../../../fleet/store/stack-records.ts";
import { cacheRollouts } from "../../../stacks/provider/rollout-cache.ts";

describe("cacheRollouts", () => {
  const [rollout, offer] = [
    recordPath("shop/prod", "rollouts", "web"),
    recordPath("shop/prod", "apps", "web"),
  ];

  const unused = () => Promise.reject(new Error("not called"));

  /** Each read of the store behind the cache returns its number. */
  const reader = (failing = 0) => {
    let reads = 0;
    const readRecord = () =>
      ++reads === failing ? Promise.reject(new Error("down")) : Promise.resolve(reads);
    const open = cacheRollouts(() => Promise.resolve({ readRecord, get: unused, listRecords: unused }));
    const { signal } = new AbortController();
    return async (name: string, store = "s3://a") => (await open(store, { signal })).readRecord(name);
  };

  it("reads a rollout once for each store", async () => {
    const read = reader();

    assert.deepEqual(await Promise.all([read(rollout), read(rollout), read(rollout, "s3://b")]), [1, 1, 2]);
  });

  it("reads an offer each time, because the program writes it during the run", async () => {
    const read = reader();

    assert.deepEqual([await read(offer), await read(offer)], [1, 2]);
  });

  it("reads a rollout again after a failure", async () => {
    const read = reader(1);

    await assert.rejects(read(rollout), /down/);
    assert.equal(await read(rollout), 2);
  });
});
