import assert from "node:assert/strict";
import { KeelsonError } from "../../../../errors.ts";
import { Secret, type ValueRecord } from "../../../../stacks/provider/values.ts";
import { FakeRunner } from "../../../support/fake-runner.ts";
import { Harness, openText } from "../support/harness.ts";

const address = "203.0.113.10";
const inputs = (machine = "4711"): ValueRecord => ({
  machine,
  connection: { address, hostKey: "ssh-ed25519 AAAA", privateKey: new Secret("key") },
});

describe("The first boot of a cloud's machine", () => {
  let harness: Harness;
  let tries: number;

  beforeEach(async () => {
    harness = await Harness.start();
    tries = 0;
    const runner = new FakeRunner("4711", [
      [
        "true",
        () => {
          tries += 1;
          if (tries === 2)
            throw new KeelsonError("KEELSON_HOST_AUTH_FAILED", "Cannot log in: no such user yet");
          if (tries < 3) throw new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach it: it boots");
          return "";
        },
      ],
    ]);
    const openPool: typeof harness.world.openPool = () => ({
      get: () => runner,
      close: () => Promise.resolve(),
    });
    Object.assign(harness.world, { openPool });
  });

  afterEach(() => {
    harness.stop();
  });

  it("is over when the machine lets us in", async () => {
    const { id, outputs } = await harness.create("FirstBoot", inputs());

    assert.deepEqual([id, outputs, tries], ["4711", { address }, 3]);
  });

  it("is not waited for in a preview", async () => {
    await harness.create("FirstBoot", inputs(), { preview: true });

    assert.equal(tries, 0);
  });

  it("is another one for another machine, and none for another key of the login", async () => {
    const state = { ...(await harness.create("FirstBoot", inputs())), inputs: inputs() };
    const { connection } = inputs();
    const rekeyed = {
      ...inputs(),
      connection: { ...(connection as ValueRecord), privateKey: new Secret("new") },
    };

    assert.deepEqual((await harness.diff("FirstBoot", state, inputs("4712"))).replaces, ["machine"]);
    assert.deepEqual((await harness.diff("FirstBoot", state, rekeyed)).properties, []);
  });

  it("begins with keys that stay, and whose private halves are secrets", async () => {
    const key = { name: "edge-cp1" };
    const state = { ...(await harness.create("SshKey", key)), inputs: key };

    assert.doesNotMatch(openText(state.outputs), /PRIVATE KEY/);
    assert.deepEqual((await harness.diff("SshKey", state, { name: "other" })).properties, []);
  });

  const [amd64, arm64] = [{ name: "edge-cp1" }, { name: "edge-cp1", arch: "arm64" }];
  for (const [before, after, message] of [
    [amd64, arm64, /"edge-cp1" from amd64 to arm64/],
    [arm64, amd64, /"edge-cp1" from arm64 to amd64/],
  ] as const) {
    it(`has a host key that refuses to change a control plane ${message.source.slice(11)}`, async () => {
      const state = { ...(await harness.create("SshKey", before)), inputs: before };

      assert.deepEqual(await harness.diff("SshKey", state, after), { properties: ["arch"], replaces: [] });
      await assert.rejects(harness.update("SshKey", state, after, true), message);
      await assert.rejects(harness.update("SshKey", state, after), message);
      assert.deepEqual((await harness.diff("SshKey", state, before)).properties, []);
    });
  }
});
