import assert from "node:assert/strict";
import { poolsIn } from "../../../cli/autoscale/pools.ts";
import { poolCountsVariable } from "../../../stacks/state/pool-counts.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";

describeLong("the count of an autoscaled pool, with the real Pulumi engine", () => {
  let stack: CloudStack;
  const recorded = async (): Promise<unknown> =>
    poolsIn(succeed(await stack.pulumi("stack", "export")).stdout).map(({ name, count, isUnfinished }) => ({
      name,
      count,
      isUnfinished,
    }));

  before(async () => {
    stack = await CloudStack.open("test/e2e/programs/pool-count", {});
  });

  after(() => stack.forget());

  it("is the minimum in a new stack", async () => {
    assert.match((await stack.up()).output, /count: 1\b/);
  });

  it("is kept by later updates once the autoscaler has set it", async () => {
    const env = { [poolCountsVariable]: '{"edge/general":4}' };
    succeed(await pulumiStack("pool-count", "test")(["up", "--yes"], { env }));

    await stack.up();

    // This program declares no workers.
    assert.deepEqual(await recorded(), [{ name: "general", count: 4, isUnfinished: true }]);
  });

  it("follows a range that is narrowed", async () => {
    await stack.up("--config", "max=2");

    assert.equal(await stack.output("count"), 2);
  });
});
