import assert from "node:assert/strict";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { LoopbackMachines } from "../../support/clouds/loopback-machines.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

describeLong("the forced replacement of a control plane's cloud machines", () => {
  let api: HetznerApi;
  let stack: CloudStack;
  const up = ["up", "--yes", skipPreview({ because: "the update must refuse by itself" })];
  const first = "**:Server::edge-cp1";
  const servers = (): string[] => api.list().filter((name) => name.startsWith("servers/"));

  async function assertRefused(...args: readonly string[]): Promise<void> {
    const before = servers();

    const { exitCode, output } = await stack.pulumi(...args);

    assert.notEqual(exitCode, 0, output);
    assert.match(output, /etcd would lose its/);
    assert.deepEqual(
      before.filter((name) => !servers().includes(name)),
      [],
    );
  }

  before(async function () {
    if (process.getuid?.() !== 0) skipBecause(this, "needs root, for port 22 of the loopback");
    api = await HetznerApi.start(new LoopbackMachines());
    stack = await CloudStack.open("test/e2e/programs/cloud-replaced", api.env);
    await stack.up();
  });

  after(async () => {
    await api.stop();
    await stack.forget();
  });

  it("is refused in the preview for the only one", () => assertRefused("preview", "--target-replace", first));

  it("is refused without a preview where the old machine is deleted first", () =>
    assertRefused(...up, "--run-program", "--replace", first, "--config", "deleteFirst=true"));

  it("works for one of three, and is refused for all", async () => {
    await stack.up("--config", "count=3");
    const { id } = api.server("edge-cp1");

    await stack.up("--replace", first);

    assert.notEqual(api.server("edge-cp1").id, id);
    await assertRefused("preview", "--replace", "**:Server::*");
  });

  it("does not keep the control plane from shrinking", async () => {
    await stack.up("--config", "count=1");

    assert.equal(servers().length, 1);
  });

  it("keeps the old machine without a preview where the new one is created first", () =>
    assertRefused(...up, "--target-replace", first, "--config", "deleteFirst=false"));

  it("does not keep the cluster from being destroyed", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual(api.list(), []);
  });
});
