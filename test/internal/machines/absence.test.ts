import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { absenceOf } from "../../../internal/machines/absence.ts";
import type { Machine, MachineStatus } from "../../../internal/machines/driver.ts";
import { assertApiMachineRunning } from "../../../stacks/state/absent-machines.ts";
import { realBackend } from "../../../stacks/provider/backend/real-backend.ts";
import { Masker } from "../../../internal/ssh/mask.ts";

describe("a local machine that a state knows", () => {
  const known = { name: "absence-test-cp1", address: "127.0.0.1" };
  const found = (address: string, status: MachineStatus): { machine: Machine; status: MachineStatus } => ({
    machine: { address } as Machine,
    status,
  });
  const cases = [
    ["may be dialled while it runs", found(known.address, "running"), /^$/],
    ["is absent while it is powered off", found(known.address, "stopped"), /is powered off/],
    [
      "is absent if another of its name has another address",
      found("127.0.0.2", "running"),
      /no longer exists/,
    ],
    ["is absent once it is destroyed", undefined, /no longer exists/],
  ] as const;
  for (const [title, answer, expected] of cases) {
    it(title, async () => {
      assert.match((await absenceOf({ inspect: () => Promise.resolve(answer) }, known)) ?? "", expected);
    });
  }

  it("is not dialled by the provider once it is gone, whoever has its address now", async () => {
    let connections = 0;
    const server = createServer((socket) => {
      connections += 1;
      socket.destroy();
    }).listen(0, known.address);
    await once(server, "listening");
    const { port } = server.address() as AddressInfo;
    const pool = realBackend().openPool(new Masker(), () => undefined);
    const runner = pool.get("cp1", { address: known.address, port, machine: known.name });

    try {
      const gone = { code: "KEELSON_HOST_UNREACHABLE", message: /no longer exists/ };
      await assert.rejects(runner.run("true"), gone);
      await assert.rejects(runner.dial(known.address, 6443), gone);
    } finally {
      await pool.close();
      await once(server.close(), "close");
    }

    assert.equal(connections, 0);
  });

  it("keeps its cluster's API from being asked, and no other cluster's", async () => {
    const access = { name: "east", kubeconfig: "" };

    await assert.rejects(assertApiMachineRunning({ ...access, machine: known }), {
      code: "KEELSON_API_UNAVAILABLE",
    });
    await assertApiMachineRunning(access);
  });
});
