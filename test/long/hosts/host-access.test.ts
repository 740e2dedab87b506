import assert from "node:assert/strict";
import { describeLong } from "../../support/harness/long.ts";
import { EngineProject, type EngineOptions } from "../../support/engine/project.ts";
import { newLoopbackAddress, SimulatedNode } from "../../support/simulated-hosts/host.ts";
import { simulatedProvider } from "../../support/simulated-hosts/provider.ts";
import { makeKey, type SshServer, startSshServer } from "../../support/ssh/ssh-server.ts";

const program = `
import { BareMetalCluster } from "keelson/stacks";
const { cp1, w1 } = JSON.parse(process.env.HOSTS);
const registries = JSON.parse(process.env.REGISTRIES ?? "{}");
if (cp1) new BareMetalCluster("edge", { registries, controlPlane: { hosts: { cp1 } }, pools: { general: { hosts: { w1 } } } });
`;
const up = ["up", "--yes"];
const withDefaults = (value: string): string[] => [...up, "--config", `keelson:defaults=${value}`];

describeLong("access to hosts, with the real engine and simulated hosts", () => {
  const address = newLoopbackAddress();
  const keys = { login: makeKey(), host: makeKey() };
  let project: EngineProject;
  let cp1: SimulatedNode;
  let w1: SimulatedNode;
  let sshd: SshServer | undefined;

  async function restartSshd(changed: Partial<typeof keys> = {}): Promise<void> {
    const { login, host } = Object.assign(keys, changed);
    await sshd?.stop();
    sshd = await startSshServer({
      authorized: [login.publicKey],
      hostKeys: [host.privateKey],
      address,
      port: 2222,
      profile: "exit 127",
      route: (to) => (to === address ? to : undefined),
    });
  }

  function current(): EngineOptions {
    const hosts = { cp1: { address, ssh: { port: 2222, privateKey: keys.login.privateKey } }, w1: w1.args };
    return { home: "laptop", env: { HOSTS: JSON.stringify(hosts) } };
  }

  async function fails(args: readonly string[], message: RegExp, options = current()): Promise<void> {
    const { code, output } = await project.run("test", args, options);
    assert.notEqual(code, 0, output);
    assert.match(output, message);
  }

  before(async () => {
    await restartSshd();
    cp1 = await SimulatedNode.start("cp1", { machine: address });
    w1 = await SimulatedNode.start("w1");
    project = await EngineProject.create({ program, provider: await simulatedProvider() });
    await project.must("test", ["stack", "init"]);
  });

  after(async () => {
    await Promise.all([cp1.stop(), w1.stop(), sshd?.stop(), project.remove()]);
  });

  it("pins no host key in a preview", async () => {
    await project.must("test", ["preview"], current());
    await restartSshd({ host: makeKey() });

    await project.must("test", up, current());

    assert.ok(cp1.isHealthy && w1.isHealthy);
  });

  it("fails with a revoked SSH key, and repairs drift in the run that has the new one", async () => {
    const revoked = current();
    await restartSshd({ login: makeKey() });
    cp1.drift();
    w1.drift();

    await fails(up, /KEELSON_HOST_AUTH_FAILED/, revoked);
    await project.must("test", up, current());

    assert.ok(cp1.isHealthy && w1.isHealthy);
  });

  it("tolerates a dead worker even with the recommended defaults, and keeps it pending", async () => {
    await w1.setReachable(false);

    assert.match((await project.must("test", withDefaults("recommended"), current())).output, /warning: /);

    await fails(["preview", "--expect-no-changes"], /no changes were expected/);
  });

  it("sets a registry password while that worker is dead", async () => {
    const REGISTRIES = JSON.stringify({
      "registry.example": { auth: { username: "ci", password: "a-new-password" } },
    });
    const options = { ...current(), env: { ...current().env, REGISTRIES } };

    const { preview, output } = await project.must("test", up, options);

    assert.match(preview + output, /w1: its changes stay pending/);
    await project.must("test", up, current());
  });

  it("fails on a dead cluster only with the recommended defaults", async () => {
    await sshd?.stop();
    sshd = undefined;

    await fails(withDefaults("recommended"), /every cluster must be reachable/);
    assert.match((await project.must("test", withDefaults("compatible"), current())).output, /warning: /);
  });

  it("drops a dead cluster that the program no longer declares, and names the hosts to reset", async () => {
    const env = { HOSTS: "{}", PULUMI_K8S_DELETE_UNREACHABLE: "true" };

    assert.match((await project.must("test", up, { env })).output, /not reset: cp1, w1/);

    assert.deepEqual(
      (await project.resources("test")).filter(({ type }) => type.startsWith("keelson:")),
      [],
    );
  });
});
