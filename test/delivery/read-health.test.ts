import assert from "node:assert/strict";
import { releaseCheck } from "../../delivery/health/release-check.ts";
import { type SetHealth, waitForHealth } from "../../delivery/index.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { AppCluster, inventory } from "../support/delivery/app-cluster.ts";
import { web } from "../support/delivery/app-objects.ts";
import { configMap, job, rolledOut, widgetDefinition } from "../support/delivery/objects.ts";

describe("Waiting for the health of an app", () => {
  let cluster: AppCluster;

  const health = (): Promise<SetHealth> => waitForHealth(cluster.target, { inventory, deadlineMs: 1 });

  beforeEach(() => {
    cluster = new AppCluster();
  });

  for (const [what, object, state] of [
    ["a ready Deployment", web("web:1"), "healthy"],
    ["an unfinished rollout", web("slow"), "progressing"],
    ["a failed rollout", web("broken"), "failed"],
    ["a suspended Job", job("later", "slow", { suspend: true }), "progressing"],
  ] as const) {
    it(`reports ${what} as ${state}`, async () => {
      await cluster.apply([object]);

      assert.equal((await health()).state, state);
    });
  }

  it("does not report an app as healthy while an object is terminating", async () => {
    await cluster.apply([configMap("settings")]);
    cluster.change(configMap("settings"), { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } });

    assert.deepEqual((await health()).reasons, [
      "ConfigMap shop/settings is Terminating: it is being deleted",
    ]);
  });

  const polls = {
    waitForHealth: () => waitForHealth(cluster.target, { inventory, deadlineMs: 600_000 }),
    async releaseCheck() {
      const check = releaseCheck(cluster.target, { inventory });
      await check();
      await check();
    },
  };
  for (const [name, poll] of Object.entries(polls))
    it(`reads the schemas of unchanged CRDs only once in ${name}`, async () => {
      const lists: string[] = [];
      await cluster.apply([widgetDefinition(), web("slow")]);
      cluster.intercept = ({ path, headers }) => {
        if (!path.endsWith("/customresourcedefinitions")) return undefined;
        lists.push(headers.accept?.includes("PartialObjectMetadata") === true ? "metadata" : "whole");
        if (lists.length === 2) cluster.change(web("slow"), { status: rolledOut(1) });
        return undefined;
      };

      await poll();

      assert.deepEqual(lists.slice(0, 2), ["whole", "metadata"]);
    });

  it("fails if RBAC hides the objects", async () => {
    await cluster.apply([web("web:1")]);
    cluster.refuse(/GET .*\/deployments$/u);

    await assert.rejects(health(), { status: 403 });
  });

  it("fails if the cluster never responds", async () => {
    cluster.intercept = () => {
      throw new KeelsonError("KEELSON_API_UNAVAILABLE", "connection refused");
    };

    await assert.rejects(health(), /the API server is unreachable/u);
  });
});
