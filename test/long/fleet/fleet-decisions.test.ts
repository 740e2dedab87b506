import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { type Day, emptyLock, type FleetLock, parseLock, serializeLock } from "../../../fleet/index.ts";
import { type CommandResult, succeed } from "../../support/harness/command.ts";
import { FleetStack } from "../../support/fleet/fleet-stack.ts";
import { describeLong } from "../../support/harness/long.ts";
import { FakePrometheus } from "../../support/fleet/fake-prometheus.ts";

describeLong("keelson fleet placement and gates, with Pulumi and real API servers", () => {
  const names = ["eu1", "eu2", "us1"];
  let fleet: FleetStack;
  let prometheus: FakePrometheus;

  before(async () => {
    prometheus = await FakePrometheus.start();
    fleet = await FleetStack.open("decisions", ...names);
  });

  after(async () => {
    prometheus.stop();
    await fleet.close();
  });

  const tags = (): Promise<readonly (string | undefined)[]> =>
    Promise.all(names.map(async (name) => (await fleet.image(name))?.split(":").at(-1)));
  const release = (tag: string, words: readonly string[], settings: object = {}): Promise<CommandResult> =>
    fleet.fleet(["up", ...words], { image: `ghcr.io/acme/web:${tag}`, ...settings });
  const ends = ({ exitCode, output }: CommandResult, wanted: number): void => {
    assert.equal(exitCode, wanted, output);
  };
  const lock = async (): Promise<FleetLock> => parseLock(await readFile(fleet.lock, "utf8"));
  const plan = async (...words: readonly string[]): Promise<string> =>
    succeed(await fleet.fleet(["plan", ...words])).output;

  it("fails an app over from an unreachable cluster, and removes it there once the cluster is back", async () => {
    assert.match(await plan(), /\+ eu1: 4 replicas \(newly placed\)[^]*The lock file was not changed/);
    await assert.rejects(lock(), { code: "ENOENT" });
    await plan("--write");
    ends(await release("1", []), 0);
    assert.deepEqual(await tags(), ["1", "1", undefined]);
    fleet.member("eu1").way.off();

    const moved = await plan("--failover", "eu1", "--write");
    assert.match(moved, /us1: 4 replicas \(moved from eu1\)/);
    assert.match(moved, /keelson fleet up will require --allow-removal shop/);
    const meanwhile = await release("1", ["--allow-removal", "all"]);

    ends(meanwhile, 4);
    ends(await release("1", ["--allow-removal", "all"]), 4);
    assert.deepEqual(await tags(), ["1", "1", "1"]);
    fleet.member("eu1").way.on();
    ends(await release("1", ["--allow-removal", "all"]), 0);
    assert.deepEqual(await tags(), [undefined, "1", "1"]);
  });

  it("fails the app back to its original cluster", async () => {
    await plan("--failback", "eu1", "--write");

    ends(await release("1", ["--allow-removal", "all"]), 0);

    assert.deepEqual(await tags(), ["1", "1", undefined]);
    assert.deepEqual(Object.keys((await lock()).releases["shop"] ?? {}), ["eu1", "eu2"]);
  });

  it("starts no wave outside its maintenance window, unless told to", async () => {
    await writeFile(fleet.lock, serializeLock({ ...(await lock()), decision: emptyLock.decision }));
    const windows = [{ days: [dayAfterTomorrow()], from: "10:00", to: "11:00", timeZone: "Etc/UTC" }];

    const waiting = await release("2", [], { windows });

    ends(waiting, 4);
    assert.match(waiting.output, /window/);
    assert.deepEqual(await tags(), ["2", "2", undefined]);
    ends(await release("2", ["--ignore-windows"], { windows }), 0);
    assert.deepEqual(await tags(), ["2", "2", "2"]);
  });

  it("queries Prometheus for each cluster, and rolls back a release that fails the probe", async () => {
    const probe = {
      url: prometheus.url,
      query: 'errors{cluster="{{cluster}}",namespace="{{namespace}}"}',
      max: 0.1,
      intervalSeconds: 0.2,
      failureLimit: 2,
    };
    const rules = { prometheus: [probe], soakSeconds: 1, deadlineSeconds: 60 };
    ends(await release("3", [], { rules }), 0);
    assert.deepEqual(
      [...new Set(prometheus.queries)],
      names.map((name) => `errors{cluster="${name}",namespace="shop"}`),
    );
    prometheus.value = (query) => (query.includes("eu2") ? 0.5 : 0);

    const refused = await release("4", [], { rules });

    ends(refused, 3);
    assert.match(refused.output, /eu2: failed: .*0\.5/);
    assert.deepEqual(await tags(), ["3", "3", "3"]);
  });
});

function dayAfterTomorrow(): Day {
  const days = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"] as const;
  return days[(new Date().getUTCDay() + 2) % 7] ?? "sun";
}
