import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import fc from "fast-check";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { waitForApp } from "../../../scripts/local/clusters.ts";
import { killAt } from "../../support/clusters/killable-run.ts";
import { previousKubernetes } from "../../support/clusters/previous-kubernetes.ts";
import { assertHardenedCluster } from "../../support/hardening/cis.ts";
import type { HardenedStack, Hosts } from "../../support/hardening/hardened-stack.ts";
import { succeed } from "../../support/harness/command.ts";
import { LifecycleStory, type Snapshot } from "../../support/journeys/lifecycle-story.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

// A seed that has passed rarely finds more, so each run tries a new one. The title names it.
const seed = Number(process.env["KEELSON_SEED"] ?? randomInt(1, 1_000_000));
assert.ok(Number.isInteger(seed), "Set KEELSON_SEED to a number, such as 7");

describe(`a hardened cluster in the sequence of seed ${String(seed)}`, function () {
  this.timeout(900_000);
  const story = new LifecycleStory("story", { isSchedulable: true });
  const steps = stepsOf(story);
  let unencrypted: Snapshot;

  story.step("is created without hardening", () => story.create({ kubernetes: previousKubernetes }));

  story.step("is hardened while its only control plane host runs", async () => {
    unencrypted = await story.snapshot();
    await story.update({ hardening: "cis" });
  });

  story.step("encrypts the Secrets of an earlier snapshot", () => story.restore(unencrypted));

  for (const [index, name] of sequenceOf(Object.keys(steps)).entries())
    story.step(`works after step ${String(index + 1)}: ${name}`, steps[name]!);
});

/** Every step once and a second restore, in any order in which the snapshot precedes the restores. */
function sequenceOf(steps: readonly string[]): readonly string[] {
  const all = [...steps, "restore the snapshot"];
  const orders = fc
    .shuffledSubarray(all, { minLength: all.length })
    .filter((order) => order.indexOf("take a snapshot") < order.indexOf("restore the snapshot"));
  return fc.sample(orders, { seed, numRuns: 1, unbiased: true })[0]!;
}

function stepsOf(story: LifecycleStory): Readonly<Record<string, () => Promise<unknown>>> {
  let snapshot: Snapshot;

  async function replace(
    role: keyof Hosts,
    name: string,
    update: () => Promise<unknown> = () => story.update(),
  ): Promise<void> {
    const former = story.cluster.hosts[role];
    await story.edit({ [role]: [name] });
    await update();
    await story.cluster.stack.destroy(...former);
  }

  return {
    upgrade: async () => {
      await story.update({ kubernetes: defaultKubernetes });
      await assertHardenedCluster(story.cluster.cis);
    },
    "rotate the CAs": async () => {
      await story.update({ keyGeneration: 2 });
      await story.update();
    },
    "take a snapshot": async () => {
      snapshot = await story.snapshot();
    },
    "restore the snapshot": () => story.restore(snapshot),
    "replace the worker": () => replace("workers", "w2"),
    "replace the control plane host": () => replace("planes", "cp2"),
    "reboot both hosts": async () =>
      succeed(await story.cluster.stack.keelson(["reboot", "--yes"], story.cluster.settings())),
    "cut the control plane's power": () => cutPower(story.cluster),
    "kill a run": () => replace("workers", "w3", () => killAndResume(story.cluster)),
  };
}

async function killAndResume(cluster: HardenedStack): Promise<void> {
  await killAt("WorkerNode:join", "run", (env) =>
    cluster.stack.pulumi(
      ["up", "--yes", skipPreview({ because: "the test kills the update at a given step" })],
      cluster.settings(),
      env,
    ),
  );
  await cluster.stack.up(cluster.settings());
}

/** No run follows, so the cluster has to come back by itself. Statuses are stale until its system pods have restarted. */
async function cutPower(cluster: HardenedStack): Promise<void> {
  const { stack, hosts } = cluster;
  const [plane = ""] = hosts.planes;
  await stack.powerOff(plane);
  await stack.powerOn(plane);
  await waitFor({
    what: "the control plane to come back",
    deadlineMs: 180_000,
    probe: async () => {
      await stack.run(plane, "pidof calico-node kube-proxy kube-controller-manager >/dev/null");
      await waitForApp([`http://${stack.machine(plane).address}:30080`]);
      return cluster.kubectl("wait -A pod --all --for=condition=Ready --timeout=10s");
    },
  });
}
