import assert from "node:assert/strict";
import { runForSteps } from "../../cli/fleet/pulumi/engine-steps.ts";

async function updateThatPrints(stderr: string, exitCode = 255): Promise<string | undefined> {
  const { failure } = await runForSteps({ stream: () => Promise.resolve({ exitCode, stderr }) }, ["up"]);
  return failure?.message;
}

describe("A wave whose update fails", () => {
  for (const stderr of [
    "error: the stack is currently locked by 1 lock(s).",
    "error: [409] Conflict: Another update is currently in progress.",
    "error: pulumi service: request rate-limit exceeded",
    "error: getting stack tags: [503] Service Unavailable",
    "error: this command requires logging in; try running `pulumi login` first",
  ]) {
    it(`is not a failed release after "${stderr}"`, async () => {
      await assert.rejects(updateThatPrints(stderr), {
        code: stderr.includes("currently") ? "KEELSON_LOCKED" : "KEELSON_COMMAND_FAILED",
      });
    });
  }

  it("is not a failed release if Pulumi was killed", async () => {
    await assert.rejects(updateThatPrints("", 137), /ended by signal 9/);
  });

  it("starts its reason with the program's output and the errors, and not with notes about resources", async () => {
    const urnOf = (type: string): string => `urn:pulumi:prod::shop::${type}::shop`;
    const diagnostics = [
      { urn: urnOf("keelson:index:Workload"), severity: "info", message: "The volume starts empty" },
      { urn: urnOf("pulumi:pulumi:Stack"), severity: "info#err", message: "SyntaxError" },
    ];

    const { failure } = await runForSteps(
      {
        stream(_args, onLine) {
          for (const diagnosticEvent of diagnostics) onLine(JSON.stringify({ diagnosticEvent }));
          return Promise.resolve({ exitCode: 255, stderr: "" });
        },
      },
      ["up"],
    );

    assert.equal(failure?.message, 'Cannot run "pulumi up": SyntaxError');
  });

  it("is a failed release if a cluster reported the conflict", async () => {
    assert.match(
      String(await updateThatPrints('error: Cannot apply Service "web": 409 Conflict')),
      /Cannot apply/,
    );
  });
});
