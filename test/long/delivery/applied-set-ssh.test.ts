import assert from "node:assert/strict";
import { stateDirectory } from "../../../stacks/state/state-folder.ts";
import type { FleetSettings } from "../../e2e/programs/fleet/index.ts";
import { succeed } from "../../support/harness/command.ts";
import { FleetStack } from "../../support/fleet/fleet-stack.ts";
import { describeLong } from "../../support/harness/long.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";
import { makeKey, type SshServer, startSshServer } from "../../support/ssh/ssh-server.ts";

describeLong('The "set" engine behind a bastion, with Pulumi and a real API server', () => {
  const key = makeKey();
  const hostKey = makeKey();
  let fleet: FleetStack;
  let bastion: SshServer;
  let host: SshServer;

  before(async () => {
    const options = { authorized: [key.publicKey], hostKeys: [hostKey.privateKey] };
    [bastion, host] = await Promise.all([startSshServer(options), startSshServer(options)]);
    fleet = await FleetStack.open("ssh", "eu1");
    // The address in the kubeconfig no longer works.
    fleet.member("eu1").way.off();
  });

  after(async () => {
    await Promise.all([fleet.close(), bastion.stop(), host.stop()]);
  });

  function settings(privateKey = key.privateKey): Partial<FleetSettings> {
    const login = { address: "127.0.0.1", privateKey, hostKey: hostKey.publicKey };
    const connection = { ...login, port: host.port, bastion: { ...login, port: bastion.port } };
    const apiPort = Number(new URL(fleet.member("eu1").server.access.url).port);
    return {
      ssh: { apiPort, hosts: { cp1: { nodeAddress: "127.0.0.1", connection } } },
      // oxlint-disable-next-line typescript/no-deprecated -- the old name must keep working
      set: { wait: true },
    };
  }

  it("applies the app and waits for it, and stores the SSH key only in encrypted form", async () => {
    succeed(await fleet.up(settings()));

    assert.equal(await fleet.image("eu1"), "ghcr.io/acme/web:1");
    assert.ok(bastion.connections() > 0);
    assert.deepEqual(await findSecret(key.privateKey.split("\n")[3] ?? "", [stateDirectory()]), []);
    succeed(await fleet.pulumi(["preview", "--expect-no-changes"], settings()));
  });

  it("fails every run for as long as the pods do not become ready", async () => {
    const broken = { ...settings(), image: "ghcr.io/acme/broken:1", set: { wait: true, timeoutSeconds: 2 } };

    for (const { exitCode, output } of [await fleet.up(broken), await fleet.up(broken)]) {
      assert.notEqual(exitCode, 0);
      assert.match(output, /to become ready .*Deployment shop\/web|Deployment shop\/web is still not ready/u);
    }
  });

  it("fails if the login is rejected, instead of calling the cluster unreachable", async () => {
    const { exitCode, output } = await fleet.up(settings(makeKey().privateKey));

    assert.notEqual(exitCode, 0);
    assert.match(output, /KEELSON_HOST_AUTH_FAILED/u);
  });

  it("recovers with the right key, and removes the app", async () => {
    succeed(await fleet.up(settings()));
    succeed(await fleet.pulumi(["destroy", "--yes"], settings()));

    assert.equal(await fleet.image("eu1"), undefined);
  });
});
