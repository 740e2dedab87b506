import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { PassThrough } from "node:stream";
import { ByteReader } from "../../../internal/ssh/byte-reader.ts";
import type { Connection, RunnerPool } from "../../../internal/ssh/runner.ts";
import { listenForSocks } from "../../../internal/ssh/socks.ts";
import {
  type ApiProxy,
  type ApiProxySettings,
  openApiProxy,
} from "../../../stacks/provider/backend/api-proxy.ts";

const field = (text: string): Buffer => Buffer.concat([Buffer.from([text.length]), Buffer.from(text)]);

describe("the SSH proxy to a cluster's API", () => {
  const proxies: ApiProxy[] = [];
  let port: number;

  beforeEach(async () => {
    const dial = () => Promise.reject(new Error("unused"));
    const probe = await listenForSocks({ port: 0, user: "", password: "", dial });
    ({ port } = probe);
    await probe.close();
  });

  afterEach(async () => {
    for (const proxy of proxies.splice(0)) await proxy.close();
  });

  /** Starts a proxy whose API server sends the name of its host. */
  async function open(host: string, login: Pick<ApiProxySettings, "password" | "formerPasswords">) {
    const hosts = { [host]: { nodeAddress: "10.0.0.1", connection: {} as Connection } };
    const dial = () => Promise.resolve(new PassThrough().end(host));
    const pool = { get: () => ({ dial }) } as unknown as RunnerPool;
    proxies.push(await openApiProxy({ port, user: "edge", apiPort: 6443, hosts, ...login }, pool));
  }

  async function hostReachedWith(password: string): Promise<string> {
    const socket = connect({ host: "127.0.0.1", port });
    await once(socket, "connect");
    const login = [Buffer.from([5, 1, 2, 1]), field("edge"), field(password)];
    socket.write(Buffer.concat([...login, Buffer.from([5, 1, 0, 1, 10, 0, 0, 1, 0, 1])]));
    try {
      return (await new ByteReader(socket, AbortSignal.timeout(60_000)).take(17)).subarray(14).toString();
    } finally {
      socket.destroy();
    }
  }

  it("takes over the port from the provider with the previous run's hosts", async () => {
    await open("cp1", { password: "first" });

    await open("cp2", { password: "first" });

    assert.equal(await hostReachedWith("first"), "cp2");
  });

  it("takes over the port after a CA rotation, and serves the kubeconfigs from before and after it", async () => {
    await open("cp1", { password: "first" });

    await open("cp2", { password: "third", formerPasswords: ["second", "first"] });

    assert.deepEqual([await hostReachedWith("first"), await hostReachedWith("third")], ["cp2", "cp2"]);
    await assert.rejects(hostReachedWith("other"), /closed the connection/);
  });

  it("takes over the port from a provider that exits instead of answering", async () => {
    const exiting = createServer((socket) => {
      socket.once("data", () => {
        socket.end();
        exiting.close();
      });
    });
    await once(exiting.listen(port, "127.0.0.1"), "listening");

    await open("cp2", { password: "first" });

    assert.equal(await hostReachedWith("first"), "cp2");
  });

  it("leaves the port to another cluster's proxy", async () => {
    await open("cp1", { password: "first" });

    await assert.rejects(open("cp2", { password: "other" }), { code: "KEELSON_LOCKED" });

    assert.equal(await hostReachedWith("first"), "cp1");
  });
});
