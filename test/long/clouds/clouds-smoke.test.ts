import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { emulatedClouds } from "../../support/clouds/emulated-clouds.ts";
import { LoopbackMachines } from "../../support/clouds/loopback-machines.ts";
import type { Machines } from "../../support/clouds/machines.ts";
import { type CommandResult, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { runScript } from "../../support/engine/pulumi-cli.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

/** Machines on which nothing ever listens, so that no cluster is installed on this computer. */
class SilentMachines extends LoopbackMachines {
  onBegin = (): void => undefined;

  override begin(): Promise<string> {
    this.onBegin();
    return Promise.resolve("127.0.3.1");
  }
}

for (const cloud of emulatedClouds) {
  describeLong(`the smoke test on an emulated ${cloud.name}`, () => {
    let child: ChildProcess | undefined;

    /** Also checks that it leaves nothing. */
    async function smoke(
      machines: Machines,
      flags: readonly string[],
      state = {},
    ): Promise<CommandResult & { readonly peak: number }> {
      const { api, env } = await cloud.start(machines);
      Object.assign(api, state);
      const PATH = [join(import.meta.dirname, "../../support/clouds/bin"), env["PATH"], process.env["PATH"]]
        .filter(Boolean)
        .join(":");
      const args = [
        cloud.name,
        "--args",
        '{"sshFrom":["10.128.0.0/10"]}',
        "--image",
        "keelson.dev/demo:1",
        ...flags,
      ];
      try {
        const when = { isDue: () => true, act: (started: ChildProcess) => void (child = started) };
        const result = await runScript("smoke.ts", args, { env: { ...env, PATH }, when });
        assert.deepEqual(api.list(), [], result.output);
        return { ...result, peak: api.peak };
      } finally {
        await api.stop();
      }
    }

    it("says what it would create and cost, and creates nothing without consent", async () => {
      const { exitCode, output, peak } = await smoke(new SilentMachines(), []);

      assert.match(output, /2 machines[^]*1 load balancer[^]*Estimated cost[^]*Nothing was created/);
      assert.deepEqual([exitCode, peak], [1, 0]);
    });

    it("cleans up after a failure", async () => {
      const { exitCode, output } = await smoke(new SilentMachines(), ["--yes"], { quota: 0 });

      assert.match(output, /quota of the cloud account is exhausted[^]*are deleted\. The test did not pass/);
      assert.equal(exitCode, 1);
    });

    it("cleans up after Ctrl-C", async () => {
      const machines = new SilentMachines();
      machines.onBegin = () => void child?.kill("SIGINT");

      const { exitCode, output, peak } = await smoke(machines, ["--yes"]);

      assert.equal(exitCode, 130, output);
      assert.ok(peak > 0);
    });

    it("passes on local machines, and cleans up", async function () {
      skipWithoutLocalMachines(this);

      const { output } = succeed(await smoke(new CloudMachines(`smoke-${cloud.name}`), ["--yes"]));

      assert.match(output, /The test passed/);
    });
  });
}
