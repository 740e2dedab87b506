import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { withPool } from "../../cli/stack/with-pool.ts";

describe("the connections of a command", () => {
  it("are not opened again by work that outlives it", async () => {
    let connections = 0;
    const server = createServer((socket) => {
      connections += 1;
      socket.destroy();
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    const connection = { address: "127.0.0.1", port: (server.address() as AddressInfo).port };

    const runner = await withPool((pool) => Promise.resolve(pool.get("cp1", connection)));

    await assert.rejects(runner.run("true"), { code: "KEELSON_ABORTED" }).finally(() => server.close());
    assert.equal(connections, 0);
  });
});
