import assert from "node:assert/strict";
import { KeelsonError } from "../../../internal/errors.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { SshHosts } from "../../support/ssh/ssh-hosts.ts";
import { makeKey } from "../../support/ssh/ssh-server.ts";

describe("an SSH host behind a bastion", () => {
  const hosts = new SshHosts();

  it("is reached with the bastion's own key", async () => {
    const gatekeeper = makeKey();
    const bastion = await hosts.server({ authorized: [gatekeeper.publicKey] });
    const inner = await hosts.server();
    const box = hosts.runner(inner.port, {
      bastion: {
        address: "127.0.0.1",
        port: bastion.port,
        privateKey: gatekeeper.privateKey,
        user: "jump",
      },
    });
    assert.equal((await box.run("echo inside")).stdout, "inside\n");
    assert.deepEqual(bastion.commands, []);
  });

  it("is reached if the bastion first waits five seconds for a dead name server", async () => {
    const [bastion, inner] = [await hosts.server({ forwardMs: 5200 }), await hosts.server()];
    const pool = new SshPool({ agent: "" });
    hosts.atEnd(() => pool.close());

    const box = pool.get("box", hosts.login(inner.port, { bastion: hosts.login(bastion.port) }));

    assert.equal((await box.run("echo inside")).stdout, "inside\n");
  });

  it("shares the bastion's connection with its neighbours", async () => {
    const bastion = await hosts.server();
    const [one, two] = [await hosts.server(), await hosts.server()];
    const shared = hosts.pool();
    const via = { address: "127.0.0.1", port: bastion.port, privateKey: hosts.user.privateKey };
    const boxes = [one, two].map(({ port }) =>
      shared.get(String(port), {
        address: "127.0.0.1",
        port,
        privateKey: hosts.user.privateKey,
        bastion: via,
      }),
    );
    await Promise.all(boxes.map((box) => box.run("true")));
    assert.equal(bastion.connections(), 1);
  });

  it("is reached through a chain of them", async () => {
    const [outer, inner, last] = [await hosts.server(), await hosts.server(), await hosts.server()];
    const local = { address: "127.0.0.1", privateKey: hosts.user.privateKey };
    const chain = {
      ...local,
      port: inner.port,
      user: "two",
      bastion: { ...local, port: outer.port, user: "one" },
    };
    assert.equal((await hosts.runner(last.port, { bastion: chain }).run("echo here")).stdout, "here\n");
    assert.deepEqual([outer.users, inner.users, last.users], [["one"], ["two"], ["root"]]);
  });

  it("is pinned together with its bastion, and a strict run refuses a bastion that is not", async () => {
    const [bastion, inner] = [await hosts.server(), await hosts.server()];
    const local = { address: "127.0.0.1", privateKey: hosts.user.privateKey };
    const settings = { ...local, port: inner.port, bastion: { ...local, port: bastion.port } };
    const strictly = { ...settings, strictHostKeyChecking: "yes" } as const;
    const first = hosts.pool();
    await first.get("box", settings).run("true");
    const pins = (await first.pinsOf(settings)).split("\n");

    await assert.rejects(hosts.pool().get("box", strictly).run("true"), (error: Error) => {
      assert.ok(error.message.startsWith(`Cannot trust 127.0.0.1:${bastion.port}: `), error.message);
      return true;
    });
    await hosts
      .pool()
      .get("box", { ...strictly, pins: pins.join("\n") })
      .run("true");

    assert.deepEqual(
      pins.map((line) => line.split(" ")[0]),
      [`[127.0.0.1]:${bastion.port}`, `[127.0.0.1]:${inner.port}%[127.0.0.1]:${bastion.port}`],
    );
  });

  it("is unreachable when the bastion cannot dial it", async () => {
    const bastion = await hosts.server();
    const via = { address: "127.0.0.1", port: bastion.port, privateKey: hosts.user.privateKey };
    const box = hosts.runner(1, { bastion: via }, { dialDeadlineMs: 3000 });
    await assert.rejects(box.run("true"), (error) => {
      assert.ok(KeelsonError.is(error));
      assert.equal(error.code, "KEELSON_HOST_UNREACHABLE");
      assert.match(
        error.message,
        new RegExp(`^Cannot reach 127\\.0\\.0\\.1:1 through 127\\.0\\.0\\.1:${bastion.port}:`),
      );
      return true;
    });
  });

  it("is reached again after the bastion's connection was lost", async () => {
    const bastion = await hosts.server();
    const inner = await hosts.server();
    const box = hosts.runner(inner.port, {
      bastion: { address: "127.0.0.1", port: bastion.port, privateKey: hosts.user.privateKey },
    });
    const running = box.run("echo begun; exec sleep 300", {
      onLine: () => {
        bastion.cut();
      },
    });
    await assert.rejects(running, { code: "KEELSON_HOST_UNREACHABLE" });
    assert.equal((await box.run("echo again")).stdout, "again\n");
  });
});
