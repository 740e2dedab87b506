import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import { setImmediate as nextTurn } from "node:timers/promises";
import { kubeClient } from "../../../internal/kube/client.ts";
import { startApiServer } from "../../support/kube/api-server.ts";

// Only Node 22 keeps such a connection, so test/long/compatibility/oldest-node.test.ts runs this file too.
describe("an idle connection through SSH", () => {
  it("is not reused after its API server was killed", async () => {
    const server = await startApiServer(() => ({ body: { isAlive: true } }));
    const kills: (() => Promise<unknown>)[] = [];
    // Like a forwarded channel, it reports the end of the server's data, and still accepts writes.
    const dial = async (host: string, port: number): Promise<Duplex> => {
      const socket = connect(port, host);
      await once(socket, "connect");
      const channel = new Duplex({
        allowHalfOpen: true,
        read: () => undefined,
        write: (chunk: Buffer, _, done) => {
          if (!socket.destroyed) socket.write(chunk);
          done();
        },
      });
      socket.on("data", (chunk) => channel.push(chunk));
      channel.once("close", () => socket.destroy());
      kills.push(() => {
        socket.destroy();
        channel.push(null);
        return once(channel, "end");
      });
      return channel;
    };
    const client = await kubeClient({ kubeconfig: server.kubeconfig, dials: [dial] });
    try {
      await client.request({ path: "/version" });
      await kills[0]!();
      await nextTurn();

      assert.deepEqual(await client.request({ path: "/version", timeoutMs: 10_000 }), { isAlive: true });
      assert.equal(kills.length, 2);
    } finally {
      client.close();
      await server.stop();
    }
  });
});
