import assert from "node:assert/strict";
import { Secret, WebService } from "../../../constructs/index.ts";
import type { WorkloadArgs } from "../../../stacks/components/workloads/workload.ts";
import {
  comparableDigest,
  possiblyStaleObjects,
} from "../../../stacks/components/workloads/objects-engine/interrupted-run.ts";
import { type MockedEngine, mockEngine } from "../../support/engine/mocked-engine.ts";
import { deployMocked, mockedCluster, web } from "../../support/engine/mocked-workload.ts";

describe("An interrupted run", () => {
  const good = { web: "a", config: "b" };
  const bad = { run: "2", objects: { web: "x", config: "b" } };

  it("leaves in doubt what it was to change, once the program is another one", () => {
    assert.deepEqual(possiblyStaleObjects(good, { last: bad, finished: "1" }), new Set(["web"]));
  });

  it("leaves nothing in doubt that the engine goes on with by itself, or that is new", () => {
    assert.deepEqual(possiblyStaleObjects(bad.objects, { last: bad, finished: "1" }), new Set());
    assert.deepEqual(
      possiblyStaleObjects({ ...bad.objects, more: "c" }, { last: bad, finished: "1" }),
      new Set(),
    );
  });

  it("leaves objects uncertain if no digest distinguishes them, or if they were uncertain before", () => {
    const last = { run: "3", objects: { web: "", config: "b" } };
    assert.deepEqual(
      possiblyStaleObjects({ web: "", config: "b" }, { last, finished: "1" }),
      new Set(["web"]),
    );
    assert.deepEqual(possiblyStaleObjects(good, { last, finished: "1" }), new Set(["web"]));
  });

  it("is not assumed if the last run completed, or if none is recorded", () => {
    assert.deepEqual(possiblyStaleObjects(good, { last: bad, finished: "2" }), new Set());
    for (const last of [undefined, {}, { run: "2" }, "?"])
      assert.deepEqual(possiblyStaleObjects(good, { last, finished: undefined }), new Set());
  });

  it("is not told by a digest of a secret", () => {
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "a" }, stringData: { pin: "1234" } };
    assert.equal(comparableDigest(secret), "");
  });

  describe("before this one", () => {
    let engine: MockedEngine;

    afterEach(() => {
      engine.close();
    });

    const app: WorkloadArgs["app"] = (chart) => {
      new WebService(chart, "web", web);
      new Secret(chart, "login", { data: { user: "shop" } });
    };
    const deploy = async (finished: string): Promise<readonly string[]> => {
      const objects = { "edge/shop/Deployment/shop/web": "of a bad release" };
      engine = await mockEngine({
        remembered: {
          "keelson:index:StartedRun": { run: "2", objects },
          "keelson:index:Workload": { run: finished },
        },
      });
      await deployMocked("shop", { engine: "objects", clusters: [mockedCluster("edge")], app });
      return engine
        .objects()
        .filter(({ inputs }) => (inputs["metadata"] as { selfLink?: string }).selfLink !== undefined)
        .map(({ name }) => name);
    };

    it("makes the engine apply again what is in doubt, although the program says what it said before", async () => {
      assert.deepEqual(await deploy("1"), ["edge/shop/Deployment/shop/web"]);
    });

    it("is of no matter once one came to its end", async () => {
      assert.deepEqual(await deploy("2"), []);
    });
  });
});
