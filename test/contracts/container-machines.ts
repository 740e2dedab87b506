// The machines' contract, on the engine that KEELSON_MACHINE_DRIVER names. Run it with Mocha where that engine works.
import assert from "node:assert/strict";
import { newKeyPair } from "../../internal/ssh/new-key.ts";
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

  after(async () => {
    const networks = succeed(await runCommand(engine, ["network", "ls"])).stdout;
    assert.doesNotMatch(networks, /contract|twins/);
  });
});
