import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { EngineProject } from "../engine/project.ts";
import { type CommandResult, type Intervention, runCommand } from "../harness/command.ts";
import { ServedCluster } from "../kube/served-cluster.ts";

const program = `
import { appendFileSync } from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { canaryWave, rest, waves } from "keelson/clusters";
import { WebService } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";

const { kubeconfigs, tag, lastWave, rules, hasDependent, failsLate } = JSON.parse(process.env.TEST_INPUT);
if (!pulumi.runtime.isDryRun()) appendFileSync("updates", process.pid + "\\n");
process.on("SIGUSR2", () => process.exit(0));
const clusters = Object.entries(kubeconfigs).map(
  ([name, kubeconfig]) => new ExistingCluster(name, { kubeconfig, profile: { kubernetes: "1.35" } }),
);
const args = {
  clusters,
  set: { lock: "fleet.lock.json", waves: waves([canaryWave(1), canaryWave(1), rest(lastWave)], rules) },
  app: (chart) => new WebService(chart, "web", { image: "registry.example/web:" + tag, port: 8080 }),
};
// Pulumi's SDK cannot read this back from the state.
export const empty = new pulumi.asset.StringAsset("");
const shop = new Workload("shop", args);
if (hasDependent) new Workload("cart", args, { dependsOn: shop });
if (failsLate && !pulumi.runtime.isDryRun()) shop.addresses.apply(() => Promise.reject(new Error("no DNS record")));`;

/** What the program declares. */
export interface FleetProgram {
  readonly tag: string;
  readonly lastWave?: object;
  readonly rules?: object;
  /** Adds the app "cart", which depends on "shop". */
  readonly hasDependent?: boolean;
  /** Fails the update once "shop" has its addresses. */
  readonly failsLate?: boolean;
}

/** Apps on in-memory clusters, by default "shop" in three waves, released by `keelson fleet` and the real Pulumi engine. */
export class ServedFleet {
  readonly clusters: readonly ServedCluster[];
  readonly project: EngineProject;
  readonly #kubeconfigs: Readonly<Record<string, string>>;

  private constructor(clusters: readonly ServedCluster[], project: EngineProject) {
    this.clusters = clusters;
    this.project = project;
    this.#kubeconfigs = Object.fromEntries(
      clusters.map(({ kubeconfig }, index) => [`c${index}`, kubeconfig]),
    );
  }

  /** Starts the clusters "c0", "c1" and "c2". */
  static async start(source = program): Promise<ServedFleet> {
    const project = await EngineProject.create({ program: source });
    await project.must("prod", ["stack", "init"], { home: "user" });
    return new ServedFleet(await Promise.all([0, 1, 2].map(() => ServedCluster.start())), project);
  }

  async stop(): Promise<void> {
    await Promise.all(this.clusters.map((cluster) => cluster.stop()));
    await this.project.remove();
  }

  /** Runs `keelson fleet`, and counts the updates that it starts. */
  async run(
    words: readonly string[],
    declared: FleetProgram,
    when?: Intervention,
  ): Promise<CommandResult & { readonly updates: number }> {
    const before = await this.programs();
    const result = await this.keelson(["fleet", ...words], declared, { ...(when && { when }) });
    return { ...result, updates: (await this.programs()).length - before.length };
  }

  /** Runs a command of keelson. Another `home` stands for another computer. */
  async keelson(
    words: readonly string[],
    declared: FleetProgram,
    { home = "user", when }: { readonly home?: string; readonly when?: Intervention } = {},
  ): Promise<CommandResult> {
    const { folder } = this.project;
    await mkdir(join(folder, "../homes", home, "tmp"), { recursive: true });
    const env = {
      ...(this.project.environment(join(folder, "../homes", home)) as Record<string, string>),
      ...this.#input(declared),
    };
    const args = ["cli/main.ts", ...words, "-C", folder, "--stack", "prod"];
    return runCommand(process.execPath, args, { env, ...(when && { when }) });
  }

  /** From now on, a Deployment with an image tag that starts with "broken" never becomes ready. */
  breakImages(): void {
    for (const cluster of this.clusters) {
      const objects = cluster.handOverWorkloads(() => {
        for (const object of objects.values()) settle(object);
      });
    }
  }

  /** Runs Pulumi itself, which must succeed. */
  pulumi(args: readonly string[], declared: FleetProgram): ReturnType<EngineProject["must"]> {
    return this.project.must("prod", args, { home: "user", env: this.#input(declared) });
  }

  #input(declared: FleetProgram): Readonly<Record<string, string>> {
    return { TEST_INPUT: JSON.stringify({ ...declared, kubeconfigs: this.#kubeconfigs }) };
  }

  /** The process ID of the program in each update so far. */
  async programs(): Promise<readonly number[]> {
    const text = await readFile(join(this.project.folder, "updates"), { encoding: "utf8", flag: "a+" });
    return text.split("\n").slice(0, -1).map(Number);
  }

  /** The image tag of an app on each cluster, or "-" where it does not run. */
  tags(app = "shop"): string {
    const path = `/apis/apps/v1/namespaces/${app}/deployments/web`;
    return this.clusters
      .map(({ objects }) => /example\/web:(\w+)/u.exec(JSON.stringify(objects.get(path) ?? {}))?.[1] ?? "-")
      .join(" ");
  }

  /** The names of the sets in the stack's state. */
  async sets(): Promise<readonly string[]> {
    const sets = (await this.project.resources("prod")).filter(({ type }) => type.endsWith(":AppliedSet"));
    return sets.map(({ urn }) => urn.slice(urn.lastIndexOf(":") + 1)).sort();
  }
}

function settle(object: KubeObject): void {
  if (object.kind === "Job")
    Object.assign(object, { status: { conditions: [{ type: "Complete", status: "True" }] } });
  if (object.kind === "PersistentVolumeClaim") Object.assign(object, { status: { phase: "Bound" } });
  if (object.kind !== "Deployment") return;
  const { replicas = 1 } = object["spec"] as { replicas?: number };
  const [ready, status, reason] = JSON.stringify(object["spec"]).includes("/web:broken")
    ? [0, "False", "ProgressDeadlineExceeded"]
    : [replicas, "True", "NewReplicaSetAvailable"];
  const conditions = [
    { type: "Available", status },
    { type: "Progressing", status, reason },
  ];
  Object.assign(object, {
    status: {
      replicas,
      updatedReplicas: replicas,
      readyReplicas: ready,
      availableReplicas: ready,
      conditions,
    },
  });
}
