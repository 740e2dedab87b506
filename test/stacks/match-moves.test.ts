import assert from "node:assert/strict";
import { matchMoves } from "../../stacks/guard/match-moves.ts";

describe("matchMoves", () => {
  const lost = ["shop/db", "old/legacy", "test/legacy"].map((id) => ({ id, chart: "postgres" }));

  for (const [title, gained, expected] of [
    ["takes only the release with the same namespace and name", { id: "old/legacy" }, ["old/legacy"]],
    ["takes the release with the same name in another namespace", { id: "new/db" }, ["shop/db"]],
    ["takes every release of the chart if none has the name", { id: "new/main" }, lost.map(({ id }) => id)],
    ["takes none of another chart", { id: "shop/db", chart: "redis" }, []],
  ] as const) {
    it(title, () => {
      const moved = matchMoves(lost, [{ chart: "postgres", ...gained }]);

      assert.deepEqual(
        [...moved].map(({ id }) => id),
        expected,
      );
    });
  }
});
