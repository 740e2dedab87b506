// The machines' contract, on the engine that KEELSON_MACHINE_DRIVER names. Run it with Mocha where that engine works.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import {
  buildImage,
  type EngineImage,
  withExportedImage,
} from "../../internal/machines/container/engine-images.ts";
import { bytesBlob, readBlob } from "../../internal/toolchain/oci.ts";
import { newKeyPair } from "../../internal/ssh/new-key.ts";
import { killContainer, listContainers, networkName } from "../../internal/machines/container/containers.ts";
import { containerDriver } from "../../internal/machines/container/driver.ts";
import { defaultLayout } from "../../internal/machines/folders.ts";
import { succeed, runCommand } from "../support/harness/command.ts";
import { sshTo } from "../support/ssh/system-ssh.ts";
import { machineDriverContract } from "./machine-driver.ts";

const engine = process.env["KEELSON_MACHINE_DRIVER"] === "docker" ? "docker" : "podman";

describe(`local machines in ${engine}`, function () {
  this.timeout(300_000);

  machineDriverContract(() => containerDriver(engine));

  describe("a machine of another state folder", () => {
    const spec = { fleet: "twins", name: "twin" };
    const ours = containerDriver(engine);
    const theirs = containerDriver(engine, { ...defaultLayout(), state: "/nonexistent/other" });

    after(() => Promise.all([ours, theirs].map((driver) => driver.destroy(spec.name))));

    it("is found by its record, keeps a new login key, and survives the deletion of its namesake", async () => {
      const [, machine] = await Promise.all([ours.create(spec), theirs.create(spec)]);
      const { privateKey, publicKey } = newKeyPair();
      await sshTo(machine, `echo ${publicKey} >/root/.ssh/authorized_keys`);

      await (
        await ours.locate?.({ ...machine, folder: "/nonexistent/other" })
      )?.saveLoginKey(spec.name, privateKey);
      await ours.destroy(spec.name);

      const found = await containerDriver(engine, {
        ...defaultLayout(),
        state: "/nonexistent/other",
      }).inspect(spec.name);
      assert.ok(found);
      assert.equal(await sshTo(found.machine, "hostname"), "twin\n");
      assert.equal(await ours.locate?.(machine), undefined);
    });
  });

  it("starts a machine with its address and files after its network was removed", async () => {
    const driver = containerDriver(engine);
    const machine = await driver.create({ fleet: "pruned", name: "pruned" });
    try {
      await sshTo(machine, "echo kept >/root/file");
      for (const container of (await listContainers(engine)).filter(({ fleet }) => fleet === "pruned")) {
        await killContainer(engine, container, {});
        // Docker agrees once the last container has stopped. Podman never does.
        await runCommand(engine, ["network", "rm", networkName(container)]);
      }
      assert.equal(
        succeed(await runCommand(engine, ["network", "ls"])).stdout.includes("pruned."),
        engine === "podman",
      );

      await driver.start("pruned");

      const seen = await sshTo(machine, "apt-get -qq update --error-on=any && cat /root/file && hostname -I");
      assert.equal(seen.trim(), `kept\n${machine.address}`);
    } finally {
      await driver.destroy("pruned");
    }
  });

  it("builds a user's image with the same ID each time, and exports its layers with their digests", async () => {
    const folder = mkdtempSync(join(tmpdir(), "keelson-build-"));
    writeFileSync(join(folder, "Dockerfile"), "FROM scratch\nCOPY Dockerfile /\n");
    const build = (): Promise<EngineImage> => buildImage(folder, undefined);
    const [first, second] = [await build(), await build()];
    rmSync(folder, { recursive: true });

    assert.deepEqual(second, first);
    await withExportedImage(first, new AbortController().signal, async ({ layers: [layer] }) => {
      assert.ok(layer);
      assert.equal(bytesBlob("", await buffer(readBlob(layer))).digest, layer.digest);
    });
  });

  after(async () => {
    const networks = succeed(await runCommand(engine, ["network", "ls"])).stdout;
    assert.doesNotMatch(networks, /contract|twins|pruned/);
  });
});
