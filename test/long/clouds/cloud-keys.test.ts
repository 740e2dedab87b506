import assert from "node:assert/strict";
import type { Connection } from "../../../internal/ssh/runner.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { copyState, overSsh, type StateCopy } from "../../support/secrets/leaked-state.ts";
import { SimulatedNodes } from "../../support/simulated-nodes/nodes.ts";

// The machines have a real sshd. Only Kubernetes on them is simulated.
describeLong("the SSH keys of cloud machines behind a bastion, after a new secretGeneration", () => {
  const machines = new CloudMachines("keys");
  const nodes = new SimulatedNodes(() => "127.0.0.1");
  let api: HetznerApi;
  let stack: CloudStack;
  let leaked: StateCopy;
  let servers: readonly string[];

  before(async function () {
    skipWithoutLocalMachines(this);
    api = await HetznerApi.start(machines);
    stack = await CloudStack.open("test/e2e/programs/cloud-keys", { ...api.env, ...(await nodes.start()) });
    await stack.up();
    leaked = await copyState(stack);
    servers = serverIds();
  });

  after(async () => {
    nodes.stop();
    await api.stop();
    await stack.forget();
  });

  const serverIds = (): string[] =>
    ["bastion", "cp1", "general-1"].map((name) => String(api.server(`edge-${name}`).id));
  const logIn = (connections: readonly (Connection | undefined)[]): Promise<string[]> =>
    Promise.all(connections.map((each) => overSsh(each)));
  const everywhere = (answer: string): string[] => [answer, answer, answer];

  it("keep working in the state of a run that fails on one machine", async () => {
    const worker = servers[2] ?? "";
    await machines.run(worker, "mkdir /root/.ssh/authorized_keys.new");
    await stack.set({ secretGeneration: 2 });

    const { exitCode, output } = await stack.pulumi("up", "--yes");

    await machines.run(worker, "rm -r /root/.ssh/authorized_keys.new");
    assert.notEqual(exitCode, 0, output);
    assert.deepEqual(await logIn(connectionsOf(await copyState(stack))), everywhere("in"));
  });

  it("are not revoked by the run that resumes it, because the stored nodes still had them", async () => {
    succeed(await stack.pulumi("up", "--yes"));

    assert.deepEqual(await logIn(connectionsOf(leaked)), everywhere("in"));
    assert.deepEqual(await logIn(connectionsOf(await copyState(stack))), everywhere("in"));
  });

  it("are revoked by the next run, which replaces no machine and no node", async () => {
    await stack.up();

    const rotated = await copyState(stack);
    const [before, now] = [connectionsOf(leaked), connectionsOf(rotated)];
    const withOld = (key: "privateKey" | "hostKey"): (Connection | undefined)[] =>
      now.map((each, index) => each && { ...each, [key]: before[index]?.[key] });
    assert.deepEqual(await logIn(now), everywhere("in"));
    assert.deepEqual(await logIn(withOld("privateKey")), everywhere("KEELSON_HOST_AUTH_FAILED"));
    assert.deepEqual(await logIn(withOld("hostKey")), everywhere("KEELSON_HOST_KEY_CHANGED"));
    for (const [index, each] of now.entries())
      assert.ok(!each?.hostKey?.includes(before[index]?.hostKey ?? ""));
    assert.deepEqual(
      rotated.privateKeys.filter((key) => key.includes("OPENSSH") && leaked.privateKeys.includes(key)),
      [],
    );
    assert.deepEqual([serverIds(), nodes.events], [servers, ["join general-1"]]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("do not come back with a machine that is replaced, even without the option", async () => {
    succeed(await stack.pulumi("config", "rm", "secretGeneration"));

    await stack.up("--replace", "**:Server::edge-general-1");

    const [, , worker] = connectionsOf(await copyState(stack));
    const { privateKey = "" } = leaked.workers[0]?.connection ?? {};
    assert.notEqual(serverIds()[2], servers[2]);
    assert.deepEqual(await logIn([worker, worker && { ...worker, privateKey }]), [
      "in",
      "KEELSON_HOST_AUTH_FAILED",
    ]);
  });
});

/** Those of the bastion, the control plane and the worker. */
function connectionsOf({
  hosts: [plane],
  workers: [worker],
}: StateCopy): readonly (Connection | undefined)[] {
  return [plane?.connection?.bastion, plane?.connection, worker?.connection];
}
