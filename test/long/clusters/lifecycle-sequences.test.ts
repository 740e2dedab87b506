import fc from "fast-check";
import { HardenedStack } from "../../support/hardening/hardened-stack.ts";
import { LifecycleStory, type Step, steps } from "../../support/hardening/lifecycle-story.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const chosen = process.env["KEELSON_SEED"];
const seeds = chosen === undefined ? [1, 2, 3] : [Number(chosen)];

/** Every step once and a second restore, in any order in which the snapshot precedes the restores. */
function sequenceOf(seed: number): readonly Step[] {
  const all: Step[] = [...steps, "restore the snapshot"];
  const orders = fc
    .shuffledSubarray(all, { minLength: all.length })
    .filter((order) => order.indexOf("take a snapshot") < order.indexOf("restore the snapshot"));
  return fc.sample(orders, { seed, numRuns: 1, unbiased: true })[0]!;
}

for (const seed of seeds) {
  describe(`a hardened cluster in the sequence of seed ${String(seed)}`, function () {
    this.timeout(900_000);
    this.bail(true);
    let cluster: HardenedStack;
    let story: LifecycleStory;

    before(async function () {
      skipWithoutLocalMachines(this);
      cluster = await HardenedStack.open(`story${String(seed)}`);
      story = new LifecycleStory(cluster);
      await story.create();
      await story.check();
    });

    after(() => cluster.close());

    for (const [index, step] of sequenceOf(seed).entries()) {
      it(`works after step ${String(index + 1)}: ${step}`, async () => {
        await story.take(step);

        await story.check();
      });
    }
  });
}
