import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { generateKeyPairSync } from "node:crypto";
import { createServer } from "node:net";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KeelsonError } from "../../../internal/errors.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { droppingPort } from "../../support/ssh/dropping-port.ts";
import { listingAgent } from "../../support/ssh/ssh-agent.ts";
import { SshHosts } from "../../support/ssh/ssh-hosts.ts";
import { makeKey, startSshServer } from "../../support/ssh/ssh-server.ts";

describe("an SSH host", () => {
  const hosts = new SshHosts();

  describe("a login", () => {
    it("fails by name when the host does not know the key", async () => {
      const { port } = await hosts.server();
      await assert.rejects(
        hosts.runner(port, { privateKey: makeKey().privateKey, user: "admin" }).run("true"),
        {
          code: "KEELSON_HOST_AUTH_FAILED",
          message: `Cannot log in to 127.0.0.1:${port} as "admin": the host accepts none of the keys that were offered`,
        },
      );
    });

    it("says that a key is no key, without showing it", async () => {
      const { port } = await hosts.server();
      await assert.rejects(hosts.runner(port, { privateKey: "nonsense-key" }).run("true"), (error) => {
        assert.ok(KeelsonError.is(error));
        assert.equal(error.code, "KEELSON_HOST_AUTH_FAILED");
        assert.ok(!error.message.includes("nonsense-key"));
        return true;
      });
    });

    it("says of a key that is encrypted what is missing", async () => {
      const { port } = await hosts.server();
      const text = generateKeyPairSync("rsa", {
        modulusLength: 2048,
        publicKeyEncoding: { type: "spki", format: "pem" },
        privateKeyEncoding: { type: "pkcs1", format: "pem", cipher: "aes-256-cbc", passphrase: "sesame" },
      }).privateKey;
      for (const [given, reason] of [
        [{}, "it is encrypted, and no passphrase is given"],
        [{ passphrase: "barley" }, "its passphrase is wrong, or it is damaged"],
      ] as const) {
        await assert.rejects(
          hosts.runner(port, { privateKey: text, ...given }).run("true"),
          (error: Error) => {
            assert.ok(error.message.endsWith(`: the private key cannot be used: ${reason}`), error.message);
            return true;
          },
        );
      }
    });

    for (const [title, wants, reason] of [
      [
        "wants a second factor",
        { left: ["keyboard-interactive"], besides: true },
        /: the host accepts the key but requires a second factor: a code or a password/,
      ],
      [
        "takes passwords alone",
        { left: ["password"] },
        /: the host does not accept public keys, only a password$/,
      ],
    ] as const) {
      it(`fails by name where a host ${title}`, async () => {
        const { port } = await hosts.server({ wants });
        await assert.rejects(hosts.runner(port).run("true"), reason);
      });
    }

    for (const [title, types, reason] of [
      [
        "only keys of FIDO tokens",
        ["sk-ssh-ed25519@openssh.com"],
        /: the SSH agent holds only FIDO security keys/,
      ],
      ["no key", [], /: the SSH agent holds no key$/],
    ] as const) {
      it(`fails by name where the agent has ${title}`, async () => {
        const { port } = await hosts.server();
        const agent = await listingAgent(types);
        hosts.atEnd(agent.stop);
        const box = hosts.pool({ agent: agent.socket }).get("box", { address: "127.0.0.1", port });
        await assert.rejects(box.run("true"), reason);
      });
    }

    it("needs a key or an agent", async () => {
      const { port } = await hosts.server();
      await assert.rejects(
        hosts.pool().get("box", { address: "127.0.0.1", port }).run("true"),
        /no privateKey is set and no SSH agent is running$/,
      );
    });
  });

  describe("that does not answer", () => {
    it("is unreachable, with its address and the cause", async () => {
      const { port, stop } = await startSshServer({ authorized: [] });
      await stop();
      await assert.rejects(hosts.runner(port, {}, { dialDeadlineMs: 500 }).run("true"), (error) => {
        assert.ok(KeelsonError.is(error));
        assert.equal(error.code, "KEELSON_HOST_UNREACHABLE");
        assert.match(error.message, new RegExp(`^Cannot reach 127\\.0\\.0\\.1:${port}: connection refused`));
        return true;
      });
    });

    it("is not retried if it drops all packets", async () => {
      const { port, stop } = await droppingPort();
      hosts.atEnd(stop);
      let attempts = 0;
      const pool = new SshPool({ beforeDial: () => Promise.resolve(void (attempts += 1)) });
      const runner = pool.get("box", { address: "127.0.0.1", port, privateKey: makeKey().privateKey });

      await assert.rejects(runner.run("true"), { code: "KEELSON_HOST_UNREACHABLE", message: /timed out/ });

      assert.equal(attempts, 1);
    });

    it("is waited for only once, and used when it is back", async () => {
      const { port, stop } = await startSshServer({ authorized: [] });
      await stop();
      let attempts = 0;
      const beforeDial = (): Promise<void> => Promise.resolve(void (attempts += 1));
      const runner = hosts.runner(port, {}, { dialDeadlineMs: 2000, beforeDial });
      await assert.rejects(runner.run("true"));
      attempts = 0;

      await assert.rejects(runner.run("true"), { code: "KEELSON_HOST_UNREACHABLE" });

      assert.equal(attempts, 1);
      await hosts.server({ port });
      await runner.run("true");
    });

    it("is unreachable when it accepts and stays silent", async () => {
      const silent = createServer((socket) => socket.resume().on("error", () => undefined));
      await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
      hosts.atEnd(() => new Promise((resolve) => silent.close(resolve)));
      const { port } = silent.address() as AddressInfo;
      await assert.rejects(hosts.runner(port, {}, { dialDeadlineMs: 300 }).run("true"), {
        code: "KEELSON_HOST_UNREACHABLE",
      });
    });

    for (const said of ["Exceeded MaxStartups", "Not allowed at this time"]) {
      it(`is unreachable with sshd's own words: ${said}`, async () => {
        let contacts = 0;
        const full = createServer((socket) => {
          contacts += 1;
          socket
            .resume()
            .on("error", () => undefined)
            .end(`${said}\r\n`);
        });
        await new Promise<void>((resolve) => full.listen(0, "127.0.0.1", resolve));
        hosts.atEnd(() => new Promise((resolve) => full.close(resolve)));
        const { port } = full.address() as AddressInfo;
        // A penalty is waited for four times as long.
        const dialDeadlineMs = said.includes("MaxStartups") ? 3000 : 750;
        await assert.rejects(hosts.runner(port, {}, { dialDeadlineMs }).run("true"), {
          code: "KEELSON_HOST_UNREACHABLE",
          message: `Cannot reach 127.0.0.1:${port}: sshd refused the connection: "${said}"`,
        });
        // A crowd passes, and so does a penalty.
        assert.ok(contacts > 1);
      });
    }

    it("is retried for longer when sshd only penalizes this computer", async () => {
      const { port, stop } = await startSshServer({ authorized: [] });
      await stop();
      let contacts = 0;
      const strict = createServer((socket) => {
        contacts += 1;
        socket
          .resume()
          .on("error", () => undefined)
          .end("Not allowed at this time\r\n");
        // After one more pause the deadline of a host that does not answer is over.
        if (contacts === 3) strict.close(() => void hosts.server({ port }));
      });
      await new Promise<void>((resolve) => strict.listen(port, "127.0.0.1", resolve));

      const running = hosts.runner(port, {}, { dialDeadlineMs: 800 }).run("echo let in");

      assert.equal((await running).stdout, "let in\n");
    });

    it("does not hold up a run that was cancelled", async () => {
      const silent = createServer((socket) => socket.resume().on("error", () => undefined));
      await new Promise<void>((resolve) => silent.listen(0, "127.0.0.1", resolve));
      hosts.atEnd(() => new Promise((resolve) => silent.close(resolve)));
      const { port } = silent.address() as AddressInfo;
      const abort = new AbortController();
      const running = hosts.runner(port, {}, { dialDeadlineMs: 2000 }).run("true", { signal: abort.signal });
      abort.abort();
      await assert.rejects(running, { code: "KEELSON_ABORTED" });
    });

    it("is reached once it listens", async () => {
      const { port, stop } = await startSshServer({ authorized: [] });
      await stop();
      const running = hosts.runner(port, {}, { dialDeadlineMs: 60_000 }).run("echo up");
      await hosts.server({ port });
      assert.equal((await running).stdout, "up\n");
    });
  });

  describe("whose connection is lost", () => {
    it("fails the command that ran and serves the next one", async () => {
      const host = await hosts.server();
      const box = hosts.runner(host.port);
      const running = box.run("echo begun; exec sleep 300", {
        onLine: () => {
          host.cut();
        },
      });
      await assert.rejects(running, { code: "KEELSON_HOST_UNREACHABLE" });
      assert.equal((await box.run("echo again")).stdout, "again\n");
      assert.equal(host.connections(), 2);
    });

    it("leaves the old file when it was being written", async () => {
      const folder = await mkdtemp(join(tmpdir(), "keelson-ssh-"));
      hosts.atEnd(() => rm(folder, { recursive: true }));
      const host = await hosts.server();
      const box = hosts.runner(host.port);
      const path = join(folder, "file");
      await box.write(path, "old");
      const writing = box.write(path, Buffer.alloc(20_000_000));
      setImmediate(() => {
        host.cut();
      });
      await assert.rejects(writing, { code: "KEELSON_HOST_UNREACHABLE" });
      assert.equal(await readFile(path, "utf8"), "old");
    });

    it("ends a session with an error", async () => {
      const host = await hosts.server();
      const session = await hosts.runner(host.port).open("echo begun; cat");
      host.cut();
      await assert.rejects(session.ended, { code: "KEELSON_HOST_UNREACHABLE" });
    });
  });

  describe("its sessions", () => {
    it("stay below the ten that sshd allows, on one connection", async () => {
      const host = await hosts.server();
      const box = hosts.runner(host.port);
      await Promise.all(Array.from({ length: 25 }, () => box.run("true")));
      assert.ok(host.mostSessions() <= 9, `${host.mostSessions()} sessions`);
      assert.equal(host.connections(), 1);
    });

    it("wait for one that has ended and that the server still counts", async () => {
      const host = await hosts.server({ maxSessions: 1, lingerMs: 100 });
      const box = hosts.runner(host.port);
      for (const text of ["one", "two", "three"]) {
        assert.equal((await box.run(`echo ${text}`)).stdout, `${text}\n`);
      }
    });

    it("run beside an open one after the server has refused a burst", async () => {
      const box = hosts.runner((await hosts.server({ lingerMs: 100 })).port);
      await Promise.all(Array.from({ length: 30 }, () => box.run("true")));
      const session = await box.open("echo begun; cat");

      assert.equal((await box.run("echo beside")).stdout, "beside\n");
      await session.close();
    });

    it("are no way at all to a server that allows none", async () => {
      const host = await hosts.server({ maxSessions: 0 });
      await assert.rejects(hosts.runner(host.port).run("true"), { code: "KEELSON_HOST_UNREACHABLE" });
    });

    it("adapt to a server that allows fewer", async () => {
      const host = await hosts.server({ maxSessions: 2 });
      const box = hosts.runner(host.port);
      const results = await Promise.all(Array.from({ length: 8 }, (_, index) => box.run(`echo ${index}`)));
      assert.deepEqual(
        results.map(({ stdout }) => stdout.trim()),
        ["0", "1", "2", "3", "4", "5", "6", "7"],
      );
    });
  });

  describe("in a pool", () => {
    it("has one connection under two names, and another one for another user", async () => {
      const host = await hosts.server();
      const shared = hosts.pool();
      const settings = { address: "127.0.0.1", port: host.port, privateKey: hosts.user.privateKey };
      await shared.get("a", settings).run("true");
      await shared.get("b", settings).run("true");
      assert.equal(host.connections(), 1);
      assert.equal(shared.get("a", settings), shared.get("a", settings));
      await shared.get("a", { ...settings, user: "other" }).run("true", { sudo: false });
      assert.equal(host.connections(), 2);
    });

    it("hides the secrets of its connections", () => {
      const shared = hosts.pool();
      shared.get("a", {
        address: "127.0.0.1",
        privateKey: hosts.user.privateKey,
        sudoPassword: "open-sesame",
      });
      assert.equal(shared.masker.mask("open-sesame"), "[secret]");
    });

    it("reconnects after the pool was closed", async () => {
      const host = await hosts.server();
      const shared = hosts.pool();
      const settings = { address: "127.0.0.1", port: host.port, privateKey: hosts.user.privateKey };
      await shared.get("a", settings).run("true");
      await shared.close();
      await shared.get("a", settings).run("true");
      assert.equal(host.connections(), 2);
    });
  });
});
