import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Settings } from "../e2e/programs/ha/index.ts";
import { assertDefaultCluster, assertHardenedCluster, assertLoosenedHostFails } from "../support/cis.ts";
import { succeed } from "../support/command.ts";
import { askApp } from "../support/failover.ts";
import { KillableRun } from "../support/killable-run.ts";
import { MetalStack } from "../support/metal-stack.ts";
import { placesWith } from "../support/plaintext.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";
import { type Watch, watch } from "../support/watch.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const password = "a-password-that-must-not-stay-in-etcd";

/** The changes in which a run is killed, in their order, and how many milliseconds into each. */
const deaths = [
  ["the restart that adds the key", /"cp2".*provider-config=\S+encryption-plain-/, 3000],
  ["the restart that starts encrypting", /"cp2".*provider-config=\S+encryption-\w+-plain/, 3000],
  ["the rewrite of the Secrets", /rewrite all Secrets/, 0],
  ["etcd's defragmentation", /defragment the etcd member/, 0],
  ["the restart that drops plaintext", /"cp2".*provider-config=\S+encryption-\w+\.yaml/, 3000],
  ["a worker's kubelet settings", /"w\d".*restart the kubelet with/, 2000],
] as const;

describe("a running cluster of three control plane hosts and two workers that is hardened", function () {
  this.timeout(1_500_000);
  let stack: MetalStack;
  let folder: string;
  let app: Watch | undefined;
  let planes = ["cp1", "cp2", "cp3"];
  let workers = ["w1", "w2"];
  let more: Partial<Settings> = {};
  /** The second runs that found more to do after an update. The later steps do not depend on them. */
  const unfinished: string[] = [];

  before(async function () {
    skipWithoutLocalMachines(this);
    folder = await mkdtemp(join(tmpdir(), "keelson-hardening-"));
    stack = await MetalStack.open("hardening");
    await stack.boot(...planes, ...workers);
    await stack.up(settings());
    await stack.run("cp2", `${kubectl} create secret generic db --from-literal=password=${password}`);
  });

  after(async () => {
    await app?.end();
    await stack.close();
    await rm(folder, { recursive: true });
  });

  function settings(): Settings {
    return {
      controlPlane: { hosts: stack.hosts(...planes), backup: {} },
      pools: { general: { hosts: stack.hosts(...workers) } },
      release: "1",
      ...more,
    };
  }

  async function change(changes: Partial<Settings> = {}): Promise<void> {
    more = { ...more, ...changes };
    await stack.up(settings());
    const again = await stack.pulumi(
      ["up", "--yes", "--skip-preview", "--diff", "--expect-no-changes"],
      settings(),
    );
    if (again.exitCode !== 0) unfinished.push(`${JSON.stringify(more)}\n${again.output}`);
  }

  const cis = async (): Promise<string> =>
    (await stack.keelson(["doctor", "--cis", "--json"], settings())).stdout;

  /** Every host's own API server reads the Secret, and its etcd member has it in these places. */
  async function assertStored(places: readonly string[]): Promise<void> {
    for (const name of planes) {
      const own = `${kubectl} --server https://${stack.machine(name).address}:6443`;
      assert.equal(
        await stack.run(name, `${own} get secret db -o 'jsonpath={.data.password}' | base64 -d`),
        password,
      );
      assert.deepEqual(await placesWith(password, stack.runner(name)), places, name);
    }
  }

  it("starts with a Secret in plaintext, and previews every stage", async () => {
    await assertStored(["database", "snapshot"]);
    await assertDefaultCluster(cis);
    more = { hardening: "cis" };

    const { output } = succeed(await stack.pulumi(["preview"], settings()));

    assert.match(output, /restart the API server with/);
    assert.match(output, /then rewrite all Secrets/);
    assert.match(output, /restart the kubelet with podPidsLimit/);
    app = watch((signal) => askApp(stack.machine("w1").address, signal));
  });

  for (const [index, [what, intent, intoMs]] of deaths.entries()) {
    it(`reaches ${what}, and is killed during it`, async () => {
      const file = join(folder, String(index));
      const run = new KillableRun((env) =>
        stack.pulumi(["up", "--yes", "--skip-preview"], settings(), { ...env, KEELSON_TEST_INTENTS: file }),
      );

      await run.until(what, async () => {
        const lines = (await readFile(file, "utf8").catch(() => "")).split("\n");
        return lines.find((line) => line.includes('"mode":"work"') && intent.test(line));
      });
      await pause(intoMs);
      await run.kill();
    });
  }

  it("completes without a failed request, and leaves no plaintext in etcd or a new snapshot", async () => {
    await change();

    const { asked, failures } = (await app?.end()) ?? assert.fail();
    assert.deepEqual(failures, []);
    assert.ok(asked > 100);
    await assertStored([]);
  });

  it("lets a worker join and a dead control plane host be replaced", async () => {
    await stack.boot("w3", "cp4");
    await stack.powerOff("cp1");
    [planes, workers] = [
      ["cp2", "cp3", "cp4"],
      [...workers, "w3"],
    ];

    await change();

    assert.match(
      await stack.run("cp4", `${kubectl} get nodes --no-headers`),
      /^((cp[234]|w[123]) +Ready .*\n){6}$/,
    );
    await assertStored([]);
  });

  it("passes the CIS controls on every host, until one is loosened", async () => {
    await assertHardenedCluster(cis);
    await assertLoosenedHostFails(cis, (command) => stack.run("w2", command));
  });

  it("is upgraded, and stays hardened", async () => {
    await change({ kubernetes: "1.36.3" });

    await assertStored([]);
    await assertHardenedCluster(cis);
  });

  it("restores a snapshot", async () => {
    const taken = succeed(await stack.keelson(["snapshot", "--to", folder], settings())).stdout.trim();
    await stack.run("cp2", `${kubectl} delete secret db`);

    succeed(await stack.keelson(["restore", "ha", taken, "--yes"], settings()));

    await assertStored([]);
  });

  it("rotates the key, and restores a snapshot that has the previous one", async () => {
    const taken = succeed(await stack.keelson(["snapshot", "--to", folder], settings())).stdout.trim();
    const keyFile = (): Promise<string> => stack.run("cp2", "ls /etc/keelson/api-server/encryption-*");
    const former = await keyFile();
    more = { ...more, keyGeneration: 2 };
    await stack.up(settings());
    await change();
    const rotated = await keyFile();
    assert.notEqual(rotated, former);
    await stack.run("cp2", `${kubectl} delete secret db`);

    succeed(await stack.keelson(["restore", "ha", taken, "--yes"], settings()));

    await assertStored([]);
    assert.equal(await keyFile(), rotated);
  }).timeout(3_000_000);

  it("runs the platform", async () => {
    const addresses = [stack.machine("w1").address.replace(/\d+$/, "240/29")];
    const others = { gateway: true, storage: true, metrics: true, monitoring: true, logs: true };

    await change({ platform: { loadBalancer: { addresses }, ...others } });

    await stack.run("cp2", `${kubectl} wait -A --for=condition=Available deployments --all --timeout=300s`);
  });

  it("decrypts its Secrets when the option is removed", async () => {
    const { hardening: _, ...rest } = more;
    more = rest;

    await change();

    await assertStored(["database", "snapshot"]);
  });

  it("had nothing left to do after any update", () => {
    assert.equal(unfinished.join("\n"), "");
  });
});
