import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { text, valueIn } from "../../../internal/kube/model/fields.ts";
import { stateFolder } from "../../e2e/programs/data-jobs/apps.ts";
import type { DataJobsProgram } from "../../e2e/programs/data-jobs/index.ts";
import { type CommandResult, succeed } from "../../support/harness/command.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { describeLong } from "../../support/harness/long.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { SingleNodeLab } from "../../support/apps/single-node-lab.ts";
import { resolveFlink } from "../../tools/flink-image.ts";
import { resolveSparkImages } from "../../tools/spark-images.ts";

describeLong("Data jobs on their operators", () => {
  const lab = new SingleNodeLab("jobs");
  let crds = "";

  before(async function () {
    this.timeout(3_600_000);
    const flink = await resolveFlink();
    crds = flink.crds;
    await lab.start([flink.archive, await resolveSparkImages()], `mkdir -m 777 ${stateFolder}`);
  });

  /** A stack for the suite that calls this. */
  function stackOf(
    name: string,
  ): (args: readonly string[], program: DataJobsProgram) => Promise<CommandResult> {
    const stack = pulumiStack("data-jobs", name);
    const configuration = join(import.meta.dirname, `../../e2e/programs/data-jobs/Pulumi.${name}.yaml`);
    before(async () => {
      await rm(configuration, { force: true });
      succeed(await stack(["stack", "init"]));
    });
    after(() => rm(configuration, { force: true }));
    return (args, program) =>
      stack(args, { env: { TEST_KUBECONFIG: lab.kubeconfigPath, TEST_PROGRAM: JSON.stringify(program) } });
  }

  const up = ["up", "--yes"];
  const logsOf = async (namespace: string, ...pod: readonly string[]): Promise<string> =>
    succeed(await lab.kubectl("logs", "--namespace", namespace, "--tail=-1", ...pod)).stdout;

  /** Reads the metrics of a pod where its annotations say they are. */
  async function scrape(namespace: string, selector: string): Promise<string> {
    const [pod] = await lab.list("pods", "--namespace", namespace, "--selector", selector);
    const { name, annotations = {} } = pod?.metadata ?? assert.fail(`no pod has ${selector}`);
    const { "prometheus.io/port": port = "", "prometheus.io/path": path = "" } = annotations;
    const url = `/api/v1/namespaces/${namespace}/pods/${name}:${port}/proxy${path}`;
    return succeed(await lab.kubectl("get", "--raw", url)).stdout;
  }

  async function assertRestricted(namespace: string): Promise<void> {
    const [found] = await lab.list("namespaces", `--field-selector=metadata.name=${namespace}`);
    assert.equal(valueIn(found, ["metadata", "labels", "pod-security.kubernetes.io/enforce"]), "restricted");
  }

  describe("FlinkJob", () => {
    const pulumi = stackOf("flink");
    const deploy = (release: string) => pulumi(up, { engine: "flink", crds, release });
    const taskManager = "component=taskmanager";

    /** What the current TaskManager has counted. It fails if there is nothing yet, or a count is wrong. */
    async function counted(): Promise<{ release: string; origin: string; first: number; last: number }> {
      const logs = await logsOf("flink", "--selector", taskManager);
      const lines = [...logs.matchAll(/^counter (\w+) (\S+) (\d+) (\d+)\n/gmu)];
      const [, release = "", origin = "", first] = lines[0] ?? assert.fail("nothing is counted yet");
      for (const [line, , , number, count] of lines) assert.equal(count, number, line);
      return { release, origin, first: Number(first), last: Number(lines.at(-1)?.[3]) };
    }

    it("runs a job under the restricted Pod Security Standard", async () => {
      succeed(await deploy("one"));

      await assertRestricted("flink");
      await eventually(async () => {
        assert.equal((await counted()).first, 1);
      });
    });

    it("serves Flink's metrics", async () => {
      assert.match(await scrape("flink", taskManager), /^flink_taskmanager_/mu);
    });

    it("keeps the count when the TaskManager is deleted", async () => {
      const { origin } = await counted();
      await eventually(async () => {
        // Any checkpoint but the first has some numbers in it.
        assert.match(await logsOf("flink", "deployment/counter"), /Completed checkpoint [2-9]/u);
      });

      succeed(await lab.kubectl("delete", "pods", "--namespace=flink", "--selector", taskManager));

      await eventually(async () => {
        const now = await counted();
        assert.equal(now.origin, origin);
        assert.ok(now.first > 1);
      }, 180);
    });

    it("continues from a savepoint after an upgrade, and waits for the new job", async () => {
      const earlier = await counted();

      succeed(await deploy("two"));

      assert.match(
        await logsOf("flink", "deployment/counter"),
        /from savepoint file:\/+state\/counter\/savepoints\//u,
      );
      await eventually(async () => {
        const now = await counted();
        assert.deepEqual([now.release, now.origin], ["two", earlier.origin]);
        assert.ok(now.first > earlier.last);
      });
    });

    it("finds no drift after the operator has worked on the resource", async () => {
      succeed(
        await pulumi(["preview", "--refresh", "--expect-no-changes"], {
          engine: "flink",
          crds,
          release: "two",
        }),
      );
    });
  });

  describe("SparkJob", () => {
    const pulumi = stackOf("spark");
    // The sum of the squares below n is (n - 1) n (2n - 1) / 6.
    const total = (99_999n * 100_000n * 199_999n) / 6n;
    let metrics = "";

    it("gives the exact result after one of two executors is deleted", async () => {
      const release = pulumi(up, { engine: "spark" });
      try {
        let hasEnded = false;
        void release.then(() => (hasEnded = true));
        await eventually(async () => {
          if (!hasEnded) assert.match(await logsOf("spark", "squares-driver"), /^before: /mu);
        }, 420);
        assert.ok(!hasEnded, "the release has ended before the job");
        metrics = await scrape("spark", "spark-role=driver").catch(String);

        succeed(await lab.kubectl("delete", "pods", "--namespace=spark", "--selector=spark-exec-id=1"));
      } finally {
        succeed(await release);
      }

      const logs = await logsOf("spark", "squares-driver");
      assert.match(logs, new RegExp(`^before: ${total} from executors 1 2$`, "mu"));
      assert.match(logs, new RegExp(`^after: ${total} from executors 2( 3)?$`, "mu"));
      const [job] = await lab.list("sparkapplications", "--namespace=spark");
      assert.equal(text(job, "status.applicationState.state"), "COMPLETED");
      await assertRestricted("spark");
    });

    it("serves the executors' metrics from the driver", () => {
      assert.match(metrics, /^metrics_executor_completedTasks_total\{.*executor_id="2"/mu);
    });

    it("has the add-on's webhook validate jobs", async () => {
      const patch = JSON.stringify({ spec: { sparkConf: { "spark.master": "local" } } });
      const job = ["sparkapplication/squares", "--namespace=spark"];

      const { output } = await lab.kubectl(
        "patch",
        ...job,
        "--dry-run=server",
        "--type=merge",
        "--patch",
        patch,
      );

      assert.match(output, /sparkConf key "spark.master" is not allowed/u);
    });
  });
});
