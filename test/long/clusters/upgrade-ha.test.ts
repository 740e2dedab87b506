import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { KillableRun } from "../../support/clusters/killable-run.ts";
import { HaScenario } from "../../support/clusters/ha-scenario.ts";
import type { TimedRun } from "../../support/clusters/metal-stack.ts";
import { defaultKubernetes, newestKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { type Disruptions, watchUpgrade } from "../../support/clusters/upgrade-watch.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { localVolumeApp } from "../../support/clusters/local-volume-app.ts";
import { upAsPreviewed } from "../../support/engine/up-as-previewed.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const workers = ["w1", "w2"];

/** As after a power cut that the disk did not survive intact. keelson's marker stays. */
const damageEtcd = `systemctl stop kubelet
for c in $(ctr -n k8s.io containers ls -q 'labels."io.kubernetes.container.name"==etcd'); do
ctr -n k8s.io tasks kill --signal KILL $c 2>/dev/null; done
while pidof etcd; do sleep 1; done
dd if=/dev/urandom of=/var/lib/etcd/member/snap/db bs=4096 count=64 conv=notrunc
systemctl start kubelet`;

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

  describe("and then its broken hosts", () => {
    const newest = newestKubernetes.at(-1) ?? "";
    const note = "/var/lib/keelson-storage/notes/note";
    const snapshot = "/var/lib/keelson/backups/copied-here";
    const generations: Record<string, number> = {};

    function settings(): Settings {
      const hosts = (...names: readonly string[]) =>
        Object.fromEntries(
          names.map((name) => [
            name,
            { ...story.stack.host(name), ...(generations[name] && { generation: generations[name] }) },
          ]),
        );
      const usual = story.settings();
      return {
        ...usual,
        controlPlane: { ...usual.controlPlane, hosts: hosts("cp1", "cp2", "cp3") },
        pools: { general: { hosts: hosts(...workers) } },
      };
    }

    /** Runs a pod on the node, with a local volume that holds a note. */
    async function keepNoteOn(node: string): Promise<void> {
      await story.stack.runner(node).write(note, "kept\n");
      await story.stack
        .runner("cp1")
        .write("/root/notes.json", JSON.stringify(localVolumeApp(node, dirname(note))));
      await ask("apply -f /root/notes.json");
      await ask(`wait --for=condition=Available deployment/notes-${node} --timeout=180s`);
    }

    const doctor = async (): Promise<string> =>
      (await story.stack.keelson(["doctor", "--timeout", "120"], settings())).output;
    const waitUntilLost = (node: string) =>
      ask(`wait --for=condition=Ready=Unknown node/${node} --timeout=180s`);

    it("let a hotfix through while one etcd member is damaged, and doctor advises the repair", async () => {
      for (const node of ["cp2", "w1"]) await keepNoteOn(node);
      await story.stack.runner("cp2").write(snapshot, "kept\n");
      await story.stack.run("cp2", damageEtcd);
      await waitUntilLost("cp2");

      const { output } = await story.release("hotfix", "deploy beside a damaged member");

      assert.match(output, /cp2: its changes stay pending/);
      assert.match(await ask("-n demo get pods -o jsonpath={..env}"), /hotfix/);
      assert.match(
        await doctor(),
        /cp2[^]*etcd is (crash-looping|not running)[^]*change the host's `generation`/,
      );
    });

    it("are not repaired at the cost of the quorum", async () => {
      generations["cp1"] = 2;

      const { exitCode, output } = await story.stack.pulumi(["up", "--yes"], settings());

      delete generations["cp1"];
      assert.notEqual(exitCode, 0);
      assert.match(output, /Cannot repair "cp1": only 1 of 3 etcd members would be left running/);
    });

    for (const node of ["cp2", "w1"]) {
      it(`are repaired as previewed, and ${node} keeps its local volume`, async () => {
        generations[node] = 2;

        const intents = await upAsPreviewed(story.stack, settings());

        assert.ok(intents.includes(`${node}: reset the host, and keep its local volumes and snapshots`));
        await ask(`wait --for=condition=Available deployment/notes-${node} --timeout=300s`);
        const mounted = "/var/lib/kubelet/pods/*/volumes/kubernetes.io~local-volume/*/note";
        await eventually(async () => {
          assert.equal(await story.stack.run(node, `cat ${mounted} | uniq`), "kept\n");
        }, 120);
        assert.equal(
          await story.stack.run("cp2", `cat ${snapshot} && ${kubectl} get --raw /readyz`),
          "kept\nok",
        );
        await story.stack.up(settings(), "--expect-no-changes");
      });
    }

    it("hold up no upgrade as workers, and get it when they are back", async () => {
      await story.stack.powerOff("w2");
      await waitUntilLost("w2");
      story.kubernetes = newest;
      const versions = async () =>
        (await ask("get nodes -o jsonpath={..kubeletVersion}")).replaceAll("v", "").split(" ");

      const { output } = await story.stack.up(settings());

      assert.match(output, /w2: its changes stay pending/);
      assert.deepEqual(await versions(), [newest, newest, newest, newest, defaultKubernetes]);
      assert.notEqual((await story.stack.pulumi(["preview", "--expect-no-changes"], settings())).exitCode, 0);
      assert.match(await doctor(), /the last update has skipped it/);

      await story.stack.powerOn("w2");
      await story.stack.up(settings());

      assert.deepEqual(
        await versions(),
        Array.from({ length: 5 }, () => newest),
      );
    });

    it("keep only the last two versions' images pinned", async () => {
      const pinned = `ctr -n k8s.io images list -q 'labels."io.cri-containerd.pinned"==pinned'`;

      for (const node of ["cp1", "w2"]) {
        const tags = (await story.stack.run(node, pinned)).match(/(?<=kube-proxy:v).*/g);
        assert.deepEqual(tags?.toSorted(), [defaultKubernetes, newest]);
      }
    });
  });
});
