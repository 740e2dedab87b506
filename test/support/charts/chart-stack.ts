import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { text } from "../../../internal/kube/model/fields.ts";
import { hasStatus } from "../../../internal/kube/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { type ChartProgram, useHelm } from "./charts.ts";
import { type CommandResult, runCommand, succeed } from "../harness/command.ts";
import { type PulumiResult, pulumiStack } from "../engine/pulumi-cli.ts";
import { type RealApiServer, startRealApiServer } from "../kube/real-api-server.ts";

interface RunOptions {
  readonly flags?: readonly string[];
  /** The name of the Job that fails. */
  readonly failing?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** A stack of test/e2e/programs/chart and an API server, both new for each test. Create it inside a `describe`. */
export class ChartStack {
  server!: RealApiServer;
  folder = "";
  /** Each hook that has run, with the host in the ConfigMap "db" at that time. */
  ran: string[] = [];
  readonly #pulumi: ReturnType<typeof pulumiStack>;

  constructor() {
    const stack = `test-${process.pid}`;
    const configuration = join(import.meta.dirname, `../../e2e/programs/chart/Pulumi.${stack}.yaml`);
    this.#pulumi = pulumiStack("chart", stack);
    useHelm();

    beforeEach(async () => {
      this.ran = [];
      this.server = await startRealApiServer({ isOneOfMany: true });
      this.folder = await mkdtemp(join(tmpdir(), "keelson-charts-"));
      succeed(await this.#pulumi(["stack", "init"], { env: { KEELSON_STATE: this.folder } }));
    });

    afterEach(async () => {
      await this.server.stop();
      await rm(this.folder, { recursive: true, force: true });
      await rm(configuration, { force: true });
    });
  }

  readonly up = (program: ChartProgram, options: RunOptions = {}): Promise<PulumiResult> =>
    this.#run("up", { ...options, env: { ...options.env, TEST_PROGRAM: JSON.stringify(program) } });

  readonly preview = (program: ChartProgram): Promise<CommandResult> =>
    this.#run("preview", { flags: ["--diff"], env: { TEST_PROGRAM: JSON.stringify(program) } });

  readonly destroy = (options: RunOptions = {}): Promise<CommandResult> => this.#run("destroy", options);

  readonly helm = (...args: readonly string[]): Promise<CommandResult> =>
    this.#withJobs(runCommand("helm", [...args, "--kubeconfig", this.server.kubeconfigPath], {}), "");

  readonly settings = (namespace = "default"): Promise<KubeObject | undefined> =>
    this.server.client.find<KubeObject>(`/api/v1/namespaces/${namespace}/configmaps/db`);

  #run(verb: string, { flags = [], failing = "", env }: RunOptions): Promise<PulumiResult> {
    const command = this.#pulumi([verb, ...(verb === "preview" ? [] : ["--yes"]), ...flags], {
      env: { ...env, KEELSON_STATE: this.folder, TEST_KUBECONFIG: this.server.kubeconfigPath },
    });
    return this.#withJobs(command, failing);
  }

  async #withJobs<Result extends CommandResult>(command: Promise<Result>, failing: string): Promise<Result> {
    let result: Result | undefined;
    while ((result = await Promise.race([command, setTimeout(300, undefined)])) === undefined) {
      await this.#runJobs(failing).catch((error: unknown) => {
        if (!hasStatus(error, 404)) throw error;
      });
    }
    return result;
  }

  /** Stands in for the Job controller and the garbage collector. */
  async #runJobs(failing: string): Promise<void> {
    const { client } = this.server;
    const { items } = await client.request<{ items: KubeObject[] }>({ path: "/apis/batch/v1/jobs" });
    for (const job of items) {
      const { name, namespace = "", deletionTimestamp } = job.metadata;
      const patch = (subresource: string, body: object) =>
        client.request({
          method: "PATCH",
          path: `/apis/batch/v1/namespaces/${namespace}/jobs/${name}${subresource}`,
          contentType: "application/merge-patch+json",
          body,
        });
      if (deletionTimestamp !== undefined) await patch("", { metadata: { finalizers: null } });
      if (deletionTimestamp !== undefined || text(job, "status.startTime") !== "") continue;
      this.ran.push(`${name} ${text(await this.settings(namespace), "data.host")}`.trim());
      await patch("/status", { status: finalStatus(name === failing) });
    }
  }
}

function finalStatus(hasFailed: boolean): object {
  const now = new Date().toISOString().replace(/\.\d+/u, "");
  const types = hasFailed ? ["FailureTarget", "Failed"] : ["SuccessCriteriaMet", "Complete"];
  const reason = hasFailed ? "BackoffLimitExceeded" : "CompletionsReached";
  const conditions = types.map((type) => ({ type, status: "True", reason }));
  return {
    startTime: now,
    conditions,
    ...(hasFailed ? { failed: 1 } : { succeeded: 1, completionTime: now }),
  };
}
