import assert from "node:assert/strict";
import { mock } from "node:test";
import { exitCodeOfStack } from "../../cli/fleet/exit-code.ts";
import { messageOf } from "../../internal/errors.ts";

describe("The exit code of a fleet command whose last update has failed", () => {
  const rows: readonly (readonly [string, number, string[] | undefined, string[], string])[] = [
    ["another resource", 0, undefined, ["shop"], "error"],
    ["another resource, before an approval", 2, undefined, [], "2 with a warning"],
    ["a set that the rollout has reported", 2, ["eu1/shop"], [], "2"],
    ["a removal that an earlier rollout has left", 0, ["eu1/shop"], ["shop"], "error"],
    ["a removal from an unreachable cluster", 0, ["dead/shop", "dead/cart"], [], "4 with a warning"],
    ["another app", 0, ["eu1/cart"], [], "error"],
    ["an app that the command does not name", 0, ["eu1/cart"], ["shop"], "0 with a warning"],
  ];
  for (const [title, ofRollouts, sets, apps, expected] of rows) {
    it(`is "${expected}" for ${title}`, async () => {
      const areUnreachable = (names: readonly string[]): Promise<boolean> =>
        Promise.resolve(names.every((name) => name.startsWith("dead/")));
      const fleet = { lastFailure: { app: "shop", message: "error", sets }, areUnreachable };
      const stderr = mock.method(process.stderr, "write", () => true).mock;

      const result = await exitCodeOfStack(ofRollouts, fleet, apps).catch(messageOf);
      stderr.restore();

      assert.equal(`${result}${stderr.callCount() > 0 ? " with a warning" : ""}`, expected);
    });
  }
});
