import assert from "node:assert/strict";
import { mock } from "node:test";
import { print, printToStderr } from "../../cli/stdio.ts";

describe("a command's output", () => {
  for (const [stream, show] of [
    ["stdout", print],
    ["stderr", printToStderr],
  ] as const)
    it(`has no control sequence from a pod's log or an event on ${stream}`, () => {
      const write = mock.method(process[stream], "write", () => true);

      show("not ready:\n\t\u001B[2Jhealthy");
      write.mock.restore();

      assert.equal(write.mock.calls[0]?.arguments[0], "not ready:\n\thealthy\n");
    });
});
