import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer, type Server } from "node:net";
import { KeelsonError } from "../../../internal/errors.ts";
import type { Connection, Runner } from "../../../internal/ssh/runner.ts";
import { failFastPool } from "../../../stacks/provider/backend/unreachable-hosts.ts";
import { FakeRunner, fakePool } from "../../support/ssh/fake-runner.ts";

describe("an unreachable host", () => {
  let server: Server;
  let connection: Connection;
  let runner: FakeRunner;

  beforeEach(async () => {
    server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
    await once(server, "listening");
    connection = { address: "127.0.0.1", port: (server.address() as AddressInfo).port };
    runner = new FakeRunner("cp1", [[/./u, silence]]);
  });

  afterEach(() => {
    server.close();
  });

  const look = (wanted: Runner): Promise<unknown> => wanted.run("look");

  it("is waited for once in a run, and worked with when it is back", async () => {
    const { port = 0 } = connection;
    const cp1 = failFastPool(fakePool(runner)).get("cp1", connection);
    server.close();
    await once(server, "close");

    for (let looks = 0; looks < 3; looks += 1) await assert.rejects(look(cp1), /nothing answers/);
    assert.equal(runner.ran.length, 1);

    server.listen(port, "127.0.0.1");
    await once(server, "listening");
    runner.when([/./u, "hello"]);
    await look(cp1);
  });

  it("is used as before if only a tunnel's destination is unreachable", async () => {
    const cp1 = failFastPool(fakePool(runner)).get("cp1", connection);

    for (let looks = 0; looks < 2; looks += 1) await assert.rejects(look(cp1), /nothing answers/);

    assert.equal(runner.ran.length, 2);
  });

  it("is probed through its bastion", async () => {
    const behind = { address: "10.0.0.12", bastion: connection };
    const pool = failFastPool({
      get: (host) => (host === "127.0.0.1" ? bastion : runner),
      close: () => Promise.resolve(),
    });
    const bastion = new FakeRunner("bastion");
    const asked: string[] = [];
    bastion.dialer = (address, port) => {
      asked.push(`${address}:${port}`);
      return Promise.reject(new Error("nobody there"));
    };

    for (let looks = 0; looks < 2; looks += 1) await assert.rejects(look(pool.get("w1", behind)));

    assert.deepEqual([runner.ran.length, asked], [1, ["10.0.0.12:22", "10.0.0.12:22"]]);
  });

  it("is known by the keys that its pool knows", async () => {
    const forgotten: string[] = [];
    const pool = failFastPool({
      ...fakePool(runner),
      pinsOf: ({ address }) => Promise.resolve(`the key of ${address}`),
      forgetPins: ({ address }) => Promise.resolve(void forgotten.push(address)),
    });

    await pool.forgetPins?.(connection);

    assert.equal(await pool.pinsOf?.(connection), "the key of 127.0.0.1");
    assert.deepEqual(forgotten, ["127.0.0.1"]);
  });
});

function silence(): never {
  throw new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach 127.0.0.1: nothing answers");
}
