import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { PulumiFleetBackend } from "../../cli/fleet/pulumi/pulumi-backend.ts";
import { emptyLock, parseLock, withReleases } from "../../fleet/index.ts";
import { openReleaseStore, type ReleaseStore } from "../../delivery/index.ts";
import { recordPath } from "../../fleet/store/stack-records.ts";
import { reservedOutputs } from "../../stacks/provider/apps/pending-changes.ts";
import { digestOf, offerOf } from "../support/fleet/fake-fleet.ts";

const [one, two] = [digestOf("1"), digestOf("2")];
const refusal = 'Cannot run "pulumi up": no';

describe("PulumiFleetBackend", () => {
  let folder: string;
  let store: ReleaseStore;
  let fleet: PulumiFleetBackend;
  /** The Pulumi commands that ran, each with the run ID passed to the program. */
  let commands: string[];
  /** What the stack holds, by `<cluster>/<app>`. */
  let sets: Record<string, object>;
  /** What Pulumi fails with. */
  let stderr: string;
  let events: object[];

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-fleet-"));
    store = await openReleaseStore({
      reference: pathToFileURL(join(folder, "store")).href,
      key: "0f".repeat(32),
    });
    commands = [];
    sets = {};
    events = [];
    stderr = "";
    fleet = new PulumiFleetBackend({
      store,
      lock: join(folder, "fleet.lock.json"),
      stack: "prod",
      run: "this-run",
      pulumi: (variables) => ({
        stream: (args, onLine) => {
          for (const event of events) onLine(JSON.stringify(event));
          commands.push([...Object.values(variables), ...args].join(" "));
          return Promise.resolve({ exitCode: stderr === "" ? 0 : 1, stderr });
        },
        read: (args) => {
          commands.push([...Object.values(variables), ...args].join(" "));
          return new Promise((resolve) => {
            if (args[1] === "--show-name") resolve("organization/shop/prod\n");
            resolve(args[1] === "export" ? exported() : "");
          });
        },
      }),
    });
  });

  afterEach(async () => {
    await rm(folder, { recursive: true, force: true });
  });

  const exported = (): string => {
    const resources = Object.entries(sets).map(([name, outputs]) => ({
      urn: `urn:pulumi:prod::shop::keelson:index:Workload$keelson:index:AppliedSet::${name}`,
      type: "keelson:index:AppliedSet",
      inputs: { cluster: name.split("/")[0], clusterId: "id", release: one },
      outputs,
    }));
    return JSON.stringify({ version: 3, deployment: { resources } });
  };

  it("runs the program and returns the releases that this run rendered", async () => {
    await store.writeRecord(recordPath("shop/prod", "apps", "shop"), {
      ...offerOf(one, [["eu1"]]),
      run: "this-run",
    });
    await store.writeRecord(recordPath("shop/prod", "apps", "other"), {
      ...offerOf(one, [["eu1"]]),
      run: "yesterday",
    });

    await store.writeRecord(recordPath("shop/dev", "apps", "docs"), {
      ...offerOf(one, [["eu1"]]),
      run: "this-run",
    });

    const offers = await fleet.render();

    assert.deepEqual([...offers.keys()], ["shop"]);
    assert.deepEqual(commands, [
      "stack export --show-secrets --non-interactive --stack prod",
      "this-run [] true preview --json --color=never --non-interactive --stack prod",
      "stack --show-name --fully-qualify-stack-names --non-interactive --stack prod",
    ]);
    assert.deepEqual(parseLock(await readFile(join(folder, "fleet.lock.json"), "utf8")), emptyLock);
  });

  it("creates a missing lock from the running releases, so that nothing is deleted", async () => {
    sets["eu1/shop"] = { applied: two };
    sets["us1/shop"] = reservedOutputs("us1");

    await fleet.render();

    assert.deepEqual((await fleet.readLock()).releases, { shop: { eu1: two } });
  });

  it("returns the apps in the order of their declarations", async () => {
    for (const [position, app] of ["shop", "cart"].entries())
      await store.writeRecord(recordPath("shop/prod", "apps", app), {
        ...offerOf(one, [["eu1"]]),
        run: "this-run",
        position,
      });

    assert.deepEqual([...(await fleet.render()).keys()], ["shop", "cart"]);
  });

  it("needs consent to delete an app that the program no longer declares", async () => {
    const type = "keelson:index:AppliedSet";
    sets["eu1/cart"] = { applied: one };
    events = [
      {
        resourcePreEvent: {
          metadata: { op: "delete", type, urn: `urn:pulumi:prod::shop::${type}::eu1/cart` },
        },
      },
    ];

    await fleet.render();

    await assert.rejects(fleet.checkDeletions([]), /removed from all of its clusters/);
    await fleet.checkDeletions(true);
  });

  it("unlocks an app that an earlier run has deleted, but not one of another stack", async () => {
    await store.writeRecord(recordPath("shop/prod", "apps", "cart"), {
      ...offerOf(one, [["eu1"]]),
      run: "yesterday",
    });
    await fleet.writeLock({ ...emptyLock, releases: { cart: { eu1: one }, docs: { eu1: one } } });

    await fleet.render();
    await fleet.recordDeletions();

    assert.deepEqual((await fleet.readLock()).releases, { docs: { eu1: one } });
  });

  it("continues an update past failed resources", async () => {
    await fleet.update("shop");

    assert.match(commands.join("\n"), / up --yes --skip-preview --continue-on-error /);
  });

  for (const [title, outputs, wanted, expected] of [
    ["has it", { applied: one, version: "v", pending: [] }, one, { state: "applied", version: "v" }],
    [
      "waits",
      { applied: two, version: "v", pending: [{ host: "eu1", what: "apply" }] },
      one,
      { state: "silent" },
    ],
    ["was never reached", { pending: [{ host: "eu1", what: "apply" }] }, one, { state: "silent" }],
    [
      "is not finished",
      { applied: two, unfinished: { reason: "no" } },
      one,
      { state: "failed", reason: "no" },
    ],
    [
      "refused what keelson 0.4 reserved",
      { pending: [{ host: "eu1", what: "apply its first release" }] },
      one,
      { state: "failed", reason: refusal },
    ],
    ["refused what was reserved", reservedOutputs("eu1"), one, { state: "failed", reason: refusal }],
    ["has another one", { applied: two, version: "v" }, one, { state: "failed", reason: refusal }],
    ["is not in the stack", undefined, one, { state: "failed", reason: refusal }],
    ["is not to have it, and has not", undefined, undefined, { state: "gone" }],
  ] as const) {
    it(`finds in the stack that a cluster ${title}`, async () => {
      if (outputs !== undefined) sets["eu1/shop"] = outputs;
      await fleet.writeLock(
        wanted === undefined ? emptyLock : withReleases(emptyLock, "shop", { eu1: wanted }),
      );
      stderr = "no";

      assert.deepEqual(await (await fleet.update("shop")).of("eu1"), expected);
    });
  }

  it("does not treat a stack locked by another run as a failed release", async () => {
    stderr = "error: the stack is currently locked by 1 lock(s)";

    await assert.rejects(fleet.update("shop"), { message: /currently locked/ });
  });

  it("does not rewrite an unchanged lock file", async () => {
    const lock = withReleases(emptyLock, "shop", { eu1: one });
    await fleet.writeLock(lock);
    const before = await stat(join(folder, "fleet.lock.json"));
    await fleet.writeLock(lock);

    assert.equal((await stat(join(folder, "fleet.lock.json"))).ino, before.ino);
  });

  it("stores rollouts, and lists the apps of both the lock and the store", async () => {
    assert.equal(await fleet.readRollout("shop"), undefined);
    await fleet.writeRollout({ app: "shop", waves: [], targets: {} } as never);

    assert.equal((await fleet.readRollout("shop"))?.app, "shop");
    assert.deepEqual(await fleet.apps(withReleases(emptyLock, "docs", { eu1: one })), ["docs", "shop"]);
  });

  it("reports a cluster whose kubeconfig is not in the store", async () => {
    await assert.rejects(
      fleet.onCluster({ cluster: "edge", clusterId: "stranger" }, () => Promise.resolve()),
      { code: "KEELSON_RELEASE_MISSING" },
    );
  });
});
