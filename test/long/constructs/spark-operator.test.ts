import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import ts from "typescript";
import { conditionsOf, text, valueAt } from "../../../internal/kube/model/fields.ts";
import type { SparkProgram } from "../../e2e/programs/spark/index.ts";
import { type CommandResult, succeed } from "../../support/harness/command.ts";
import { keelsonImport, newProject, writeFiles } from "../../support/constructs/imported-crds.ts";
import { describeLong } from "../../support/harness/long.ts";
import { pulumiStack } from "../../support/engine/pulumi-cli.ts";
import { SingleNodeLab } from "../../support/apps/single-node-lab.ts";
import { resolveSparkImages, sparkImages, sparkVersion } from "../../tools/spark-images.ts";
import { sparkOperatorChart } from "../../tools/spark-operator.ts";

const jobs = `import type { Chart } from "cdk8s";
import { SparkApplication } from "./imports/sparkoperator.k8s.io.ts";

export function addJob(chart: Chart, partitions?: string): void {
  new SparkApplication(chart, "pi", {
    spec: {
      type: "Python",
      mode: "cluster",
      sparkVersion: "${sparkVersion}",
      image: "${sparkImages.spark}",
      mainApplicationFile: "local:///opt/spark/examples/src/main/python/pi.py",
      ...(partitions === undefined ? { suspend: true } : { arguments: [partitions] }),
      driver: { coreRequest: "100m", memory: "512m", serviceAccount: "spark-operator-spark" },
      executor: { instances: 1, coreRequest: "100m", memory: "512m" },
    },
  });
}
`;

const configuration = join(import.meta.dirname, "../../e2e/programs/spark/Pulumi.test.yaml");
const inSpark = "--namespace=spark";

describeLong("Kubeflow's Spark operator, from its own chart and with imported constructs", () => {
  const lab = new SingleNodeLab("spark");
  const stack = pulumiStack("spark", "test");
  let project = "";
  let chart = "";

  before(async function () {
    this.timeout(3_600_000);
    const archive = await resolveSparkImages();
    chart = await sparkOperatorChart();
    project = newProject();
    writeFiles(project, { "jobs.ts": jobs, "misspelled.ts": jobs.replace("instances", "instanzes") });
    await keelsonImport("--chart", chart, "--output", join(project, "imports"));

    await lab.start([archive]);

    await rm(configuration, { force: true });
    succeed(await stack(["stack", "init"]));
  });

  after(async () => {
    for (const path of [project, configuration]) await rm(path, { recursive: true, force: true });
  });

  type Changes = Omit<SparkProgram, "chart" | "jobs">;

  function pulumi(args: readonly string[], changes: Changes): Promise<CommandResult> {
    const program: SparkProgram = { chart, jobs: join(project, "jobs.ts"), ...changes };
    return stack(args, {
      env: { TEST_KUBECONFIG: lab.kubeconfigPath, TEST_PROGRAM: JSON.stringify(program) },
    });
  }

  const up = (changes: Changes) => pulumi(["up", "--yes"], changes);
  const names = async (...args: readonly string[]) =>
    (await lab.list(...args)).map(({ metadata }) => metadata.name);

  async function assertJobCameAfterOperator(): Promise<void> {
    const [job] = await lab.list("sparkapplications", inSpark);
    const created = text(job, "metadata.creationTimestamp");
    const wasAvailable = (await lab.list("deployments", inSpark)).map((deployment) => {
      const available = conditionsOf(deployment)?.find((each) => text(each, "type") === "Available");
      const wasInTime =
        text(available, "status") === "True" && text(available, "lastTransitionTime") <= created;
      return [deployment.metadata.name, wasInTime];
    });
    assert.deepEqual(Object.fromEntries(wasAvailable), {
      "spark-operator-controller": true,
      "spark-operator-webhook": true,
    });
    assert.equal(valueAt(job, "spec.driver.cores"), 1, "the webhook has not set its defaults");
  }

  async function destroyCompletely(changes: Changes): Promise<void> {
    succeed(await pulumi(["destroy", "--yes"], changes));

    assert.deepEqual(await names("sparkapplications", "--all-namespaces"), []);
    const kinds = "namespaces,clusterroles,mutatingwebhookconfigurations,validatingwebhookconfigurations";
    assert.deepEqual(
      (await names(kinds)).filter((name) => name.includes("spark")),
      [],
    );
    // As with Helm, the CRDs of a chart's crds/ folder stay. The next test starts without them.
    succeed(await lab.kubectl("delete", "--filename", join(chart, "crds")));
  }

  it("does not compile a job with a misspelled field", () => {
    const { config } = ts.readConfigFile("tsconfig.json", (path) => ts.sys.readFile(path)) as {
      config: object;
    };
    const { options } = ts.parseJsonConfigFileContent(config, { ...ts.sys, readDirectory: () => [] }, ".");
    const files = ["jobs.ts", "misspelled.ts"].map((name) => join(project, name));

    const compiled = ts.createProgram(files, { ...options, rootDir: "/" });

    const [correct, misspelled] = files.map((file) =>
      compiled
        .getSemanticDiagnostics(compiled.getSourceFile(file))
        .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, " "))
        .join("\n"),
    );
    assert.equal(correct, "");
    assert.match(misspelled ?? "", /'instanzes' does not exist/u);
  });

  const waiting = { engine: "set", wait: true } as const;

  it("halts the release when a job fails after it has started to run", async () => {
    const { exitCode, output } = await up({ ...waiting, partitions: "many" });

    assert.notEqual(exitCode, 0, output);
    assert.match(output, /SparkApplication spark\/pi has failed: .*FAILED/u);
    assert.match((await lab.kubectl("logs", "pi-driver", inSpark)).output, /ValueError/u);
    assert.ok(!(await names("configmaps", inSpark)).includes("next"));
    await assertJobCameAfterOperator();
  });

  it("continues the release once the corrected job has completed", async () => {
    const corrected = { ...waiting, partitions: "2" };

    succeed(await up(corrected));

    const [job] = await lab.list("sparkapplications", inSpark);
    assert.equal(text(job, "status.applicationState.state"), "COMPLETED");
    assert.match((await lab.kubectl("logs", "pi-driver", inSpark)).output, /Pi is roughly 3\.1/u);
    assert.ok((await names("configmaps", inSpark)).includes("next"));
    succeed(await pulumi(["preview", "--refresh", "--expect-no-changes"], corrected));
  });

  it("destroys the job and the operator, and leaves nothing terminating", async () => {
    await destroyCompletely(waiting);
  });

  const orders: Readonly<Record<string, Changes>> = {
    "in a dependent Workload, without set.wait": { engine: "set", isSeparate: true },
    "in the same Workload, without set.wait": { engine: "set" },
    'with the "objects" engine': { engine: "objects" },
  };
  for (const [where, changes] of Object.entries(orders)) {
    it(`previews a job, and applies it after the operator and its webhook are ready, ${where}`, async () => {
      succeed(await pulumi(["up", "--yes"], changes));

      await assertJobCameAfterOperator();
      await destroyCompletely(changes);
    });
  }
});
