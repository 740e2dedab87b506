import { appendFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { cloudLabel } from "../../../fleet/clusters/node-labels.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { EngineProject, type EngineResult, type StateResource } from "../engine/project.ts";
import { FakeCluster, fakeVolume } from "../kube/fake-cluster.ts";
import { ServedCluster } from "../kube/served-cluster.ts";
import { SimulatedNode } from "../simulated-hosts/host.ts";
import type { HostState } from "../simulated-hosts/protocol.ts";
import { simulatedProvider } from "../simulated-hosts/provider.ts";
import { bundledProgram } from "./bundle-program.ts";
import {
  appAt,
  type AppId,
  declaredApps,
  engines,
  formerNames,
  objectsOf,
  type Program,
  type StackId,
  stackIds,
} from "./declarations.ts";
import type { ProgramFile } from "./program.ts";
import { changedField, type Command, type Event } from "./steps.ts";

type HostId = "controlPlane" | "worker" | "spare";

export interface LiveObject {
  readonly cluster: StackId;
  readonly path: string;
  readonly uid: string;
  readonly app: AppId | undefined;
  readonly object: KubeObject;
}

/** What is on the clusters and hosts at one moment. */
export interface Snapshot {
  readonly objects: readonly LiveObject[];
  readonly hosts: Readonly<Record<HostId, HostState & { readonly isHealthy: boolean }>>;
}

/** The project, clusters and hosts that steps act on. It holds no expectations. */
export class World {
  readonly #project: EngineProject;
  readonly #clusters: Record<StackId, ServedCluster>;
  readonly #hosts: Readonly<Record<HostId, SimulatedNode>>;
  readonly #stackNames = { prod: "prod", staging: "staging" };
  #home = 0;

  private constructor(
    project: EngineProject,
    clusters: Record<StackId, ServedCluster>,
    hosts: Record<HostId, SimulatedNode>,
  ) {
    this.#project = project;
    this.#clusters = clusters;
    this.#hosts = hosts;
  }

  static async start(checkout = join(import.meta.dirname, "../../..")): Promise<World> {
    const bundle = await bundledProgram(checkout);
    const project = await EngineProject.create({
      program: `import ${JSON.stringify(bundle)};`,
      checkout,
      // Selecting the recommended defaults is one of the steps.
      defaults: "compatible",
      provider: await simulatedProvider(checkout),
      // The Go processes are too short-lived to need garbage collection.
      env: { NODE_COMPILE_CACHE: join(dirname(bundle), "cache"), GOGC: "off", GOMEMLIMIT: "512MiB" },
    });
    for (const stack of stackIds) await project.must(stack, ["stack", "init"]);
    return new World(
      project,
      { prod: await ServedCluster.start(), staging: await ServedCluster.start() },
      {
        controlPlane: await SimulatedNode.start("cp1", { startApi: apiWithVolume }),
        worker: await SimulatedNode.start("w1"),
        spare: await SimulatedNode.start("cp1"),
      },
    );
  }

  async stop(): Promise<void> {
    for (const server of this.#servers) await server.stop();
    await this.#project.remove();
  }

  snapshot(): Snapshot {
    const objects = stackIds.flatMap((cluster) =>
      [...this.#clusters[cluster].objects].map(([path, object]) => ({
        cluster,
        path,
        uid: object.metadata.uid!,
        app: appAt(path),
        object,
      })),
    );
    const read = (id: HostId): Snapshot["hosts"][HostId] => ({
      ...this.#hosts[id].state,
      isHealthy: this.#hosts[id].isHealthy,
    });
    return structuredClone({
      objects,
      hosts: { controlPlane: read("controlPlane"), worker: read("worker"), spare: read("spare") },
    });
  }

  resources(stack: StackId): Promise<readonly StateResource[]> {
    return this.#project.resources(this.#stackNames[stack]);
  }

  async run(
    stack: StackId,
    program: Program,
    command: Command,
    flags: readonly string[],
  ): Promise<EngineResult> {
    const file = join(this.#project.folder, "program.json");
    await writeFile(file, JSON.stringify(this.#render(program)), { mode: 0o600 });
    if (command.newHome === true) await this.#discardHome();
    const env = {
      TEST_PROGRAM: file,
      ...(command.patchForce === true && { PULUMI_K8S_ENABLE_PATCH_FORCE: "true" }),
      ...(command.runProgram === "variable" && { PULUMI_RUN_PROGRAM: "true" }),
      ...(command.deleteUnreachable === true && { PULUMI_K8S_DELETE_UNREACHABLE: "true" }),
    };
    const options = { env, home: `computer-${this.#home}`, kill: this.#abortAt(command.killAt) };
    const name = this.#stackNames[stack];
    if (command.run !== "rename")
      return await this.#project.run(name, [...argumentsOf(command), ...flags], options);
    this.#stackNames[stack] = `${name}-new`;
    return await this.#project.run(name, ["stack", "rename", this.#stackNames[stack]], options);
  }

  async cause(stack: StackId, event: Event): Promise<void> {
    const cluster = this.#clusters["cluster" in event ? event.cluster : stack];
    switch (event.event) {
      case "delete":
        return cluster.client.request({ method: "DELETE", path: event.path });
      case "annotate consent":
        return patch(cluster, event.path, {
          metadata: { annotations: { "keelson.dev/when-deleted": "Delete" } },
        });
      case "change field":
        return patch(cluster, event.path, changedField);
      case "replace cluster":
        return this.#replaceCluster(stack, event.sameAddress);
      case "cluster reachable":
        return cluster.setReachable(event.is);
      case "worker reachable":
        return this.#hosts.worker.setReachable(event.is);
      case "revoke token":
        cluster.revokeToken();
        return;
      case "host drift":
        for (const host of Object.values(this.#hosts)) host.drift();
        return;
      case "project setting":
        return appendFile(
          join(this.#project.folder, "Pulumi.yaml"),
          "config:\n  keelson:defaults: recommended\n",
        );
    }
  }

  get #servers(): readonly (ServedCluster | SimulatedNode)[] {
    return [...Object.values(this.#clusters), ...Object.values(this.#hosts)];
  }

  async #replaceCluster(stack: StackId, sameAddress: boolean): Promise<void> {
    const old = this.#clusters[stack];
    await old.stop();
    this.#clusters[stack] = await ServedCluster.start(sameAddress ? old.address : undefined);
  }

  /** A path in the state must not lead a new computer to the files of the last one. */
  async #discardHome(): Promise<void> {
    await rm(join(this.#project.folder, "../homes"), { recursive: true });
    this.#home += 1;
  }

  #abortAt(change: number | undefined): AbortSignal {
    const controller = new AbortController();
    let changes = 0;
    for (const server of this.#servers) {
      server.onChange = () => {
        changes += 1;
        if (changes === change) controller.abort();
      };
    }
    return controller.signal;
  }

  #render(program: Program): ProgramFile {
    const workloads = declaredApps(program).map((id) => {
      const app = program.apps[id];
      const engine = engines[id];
      return {
        name: `${id}${app.renames}`,
        formerNames: formerNames(id, app),
        args: {
          namespace: { name: id, podSecurity: "baseline" as const },
          allowRemoval: app.allowRemoval,
          ...(engine && { engine }),
        },
        objects: [...objectsOf(id, app).values()].filter(({ kind }) => kind !== "Namespace"),
      };
    });
    return {
      kubeconfig: this.#clusters[program.kubeconfig].kubeconfig,
      metal: this.#renderMetal(program),
      workloads,
    };
  }

  #renderMetal({ metal, hasWorker }: Program): ProgramFile["metal"] {
    const { controlPlane, worker, spare } = this.#hosts;
    if (metal === "none") return undefined;
    if (metal === "renamed")
      return { name: "renamed", args: { controlPlane: { hosts: { cp1: spare.args } } } };
    // With this label, keelson takes the host for a cloud machine, which it protects from a rename of the cluster.
    const cp1 = { ...controlPlane.args, labels: { [cloudLabel]: "simulated" } };
    const pools = hasWorker ? { general: { hosts: { w1: worker.args } } } : {};
    return { name: "metal", args: { controlPlane: { hosts: { cp1 } }, pools } };
  }
}

function patch({ client }: ServedCluster, path: string, body: object): Promise<void> {
  const query = { fieldManager: "kubectl-patch" };
  return client.request({ method: "PATCH", contentType: "application/merge-patch+json", path, query, body });
}

async function apiWithVolume(): Promise<FakeCluster> {
  const api = await FakeCluster.start([]);
  api.lists["persistentvolumes"] = [fakeVolume("orders", "cp1")];
  return api;
}

function argumentsOf({ run, replace, target, ...command }: Command): readonly string[] {
  const flags = {
    "--yes": run !== "preview",
    "--skip-preview": run !== "preview" && run !== "cancel",
    "--refresh": command.refresh,
    "--run-program": command.runProgram === "flag",
    "--continue-on-error": command.continueOnError,
    "--clear-pending-creates": command.clearPendingCreates,
  };
  return [
    run,
    ...Object.entries(flags).flatMap(([flag, isSet]) => (isSet === true ? [flag] : [])),
    ...(replace === undefined ? [] : ["--replace", `**:${replace}::**`]),
    ...(target === undefined ? [] : ["--target", `**::${target}*`, "--target", `**::edge/${target}**`]),
  ];
}
