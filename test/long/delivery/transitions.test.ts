import assert from "node:assert/strict";
import { copyFile, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import fc from "fast-check";
import { parseAllDocuments } from "yaml";
import { render } from "../../../constructs/testing/index.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import { integer, text, valueAt } from "../../../internal/kube/model/fields.ts";
import {
  Deployment,
  HorizontalPodAutoscaler,
  Job,
  Service,
  StatefulSet,
} from "../../../internal/kube/model/kinds.ts";
import { selects } from "../../../internal/kube/model/label-selector.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { trackLabel } from "../../../internal/names/platform-constants.ts";
import { crds as gatewayCrds } from "../../../platform/gateway/crds.ts";
import { crds as flaggerCrds } from "../../../platform/rollouts/crds.ts";
import { goModule } from "../../../scripts/kubernetes/spec.ts";
import { addApp, profile, type Properties } from "../../e2e/programs/releases/properties.ts";
import { engines, releasesProgram, ReleaseStack } from "../../support/apps/release-stack.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import "../../support/harness/seeded.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import { ControlledCluster } from "../../support/kube/controlled-cluster.ts";
import { hasCommit } from "../../support/package/commit-sources.ts";
import { earlierRelease } from "../../support/package/earlier-release.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { binaryOf, freeAddress } from "../../support/platform/monitoring-binaries.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const first: Properties = {
  scale: { replicas: 4 },
  canary: false,
  resilience: false,
  exposed: false,
  mtls: false,
  port: 8080,
};
const scales = [
  { replicas: 2 },
  { replicas: 4 },
  { autoscale: { min: 3, max: 3 } },
  { autoscale: { min: 5, max: 8 } },
];
const switches = ["canary", "resilience", "exposed", "mtls"] as const;

/** Releases that each change two properties. The scale is one of them in every other release. */
function releasesFrom(start: Properties, count: number): readonly Properties[] {
  const choices = fc.sample(
    fc.tuple(fc.shuffledSubarray([...switches, "port" as const], { minLength: 2, maxLength: 2 }), fc.nat()),
    50 * count,
  );
  const releases = [start];
  for (const [names, number] of choices) {
    const last = releases.at(-1) ?? start;
    const others = scales.filter((scale) => JSON.stringify(scale) !== JSON.stringify(last.scale));
    const [one, other] = names.map((name) =>
      name === "port" ? { port: 17_170 - last.port } : { [name]: !last[name] },
    );
    const next = {
      ...last,
      ...one,
      ...(releases.length % 2 === 1 ? { scale: others[number % others.length] } : other),
    } as Properties;
    const { findings } = render(
      (chart) => {
        addApp(chart, next);
      },
      { namespace: "shop", profile },
    );
    // While a canary stays on, a change is an analysis, which needs a gateway's metrics.
    if (!(last.canary && next.canary) && findings.every(({ severity }) => severity !== "error"))
      releases.push(next);
    if (releases.length > count) break;
  }
  return releases.slice(1);
}

function minimumOf({ scale }: Properties): number {
  return "replicas" in scale ? scale.replicas : scale.autoscale.min;
}

describeLong(
  "Changes of a WebService's properties on both engines, with a real controller manager and Flagger",
  () => {
    let cluster: ControlledCluster;
    const stack = new ReleaseStack<Properties>("properties", () => cluster.server.kubeconfigPath);
    let current = first;

    before(async function () {
      this.timeout(1_800_000);
      const flagger = await binaryOf("flagger");
      const istio = join(
        goModule("istio.io/api", "1.32.0", true) ?? "",
        "kubernetes/customresourcedefinitions.gen.yaml",
      );
      const crds = [
        ...parseAllDocuments(await readFile(istio, "utf8")).map((each) => each.toJS() as KubeObject),
        ...`${gatewayCrds}${flaggerCrds}`
          .split("\n")
          .flatMap((line) => (line === "" ? [] : [JSON.parse(line) as KubeObject])),
      ];
      cluster = await ControlledCluster.start();
      await applyObjects(cluster.server.client, crds, { fieldManager: "keelson-test" });
      const [address, unused] = [await freeAddress(), await freeAddress()];
      const flags = [
        "-mesh-provider=gatewayapi:v1",
        `-selector-labels=${trackLabel}`,
        "-control-loop-interval=2s",
      ];
      cluster.run(flagger, [
        ...flags,
        `-kubeconfig=${cluster.server.kubeconfigPath}`,
        `-port=${address.split(":")[1]}`,
        `-metrics-server=http://${unused}`,
      ]);
      succeed(await stack.up(current));
      await settled();
    });

    after(() => cluster.stop());

    /** The desired replicas and the ready pods that the Service leads to. */
    async function capacityIn(
      namespace: string,
      pods: readonly KubeObject[],
    ): Promise<{ desired: number; ready: number }> {
      const matchLabels = valueAt(
        await cluster.api.read(Service, { namespace, name: "web" }),
        "spec.selector",
      );
      const deployments = await cluster.api.list(Deployment, { namespace });
      const behind = deployments.filter((each) =>
        selects({ matchLabels }, valueAt(each, "spec.template.metadata.labels") as never),
      );
      const ready = pods.filter(
        (pod) =>
          pod.metadata.namespace === namespace &&
          text(pod, "status.phase") === "Running" &&
          selects({ matchLabels }, pod.metadata.labels),
      );
      return {
        desired: behind.reduce((sum, each) => sum + (integer(each, "spec.replicas") ?? 0), 0),
        ready: ready.length,
      };
    }

    /** Waits until only one Deployment runs pods of the service, with the replicas that the program allows. */
    function settled(): Promise<void> {
      const { scale, canary } = current;
      const [min, max] =
        "replicas" in scale ? [scale.replicas, scale.replicas] : [scale.autoscale.min, scale.autoscale.max];
      return eventually(async () => {
        for (const namespace of engines) {
          const running = (await cluster.api.list(Deployment, { namespace })).filter(
            (each) => each.metadata.name.startsWith("web") && integer(each, "spec.replicas") !== 0,
          );
          const counts = [
            "spec.replicas",
            "status.replicas",
            "status.updatedReplicas",
            "status.readyReplicas",
          ].map((path) => integer(running[0], path) ?? 0);
          assert.deepEqual(
            running.map(({ metadata }) => metadata.name),
            [canary ? "web-release-primary" : "web"],
          );
          assert.ok(
            new Set(counts).size === 1 && counts.every((count) => count >= min && count <= max),
            `${namespace}: ${counts.join()}`,
          );
        }
      });
    }

    /** Deploys a release, and fails if the service ever has less capacity than both releases allow. */
    async function change(next: Properties): Promise<void> {
      const floor = Math.min(minimumOf(current), minimumOf(next));
      const shortages = new Set<string>();
      cluster.onPods = async (pods) => {
        for (const namespace of engines) {
          const { desired, ready } = await capacityIn(namespace, pods);
          if (Math.min(desired, ready) < floor)
            shortages.add(`${namespace}: ${desired} desired, ${ready} ready`);
        }
      };
      current = next;
      succeed(await stack.up(next));
      await settled();
      assert.deepEqual([...shortages], []);
    }

    /** Scales as an autoscaler under load does, so that it owns the replicas. */
    async function scaleToMaximum(): Promise<void> {
      for (const namespace of engines) {
        for (const scaler of await cluster.api.list(HorizontalPodAutoscaler, {
          namespace,
          fields: { "metadata.name": "web" },
        })) {
          const body = { spec: { replicas: integer(scaler, "spec.maxReplicas") } };
          await cluster.api.patch(Deployment, scaler.metadata, body, {
            subresource: "scale",
            fieldManager: "kube-controller-manager",
          });
        }
      }
    }

    it("turns autoscaling on, and off again with the same replicas, after a preview", async () => {
      await change({ ...first, scale: { autoscale: { min: 4, max: 6 } } });
      await scaleToMaximum();

      for (const args of [
        ["up", "--target=**::lab/objects/ServiceAccount/objects/web"],
        ["refresh", "--run-program"],
      ]) {
        succeed(await stack.run(first, ...args, "--yes"));
        assert.equal((await cluster.api.list(HorizontalPodAutoscaler)).length, 2, args.join(" "));
      }

      await change(first);
    });

    it("ends a return to an earlier version only once its pods have replaced the others", async () => {
      await change({ ...first, version: 2 });

      succeed(await stack.up(first));

      const web = await cluster.api.read(Deployment, { namespace: "objects", name: "web" });
      assert.deepEqual(
        ["updatedReplicas", "readyReplicas"].map((name) => integer(web, `status.${name}`)),
        [4, 4],
      );
      current = first;
      await settled();
    });

    for (const next of releasesFrom(first, 10)) {
      it(`keeps its capacity on the way to ${JSON.stringify(next).replaceAll('"', "")}`, async () => {
        await change(next);
        await scaleToMaximum();
      });
    }

    it("names a larger volume of a StatefulService in the preview, and accepts it after the steps", async () => {
      await change({ ...first, disk: "1Gi" });
      succeed(await stack.run(current, "preview", "--expect-no-changes"));
      const larger = { ...current, disk: "2Gi" } as const;

      for (const namespace of engines) {
        const { exitCode, output } = await stack.run(larger, "preview");
        assert.notEqual(exitCode, 0);
        assert.match(
          output,
          /does not allow a change of spec.volumeClaimTemplates.*kubectl patch pvc.*--cascade=orphan/su,
        );
        await cluster.api.delete(StatefulSet, { namespace, name: "db" }, { propagationPolicy: "Orphan" });
        await eventually(async () => {
          assert.equal(await cluster.api.get(StatefulSet, { namespace, name: "db" }), undefined);
        });
      }
      await change(larger);
    });
  },
);

describeLong("Jobs that an earlier version of keelson has run, on both engines", () => {
  const commit = "155048ff";
  let cluster: ControlledCluster;
  const stack = new ReleaseStack<{ replicas: number }>("jobs", () => cluster.server.kubeconfigPath);
  const jobs = async (): Promise<readonly string[]> =>
    (await cluster.api.list(Job)).map(({ metadata }) => `${metadata.name} ${metadata.uid}`);

  before(async function () {
    if (!(await hasCommit(commit))) skipBecause(this, `this clone does not reach back to ${commit}`);
    cluster = await ControlledCluster.start();
    succeed(await stack.run({ replicas: 2 }, "config", "set", "keelson:defaults", "compatible"));
    const { folder, env } = await earlierRelease(
      commit,
      ["Pulumi.yaml", "index.ts", "jobs.ts"].map((name) => join(releasesProgram, name)),
    );
    try {
      const configuration = join(releasesProgram, "Pulumi.jobs.yaml");
      await copyFile(join(import.meta.dirname, "../../..", configuration), join(folder, configuration));
      const args = [
        "-C",
        join(folder, releasesProgram),
        "up",
        "--yes",
        skipPreview({ because: "the preview of an earlier release cannot be fixed any more" }),
        "--stack=jobs",
      ];
      succeed(
        await runCommand(process.execPath, [join(folder, "scripts/pulumi.ts"), ...args], {
          env: { ...env, ...stack.env({ replicas: 2 }) },
        }),
      );
    } finally {
      await rm(folder, { recursive: true });
    }
  });

  after(() => cluster.stop());

  it("do not run again, whether they still exist or have expired", async () => {
    await eventually(async () => {
      assert.deepEqual(
        (await cluster.api.list(Job)).map((job) => integer(job, "status.succeeded")),
        [1, 1, 1, 1],
      );
    });
    for (const { metadata } of await cluster.api.list(Job))
      if (metadata.name.startsWith("expired"))
        await cluster.api.delete(Job, metadata, { propagationPolicy: "Background" });
    const before = await jobs();

    succeed(await stack.run({ replicas: 2 }, "up", "--yes"));
    succeed(await stack.up({ replicas: 3 }, "--refresh"));

    assert.deepEqual(await jobs(), before);
    succeed(await stack.run({ replicas: 3 }, "preview", "--expect-no-changes"));
  });
});
