import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { KillableRun } from "../../support/clusters/killable-run.ts";
import { HaScenario } from "../../support/clusters/ha-scenario.ts";
import type { TimedRun } from "../../support/clusters/metal-stack.ts";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { type Disruptions, watchUpgrade } from "../../support/clusters/upgrade-watch.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const workers = ["w1", "w2"];

/** The changes in which a run is killed, in their order, and how many milliseconds into each. */
const deaths = [
  ["the snapshot", /take an etcd snapshot/, 1000],
  ["the image import", /import images/, 500],
  ["an etcd restart", /cp1.*restart etcd/, 3000],
  ["an API server's restart", /cp2.*restart the API server with v1\.36/, 3000],
  ["a control plane host's kubelet upgrade", /cp3.*run kubelet/, 6000],
  ["the kube-proxy update", /update kube-proxy/, 1000],
  ["a worker's drain", /"w\d".*drain the Node/, 3000],
] as const;

describe("the upgrade of three control plane hosts and two workers with an app, across two minor versions", function () {
  this.timeout(1_500_000);
  let story: HaScenario;
  let folder: string;
  let endWatch: (() => Promise<Disruptions>) | undefined;

  before(async function () {
    skipWithoutLocalMachines(this);
    folder = await mkdtemp(join(tmpdir(), "keelson-upgrade-"));
    story = await HaScenario.open("upgrade-ha");
    story.kubernetes = "1.34.4";
    await story.release("1", "make the cluster, with the app");
    story.kubernetes = defaultKubernetes;
    // These versions have the same etcd, so it takes another quota for the upgrade to restart the members.
    story.etcd = { quotaBackendBytes: 3 * 1024 ** 3 };
    // A feature gate that 1.36 removed, set where the program cannot see it.
    for (const name of workers)
      await story.stack.run(
        name,
        "echo KUBELET_EXTRA_ARGS=--feature-gates=MemoryManager=true >/etc/default/kubelet",
      );
    endWatch = await watchUpgrade(story);
  });

  after(async () => {
    await endWatch?.();
    await story.close();
    await rm(folder, { recursive: true });
  });

  const up = (env = {}, ...flags: readonly string[]): Promise<TimedRun> =>
    story.stack.pulumi(["up", "--yes", ...flags], story.settings(), env);
  const ask = (words: string): Promise<string> => story.stack.run("cp1", `${kubectl} ${words}`);

  it("is refused before any change while a pod would block a drain", async () => {
    await ask(`run naked --image=keelson.dev/demo:1 --overrides='{"spec":{"nodeName":"w2"}}'`);

    const { output } = await up({}, skipPreview({ because: "the update must refuse by itself" }));

    assert.match(output, /default\/naked on w2.*has no controller/);
    assert.match(await ask("version"), /Server Version: v1\.34\.4/);
    await ask("delete pod naked --now");
  });

  for (const [index, [what, intent, intoMs]] of deaths.entries()) {
    it(`reaches ${what}, and is killed during it`, async () => {
      const file = join(folder, String(index));
      const run = new KillableRun((env) =>
        up(
          { ...env, KEELSON_TEST_INTENTS: file },
          skipPreview({ because: "the test kills the update at a given step" }),
        ),
      );

      await run.until(what, async () => {
        await pause(100);
        const lines = (await readFile(file, "utf8").catch(() => "")).split("\n");
        return lines.find((line) => line.includes('"mode":"work"') && intent.test(line));
      });
      await pause(intoMs);
      await run.kill();
    });
  }

  it("halts the pool at a kubelet that does not start, and reports why", async () => {
    const { exitCode, output } = await up();

    assert.notEqual(exitCode, 0);
    assert.match(output, /the previous kubelet binary and configuration were restored[^]*MemoryManager/);
    assert.match(output, /this host was not changed/);
    assert.match(await ask("get nodes w1 w2 --no-headers"), /^(w\d +Ready .*v1\.34\.4\n){2}$/);
  });

  it("completes without a failed request or a violated PodDisruptionBudget, and leaves no changes", async () => {
    for (const name of workers) await story.stack.run(name, "rm /etc/default/kubelet");

    await story.stack.up(story.settings());

    assert.match(
      await ask("get nodes --no-headers"),
      new RegExp(`^(\\w+ +Ready .*v${defaultKubernetes}\\n){5}$`),
    );
    await story.settle();
    const { app, violations, looks } = (await endWatch?.()) ?? assert.fail();
    console.log(`${app.asked} requests, ${looks} looks at budgets`);
    assert.deepEqual({ failures: app.failures, violations }, { failures: [], violations: [] });
    assert.ok(app.asked > 100 && looks > 20);
  });
});
