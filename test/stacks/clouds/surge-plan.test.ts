import assert from "node:assert/strict";
import { planSuccessions, type PoolMachine } from "../../../stacks/clouds/surge-plan.ts";

/** `a1` is the first machine of generation `a`. `a1!` has not joined. */
const nameOf = (short: string): string => `web-${short[1]}-${short[0]?.repeat(5)}`;
const shortOf = (name: string): string => `${name.at(-1)}${name[4]}`;

function plan(wanted: string, existing: string, maxSurge = 1): readonly string[] {
  const machines = existing
    .split(" ")
    .filter(Boolean)
    .map((short): PoolMachine => ({
      name: nameOf(short),
      number: Number(short[1]),
      hasJoined: !short.endsWith("!"),
    }));
  return planSuccessions(wanted.split(" ").map(nameOf), machines, maxSurge).map(
    ({ name, replaces, after }) =>
      `${shortOf(name)} for ${shortOf(replaces)} after ${after.map(shortOf).join(" ")}`,
  );
}

describe("the replacement of a pool within maxSurge", () => {
  const cases: Readonly<Record<string, readonly [Parameters<typeof plan>, readonly string[]]>> = {
    "creates a new pool at once": [["a1 a2 a3", ""], []],
    "grows a pool at once": [["a1 a2 a3 a4", "a1"], []],
    "needs no takeover for a single machine": [["b1", "a1"], []],
    "deletes each old machine after one more new one serves": [
      ["b1 b2 b3", "a3 a1 a2"],
      ["b2 for a1 after b1", "b3 for a2 after b1 b2"],
    ],
    "works on two machines at a time with two spare ones": [
      ["b1 b2 b3 b4 b5", "a1 a2 a3 a4 a5", 2],
      ["b3 for a1 after b1 b2", "b4 for a2 after b1 b2", "b5 for a3 after b1 b2 b3"],
    ],
    "resumes without another spare machine": [["b1 b2 b3", "b1 b2 a2 a3"], ["b3 for a2 after b1 b2"]],
    "goes on with the oldest generation if the size changes again": [
      ["a1 a2 a3", "b1 c1 c2 c3"],
      ["a1 for c1 after ", "a2 for c2 after a1", "a3 for c3 after a1 a2"],
    ],
    "first replaces a machine that never joined": [
      ["a1 a2 a3", "b1! c1 c2 c3"],
      ["a1 for b1 after ", "a2 for c1 after a1", "a3 for c2 after a1 a2"],
    ],
    "returns to the former size": [["a1 a2 a3", "b1 b2 a2 a3"], ["a1 for b1 after a2 a3"]],
    "adds no machine to a pool that also shrinks": [
      ["b1 b2", "a1 a2 a3 a4"],
      ["b1 for a1 after ", "b2 for a2 after b1"],
    ],
  };
  for (const [what, [given, expected]] of Object.entries(cases)) {
    it(what, () => {
      assert.deepEqual(plan(...given), expected);
    });
  }
});
