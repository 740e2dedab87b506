import assert from "node:assert/strict";
import { cp, mkdir, mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stateDirectory } from "../../../stacks/state/state-folder.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { defaultKubernetes, releaseOf } from "../../../internal/toolchain/versions.ts";
import { succeed } from "../../support/harness/command.ts";
import { KillableRun } from "../../support/clusters/killable-run.ts";
import { MetalStack, type TimedRun } from "../../support/clusters/metal-stack.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const fleet = "tworuns";
const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";
const owner = /\S+@\S+ \(process \d+\), who has been changing the cluster for \d+ (s|min)/;

describe("two runs on one cluster, with state in two backends", function () {
  this.timeout(900_000);
  let stack: MetalStack;
  let folder: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    folder = await mkdtemp(join(tmpdir(), "keelson-backend-"));
    stack = await MetalStack.open(fleet);
    await stack.boot("cp1", "w1", "w2");
    await stack.up(cluster(["w1"]));
    await copyState();
  });

  after(async () => {
    await stack.close();
    await rm(folder, { recursive: true, force: true });
  });

  function cluster(workers: readonly string[], labels: Readonly<Record<string, string>> = {}): Settings {
    return {
      controlPlane: { hosts: stack.hosts("cp1") },
      pools: { general: { hosts: stack.hosts(...workers), labels, drain: { timeoutSeconds: 900 } } },
    };
  }

  /** Pulumi with the other backend. */
  function other(args: readonly string[], settings: Settings): Promise<TimedRun> {
    return stack.pulumi(args, settings, { KEELSON_STATE: join(folder, "state") });
  }

  /** Copies the stack into the other backend, like a colleague who restored a backup. */
  async function copyState(): Promise<void> {
    const exported = join(folder, "stack.json");
    const settings = cluster(["w1"]);
    succeed(await stack.pulumi(["stack", "export", "--show-secrets", "--file", exported], settings));
    await mkdir(join(folder, "state"), { mode: 0o700 });
    await cp(join(stateDirectory(), "passphrase"), join(folder, "state", "passphrase"));
    succeed(await other(["stack", "init"], settings));
    succeed(await other(["stack", "import", "--file", exported], settings));
  }

  const atOnce = skipPreview({ because: "the second update must start while the first holds the lock" });
  const up = ["up", "--yes", atOnce];

  it("makes the second wait for the first, and both succeed", async () => {
    const first = new KillableRun((env) => stack.pulumi(up, cluster(["w1", "w2"]), env));
    await first.until("the first holds the cluster", holder);

    const { output } = succeed(await other(up, cluster(["w1"], { tier: "second" })));

    assert.match(output, new RegExp(`waiting for ${owner.source}`));
    succeed(await first.result());
    const labels = await stack.run("cp1", `${kubectl} get nodes -L tier --no-headers`);
    assert.match(labels, /w1 .*second/);
    assert.match(labels, /w2 /);
  });

  it("refuses an up and a destroy while the first continues, and names the lock's owner, host and age", async () => {
    await stack.runner("cp1").run(`${kubectl} create -f -`, { stdin: slowToLeave });
    await stack.run("cp1", `${kubectl} rollout status deployment/slow --timeout=60s`);
    const first = new KillableRun((env) => stack.pulumi(up, cluster(["w1"]), env));
    await first.until("the first holds the cluster", holder);

    const update = await other(up, cluster(["w1"], { tier: "third" }));
    const destroy = await other(["destroy", "--yes", atOnce], cluster(["w1"]));

    for (const { exitCode, output } of [update, destroy]) {
      assert.notEqual(exitCode, 0);
      assert.match(output, new RegExp(`it is locked by ${owner.source}`));
      assert.match(output, /KEELSON_LOCKED/);
    }
    await stack.run("cp1", `${kubectl} delete pods -l app=slow --force --grace-period=0`);
    succeed(await first.result());
    assert.match(await stack.run("cp1", `${kubectl} get nodes --no-headers`), /^cp1 .*\nw1 .*$/m);
  });

  it("takes over the lock of a stalled run after 30 s", async () => {
    const file = join(folder, "stopped");
    const stop = { KEELSON_TEST_STOP_AT: "WorkerNode:join", KEELSON_TEST_STOP_FILE: file };
    const first = new KillableRun((env) => stack.pulumi(up, cluster(["w1", "w2"]), { ...env, ...stop }));
    await first.until(
      "the first stands still",
      async () => (await readFile(file, "utf8").catch(() => "")) || undefined,
    );

    const { output, seconds } = await other(up, cluster(["w1"], { tier: "fourth" }));
    await first.kill();

    assert.match(output, new RegExp(`waiting for ${owner.source}`));
    assert.doesNotMatch(output, /KEELSON_LOCKED/);
    process.stdout.write(`      taken over and done after ${seconds.toFixed(0)} s\n`);
    assert.match(await stack.run("cp1", `${kubectl} get nodes -L tier --no-headers`), /w1 .*fourth/);
  });

  async function holder(): Promise<string | undefined> {
    const ask = `${kubectl} -n kube-system get lease keelson-run -o jsonpath='{.spec.holderIdentity}' 2>/dev/null || true`;
    return (await stack.run("cp1", ask)) || undefined;
  }
});

/** A pod that holds up the drain of w2 until the test deletes it. */
const slowToLeave = JSON.stringify({
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata: { name: "slow" },
  spec: {
    selector: { matchLabels: { app: "slow" } },
    template: {
      metadata: { labels: { app: "slow" } },
      spec: {
        nodeSelector: { "kubernetes.io/hostname": "w2" },
        terminationGracePeriodSeconds: 900,
        containers: [
          {
            name: "slow",
            image: `registry.k8s.io/pause:${releaseOf(defaultKubernetes).pause}`,
            lifecycle: { preStop: { sleep: { seconds: 850 } } },
          },
        ],
      },
    },
  },
});
