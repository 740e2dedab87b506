import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import { buffer } from "node:stream/consumers";
import { waitFor } from "../../internal/waiting/wait.ts";
import { type BalancerMember, type Health, TcpBalancer } from "../support/clouds/tcp-balancer.ts";

const address = `127.0.2.${1 + (process.pid % 250)}`;
const port = 18_080;
const check = { intervalSeconds: 0.05, timeoutSeconds: 5, rise: 2, fall: 2, startsHealthy: false };

describe("the load balancer of the emulated clouds [needs the loopback addresses of Linux]", () => {
  let balancer: TcpBalancer;
  const servers: Server[] = [];

  beforeEach(() => {
    balancer = new TcpBalancer(address);
  });

  afterEach(async () => {
    await balancer.stop();
    for (const server of servers.splice(0)) server.close();
  });

  it("does not retry on another member", async () => {
    const members = [await member("alive"), await member("dead")];
    servers[1]?.close();
    await balancer.serve([{ port, members }]);

    assert.deepEqual([await ask(), await ask()].map(String), ["alive", ""]);
  });

  it("uses a member only while it passes its checks, and reports its health", async () => {
    const one = await member("one");
    await balancer.serve([{ port, members: [{ ...one, isBlocked: true }], check }]);
    await reported("unhealthy");
    assert.equal(String(await ask()), "");

    await balancer.serve([{ port, members: [one], check }]);
    await reported("healthy");
    assert.equal(String(await ask()), "one");

    servers[0]?.close();
    await reported("unhealthy");
  });

  it("keeps open connections to a member that is removed", async () => {
    await balancer.serve([{ port, members: [await member("one")] }]);
    const client = connect(port, address);
    await once(client, "readable");

    await balancer.serve([{ port, members: [] }]);

    assert.equal(String(await buffer(client.end("!"))), "one!");
  });

  it("tells a member the client's address in both versions of the PROXY protocol", async () => {
    const members = [await member("")];

    await balancer.serve([{ port, members, proxyProtocol: 1 }]);
    const first = await ask();
    await balancer.serve([{ port, members, proxyProtocol: 2 }]);
    const second = await ask();

    assert.match(String(first), new RegExp(`^PROXY TCP4 127.0.0.9 ${address} \\d+ ${port}\r\n$`));
    assert.equal(second.subarray(0, 20).toString("hex"), "0d0a0d0a000d0a515549540a2111000c7f000009");
    assert.equal(second.readUInt16BE(26), port);
  });

  /** Says its name, and then echoes. */
  async function member(id: string): Promise<BalancerMember> {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.on("error", () => undefined).write(id);
      socket.pipe(socket);
    });
    servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return { id, address: "127.0.0.1", port: (server.address() as AddressInfo).port };
  }

  function ask(): Promise<Buffer> {
    return buffer(connect({ port, host: address, localAddress: "127.0.0.9" }).end()).catch(() => Buffer.of());
  }

  function reported(health: Health): Promise<unknown> {
    const probe = async (): Promise<true | undefined> =>
      (await balancer.health())[`${port}/one`] === health || undefined;
    return waitFor({ what: `the member to be ${health}`, deadlineMs: 20_000, probe });
  }
});
