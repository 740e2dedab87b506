import { join } from "node:path";
import { type EngineOptions, EngineProject, type EngineResult } from "../engine/project.ts";
import { ServedCluster } from "../kube/served-cluster.ts";
import { bundledProgram } from "../model/bundle-program.ts";
import { SimulatedNode } from "../simulated-hosts/host.ts";
import { simulatedProvider } from "../simulated-hosts/provider.ts";
import type { RolloutProgram } from "./program.ts";

export const [oldVersion, newVersion] = ["1.35.12", "1.36.8"];

/** An app with this image tag is ready on the old Kubernetes version only. */
export const fragile = "fragile";

/** A control plane host and a worker, whose API server shows the versions that they have. */
export class SimulatedCluster {
  api!: ServedCluster;
  cp1!: SimulatedNode;
  w1!: SimulatedNode;

  static async start(): Promise<SimulatedCluster> {
    const cluster = new SimulatedCluster();
    cluster.cp1 = await SimulatedNode.start("cp1", { startApi: () => cluster.#startApi() });
    cluster.w1 = await SimulatedNode.start("w1");
    return cluster;
  }

  /** The versions of its hosts, such as "1.35.12" if they agree. */
  get version(): string {
    return [...new Set([this.cp1, this.w1].map(({ state }) => state.owner?.kubernetes))].join(" and ");
  }

  /** The image tag of an app's Deployment. */
  tagOf(app: string): string | undefined {
    const deployment = this.api.objects.get(`/apis/apps/v1/namespaces/${app}/deployments/web`);
    return /registry\.example\/web:([\w.]+)/.exec(JSON.stringify(deployment?.["spec"] ?? ""))?.[1];
  }

  /** The Kubernetes version for which an app's Deployment was rendered. */
  minorOf(app: string): string | undefined {
    const deployment = this.api.objects.get(`/apis/apps/v1/namespaces/${app}/deployments/web`);
    return /"RENDERED_FOR","value":"([\d.]+)"/.exec(JSON.stringify(deployment?.["spec"] ?? ""))?.[1];
  }

  async stop(): Promise<void> {
    for (const node of [this.w1, this.cp1]) await node.stop();
  }

  async #startApi(): Promise<ServedCluster> {
    this.api = await ServedCluster.start();
    for (const name of ["cp1", "w1"])
      await this.api.client.request({
        method: "POST",
        path: "/api/v1/nodes",
        body: { kind: "Node", metadata: { name } },
      });
    this.api.onRequest = () => {
      this.#reconcile();
    };
    return this.api;
  }

  #reconcile(): void {
    const [server = "", worker = ""] = [this.cp1, this.w1].map(({ state }) => state.owner?.kubernetes);
    this.api.version = server;
    for (const object of this.api.objects.values()) {
      const { kind, metadata } = object;
      const kubeletVersion = `v${metadata.name === "cp1" ? server : worker}`;
      if (kind === "Node") Object.assign(object, { status: { nodeInfo: { kubeletVersion } } });
      if (kind !== "Deployment" || this.tagOf(metadata.namespace ?? "") !== fragile || server === oldVersion)
        continue;
      const conditions = [{ type: "Progressing", status: "False", reason: "ProgressDeadlineExceeded" }];
      Object.assign(object, { status: { conditions } });
    }
  }
}

/** Clusters on simulated hosts in one stack of the real Pulumi engine. Every command gets a new home folder. */
export class SimulatedFleet {
  readonly clusters = new Map<string, SimulatedCluster>();
  program: Omit<RolloutProgram, "hosts"> = { kubernetes: oldVersion, apps: {}, rollout: {} };
  readonly #project: EngineProject;
  readonly #started: SimulatedCluster[] = [];

  private constructor(project: EngineProject) {
    this.#project = project;
  }

  static async create(...names: readonly string[]): Promise<SimulatedFleet> {
    const bundle = await bundledProgram(
      join(import.meta.dirname, "../../.."),
      join(import.meta.dirname, "program.ts"),
    );
    const program = `import ${JSON.stringify(bundle)};`;
    const fleet = new SimulatedFleet(
      await EngineProject.create({ program, provider: await simulatedProvider() }),
    );
    await fleet.#project.must("prod", ["stack", "init"]);
    for (const name of names) await fleet.add(name);
    return fleet;
  }

  async add(name: string): Promise<void> {
    const cluster = await SimulatedCluster.start();
    this.#started.push(cluster);
    this.clusters.set(name, cluster);
  }

  cluster(name: string): SimulatedCluster {
    const cluster = this.clusters.get(name);
    if (cluster === undefined) throw new Error(`There is no cluster ${name}`);
    return cluster;
  }

  /** In the order in which the clusters were added. */
  get versions(): readonly string[] {
    return [...this.clusters.values()].map(({ version }) => version);
  }

  /** Changes the program for this and all later commands. */
  edit(changes: Partial<RolloutProgram>): this {
    this.program = { ...this.program, ...changes };
    return this;
  }

  run(args: readonly string[], { env, kill }: EngineOptions = {}): Promise<EngineResult> {
    const hosts = [...this.clusters].map(
      ([name, { cp1, w1 }]) => [name, { cp1: cp1.args, w1: w1.args }] as const,
    );
    const PROGRAM = JSON.stringify({ ...this.program, hosts: Object.fromEntries(hosts) });
    return this.#project.run("prod", args, { env: { ...env, PROGRAM }, kill });
  }

  up(flags: readonly string[] = [], options?: EngineOptions): Promise<EngineResult> {
    return this.run(["up", "--yes", ...flags], options);
  }

  async stop(): Promise<void> {
    for (const cluster of this.#started) await cluster.stop();
    await this.#project.remove();
  }
}
