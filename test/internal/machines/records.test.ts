import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nspawnDriver } from "../../../internal/machines/nspawn/driver.ts";
import type { Layout } from "../../../internal/machines/folders.ts";
import { fleetPaths, machinePaths } from "../../../internal/machines/nspawn/layout.ts";
import { readRecord, writeAtomically } from "../../../internal/machines/records.ts";

describe("records of local machines", () => {
  let layout: Layout;

  beforeEach(async () => {
    const state = await mkdtemp(join(tmpdir(), "keelson-records-"));
    layout = { state, cache: join(state, "cache") };
  });

  afterEach(async () => {
    await rm(layout.state, { recursive: true });
  });

  it("are read as the first packages wrote them", async () => {
    const fleet = fleetPaths(layout, "shop-prod");
    const machine = machinePaths(layout, "shop-prod", "shop-prod-lab-cp1");
    const shared = { subnet: "10.77.3.0/24", gateway: "10.77.3.1", bridge: "kl0a1b2c3d" };
    await writeAtomically(fleet.record, `${JSON.stringify(shared, undefined, 2)}\n`);
    await writeAtomically(fleet.key, "private key\n");
    await writeAtomically(fleet.mirrorRecord, "4711 123456 boot 8080\n");
    await writeAtomically(machine.record, '{"address":"10.77.3.10"}\n');
    await writeAtomically(machine.prepared, "");
    await writeAtomically(
      join(machine.upper, "etc/ssh/ssh_host_ed25519_key.pub"),
      "ssh-ed25519 AAAA root@cp1\n",
    );

    const found = await nspawnDriver(layout).inspect("shop-prod-lab-cp1");

    assert.deepEqual(found, {
      status: "stopped",
      machine: {
        name: "shop-prod-lab-cp1",
        fleet: "shop-prod",
        address: "10.77.3.10",
        port: 22,
        user: "root",
        privateKey: "private key\n",
        hostKey: "ssh-ed25519 AAAA",
        mirror: "http://10.77.3.1:8080",
      },
    });
  });

  it("are refused by name if a later package wrote them", async () => {
    const path = join(layout.state, "machine.json");
    await writeAtomically(path, '{"address":"10.77.3.10","format":2}\n');

    await assert.rejects(readRecord(path), {
      code: "KEELSON_NOT_SUPPORTED",
      message: /machine\.json": it has format 2/,
    });
  });
});
