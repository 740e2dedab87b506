import assert from "node:assert/strict";
import Mocha from "mocha";
import { extendTimeoutsDuringBuilds } from "../support/harness/build-timeouts.ts";

describe("extendTimeoutsDuringBuilds", () => {
  const [limit, everyMs] = [60_000, 5];

  /** Runs a hook and a test that each last for three checks, and returns how much their timeouts have grown. */
  async function extensions(isBuilding: boolean): Promise<readonly number[]> {
    let onCheck = (): void => undefined;
    const added: number[] = [];
    async function lastThreeChecks(this: Mocha.Context): Promise<void> {
      for (let count = 0; count < 3; count += 1) await new Promise<void>((resolve) => (onCheck = resolve));
      added.push(this.timeout() - limit);
    }
    const suite = new Mocha.Suite("", new Mocha.Context()).timeout(limit);
    suite.beforeAll(lastThreeChecks);
    suite.addTest(new Mocha.Test("test", lastThreeChecks));
    const runner = new Mocha.Runner(suite);
    const check = () => {
      setImmediate(onCheck);
      return Promise.resolve(isBuilding);
    };
    extendTimeoutsDuringBuilds(runner, check, everyMs);

    await new Promise((resolve) => runner.run(resolve));

    runner.dispose();
    return added;
  }

  it("gives a hook and a test the time of a build", async () => {
    assert.deepEqual(
      (await extensions(true)).map((ms) => ms >= 3 * everyMs),
      [true, true],
    );
  });

  it("keeps their timeouts while nothing is built", async () => {
    assert.deepEqual(await extensions(false), [0, 0]);
  });
});
