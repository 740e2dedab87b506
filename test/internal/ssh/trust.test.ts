import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { unlessDeferred } from "../../../bootstrap/core/host/defer.ts";
import { operationOn } from "../../support/bootstrap/bootstrap.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { fingerprint, parseHostKeys } from "../../../internal/ssh/host-keys.ts";
import { SshHosts } from "../../support/ssh/ssh-hosts.ts";
import { makeKey } from "../../support/ssh/ssh-server.ts";
import type { KeyPair } from "../../support/ssh/ssh-server.ts";

describe("the key of an SSH host", () => {
  const hosts = new SshHosts();

  it("is pinned by the first contact, in a file", async () => {
    const folder = await mkdtemp(join(tmpdir(), "keelson-ssh-"));
    hosts.atEnd(() => rm(folder, { recursive: true }));
    const host = makeKey();
    const { port } = await hosts.server({ hostKeys: [host.privateKey] });
    const knownHosts = join(folder, "known_hosts");
    await hosts.runner(port, {}, { knownHosts }).run("true");
    assert.equal(
      await readFile(knownHosts, "utf8"),
      `[127.0.0.1]:${port} ${host.publicKey.split(" ").slice(0, 2).join(" ")}\n`,
    );
  });

  it("is refused when it is not the pinned one, with both fingerprints", async () => {
    const [pinned, presented] = [makeKey(), makeKey()];
    const { port } = await hosts.server({ hostKeys: [presented.privateKey] });
    await assert.rejects(hosts.runner(port, { hostKey: pinned.publicKey }).run("true"), (error) => {
      assert.ok(KeelsonError.is(error));
      assert.equal(error.code, "KEELSON_HOST_KEY_CHANGED");
      for (const key of [pinned, presented])
        assert.ok(error.message.includes(fingerprintOf(key)), error.message);
      return true;
    });
  });

  it("gets no login and no command when it has changed, also from a run that goes on without the host", async () => {
    const [pinned, presented] = [makeKey(), makeKey()];
    const server = await hosts.server({ hostKeys: [presented.privateKey] });
    const runner = hosts.runner(server.port, { hostKey: pinned.publicKey });
    const said: string[] = [];
    const { operation } = operationOn([], { onDeferred: ({ message }) => said.push(message) });

    const isDone = await unlessDeferred(operation, "w1", () => runner.run("cat", { stdin: "token" }), true);

    assert.deepEqual([isDone, server.offered, server.commands], [false, [], []]);
    assert.match(said.join(), /stay pending: .*\[KEELSON_HOST_KEY_CHANGED\].*not logged in.*another machine/);
    for (const key of [pinned, presented]) assert.ok(said.join().includes(fingerprintOf(key)));
  });

  it("is refused when it changed since the first contact, and the fix names the file", async () => {
    const folder = await mkdtemp(join(tmpdir(), "keelson-ssh-"));
    hosts.atEnd(() => rm(folder, { recursive: true }));
    const knownHosts = join(folder, "known_hosts");
    const before = await hosts.server();
    await hosts.runner(before.port, {}, { knownHosts }).run("true");
    await before.stop();
    const { port } = await hosts.server({ port: before.port });
    await assert.rejects(hosts.runner(port, {}, { knownHosts }).run("true"), (error) => {
      assert.ok(KeelsonError.is(error));
      assert.equal(error.code, "KEELSON_HOST_KEY_CHANGED");
      assert.ok(error.fix.includes(knownHosts));
      return true;
    });
  });

  it("is asked for by the pinned algorithm although the host prefers another", async () => {
    const [preferred, pinned] = [makeKey(), makeKey("ecdsa")];
    const { port } = await hosts.server({ hostKeys: [preferred.privateKey, pinned.privateKey] });
    await hosts.runner(port, { hostKey: pinned.publicKey }).run("true");
  });

  it("is refused even when the host has none of the pinned kind any more", async () => {
    const { port } = await hosts.server({ hostKeys: [makeKey().privateKey] });
    await assert.rejects(hosts.runner(port, { hostKey: makeKey("ecdsa").publicKey }).run("true"), {
      code: "KEELSON_HOST_KEY_CHANGED",
    });
  });

  it("is changed on purpose by another hostKey, as the error says", async () => {
    const [before, after] = [makeKey(), makeKey()];
    const { port } = await hosts.server({ hostKeys: [after.privateKey] });
    const shared = hosts.pool();
    const declared = hosts.login(port);
    const old = shared.get("box", { ...declared, hostKey: before.publicKey });
    await assert.rejects(old.run("true"), (error) => {
      assert.ok(KeelsonError.is(error));
      const setting = `set its hostKey to "${after.publicKey}"`;
      assert.ok(error.fix.includes(`was reinstalled, ${setting}. Otherwise`), error.fix);
      return true;
    });
    await shared.get("box", { ...declared, hostKey: after.publicKey }).run("true");
  });

  it("is told with its fingerprint at the first contact, and not again", async () => {
    const host = makeKey();
    const { port } = await hosts.server({ hostKeys: [host.privateKey] });
    const told: string[] = [];
    const shared = hosts.pool({ onFirstContact: (line) => told.push(line) });
    const box = shared.get("box", hosts.login(port));
    await box.run("true");
    await box.close();
    await box.run("true");
    assert.deepEqual(told, [
      `First connection to 127.0.0.1:${port}: accepted its SSH host key ${fingerprintOf(host)} (ED25519)`,
    ]);
  });

  it("is refused at the first contact by a strict run, which says how to pin it", async () => {
    const host = makeKey("ecdsa");
    const { port } = await hosts.server({ hostKeys: [host.privateKey] });
    const strictly = { strictHostKeyChecking: "yes" } as const;
    await assert.rejects(hosts.runner(port, strictly).run("true"), (error) => {
      assert.ok(KeelsonError.is(error));
      assert.equal(error.code, "KEELSON_HOST_KEY_CHANGED");
      assert.ok(
        error.message.endsWith(
          `${fingerprintOf(host)} (ECDSA), but strict host key checking is on and no key is known for it`,
        ),
      );
      assert.ok(error.fix.startsWith('If "ssh-keygen -lf /etc/ssh/ssh_host_ecdsa_key.pub" prints the same'));
      assert.ok(error.fix.endsWith(`set its hostKey to "${host.publicKey}"`));
      return true;
    });
    await hosts.runner(port, { ...strictly, hostKey: host.publicKey }).run("true");
  });

  it("is known to a later run on another computer by what the first one pinned", async () => {
    const host = await hosts.server();
    const settings = hosts.login(host.port);
    const first = hosts.pool();
    await first.get("box", settings).run("true");
    const pins = await first.pinsOf(settings);

    const strictly = { ...settings, pins, strictHostKeyChecking: "yes" } as const;
    await hosts.pool().get("box", strictly).run("true");
    await host.stop();
    const impostor = makeKey();
    await hosts.server({ port: host.port, hostKeys: [impostor.privateKey] });

    const later = hosts.pool();
    await assert.rejects(later.get("box", { ...settings, pins }).run("true"), (error) => {
      assert.ok(KeelsonError.is(error));
      assert.match(error.message, /, but the stack's state pins SHA256:/);
      return true;
    });
    await later.forgetPins(settings);
    await later.get("box", settings).run("true");
    assert.ok((await later.pinsOf(settings)).endsWith(` ${impostor.publicKey}`));
  });

  it("is pinned and forgotten only in memory by a pool that defers pins, until it saves them", async () => {
    const folder = await mkdtemp(join(tmpdir(), "keelson-ssh-"));
    hosts.atEnd(() => rm(folder, { recursive: true }));
    const host = await hosts.server();
    const settings = hosts.login(host.port);
    const knownHosts = join(folder, "known_hosts");
    await hosts.pool({ knownHosts }).get("box", settings).run("true");
    const before = await readFile(knownHosts, "utf8");
    await host.stop();
    const reinstalled = makeKey();
    await hosts.server({ port: host.port, hostKeys: [reinstalled.privateKey] });

    const pool = hosts.pool({ knownHosts, defersPins: true });
    await pool.forgetPins(settings);
    await pool.get("box", settings).run("true");

    assert.equal(await readFile(knownHosts, "utf8"), before);
    await pool.savePins();
    assert.equal(await readFile(knownHosts, "utf8"), `[127.0.0.1]:${host.port} ${reinstalled.publicKey}\n`);
  });

  it("may be one of several", async () => {
    const host = makeKey();
    const { port } = await hosts.server({ hostKeys: [host.privateKey] });
    await hosts.runner(port, { hostKey: `${makeKey().publicKey}\n${host.publicKey}` }).run("true");
  });
});

function fingerprintOf({ publicKey }: KeyPair): string {
  const [key] = parseHostKeys(publicKey);
  assert.ok(key);
  return fingerprint(key);
}
