import { appendFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { cloudLabel } from "../../../fleet/members/node-labels.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { EngineProject, type EngineResult, type StateResource } from "../engine/project.ts";
import { fakeVolume } from "../kube/fake-cluster.ts";
import { ServedCluster } from "../kube/served-cluster.ts";
import { SimulatedNode } from "../simulated-hosts/host.ts";
import type { HostState } from "../simulated-hosts/protocol.ts";
import { simulatedProvider } from "../simulated-hosts/provider.ts";
import { bundledProgram } from "./bundle-program.ts";
import { Controllers } from "./controllers.ts";
import {
  agentOf,
  appAt,
  type AppId,
  backendName,
  declaredApps,
  deployment,
  engines,
  fenceCrd,
  formerNames,
  objectsOf,
  type Program,
  type StackId,
  stackIds,
} from "./declarations.ts";
import { imageOf, isReady } from "./pods.ts";
import type { ProgramFile } from "./program.ts";
import { changedField, type Command, type Disturbance, type Event, type StackMove } from "./steps.ts";
import { skipPreview } from "../engine/skip-preview.ts";

type HostId = "controlPlane" | "worker" | "spare";

export interface LiveObject {
  readonly cluster: StackId;
  readonly path: string;
  readonly uid: string;
  readonly app: AppId | undefined;
  /** Without its status, which only controllers write. */
  readonly object: KubeObject;
}

export interface LivePod {
  readonly cluster: StackId | "metal";
  /** The path of its workload. */
  readonly workload: string;
  readonly name: string;
  readonly uid: string;
  readonly image: string;
  readonly isReady: boolean;
  /** Whether it has lost its node or its disk, which no release can fix. */
  readonly isBeyondRepair: boolean;
}

/** The controllers act at once, so this only ends the wait for what never becomes ready. */
const set = { timeoutSeconds: 20 };

/** What is on the clusters and hosts at one moment. */
export interface Snapshot {
  readonly objects: readonly LiveObject[];
  readonly pods: readonly LivePod[];
  /** The Nodes of the cluster on hosts. */
  readonly nodes: readonly string[];
  readonly hosts: Readonly<Record<HostId, HostState & { readonly isHealthy: boolean }>>;
}

/** The project, clusters and hosts that steps act on. It holds no expectations. */
export class World {
  readonly #project: EngineProject;
  readonly #clusters: Record<StackId, ServedCluster>;
  readonly #controllers: Record<StackId, Controllers> & { metal?: Controllers };
  #hosts!: Readonly<Record<HostId, SimulatedNode>>;
  #hasWorkerNode = false;
  readonly #stackNames = { prod: "prod", staging: "staging" };
  #home = 0;

  private constructor(project: EngineProject, clusters: Record<StackId, ServedCluster>) {
    this.#project = project;
    this.#clusters = clusters;
    this.#controllers = { prod: new Controllers(clusters.prod), staging: new Controllers(clusters.staging) };
  }

  static async start(): Promise<World> {
    const checkout = process.env["TEST_CHECKOUT"] ?? join(import.meta.dirname, "../../..");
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
    const world = new World(project, {
      prod: await startCluster(),
      staging: await startCluster(),
    });
    world.#hosts = {
      controlPlane: await SimulatedNode.start("cp1", { startApi: () => world.#startMetalApi() }),
      worker: await SimulatedNode.start("w1"),
      spare: await SimulatedNode.start("cp1"),
    };
    return world;
  }

  async stop(): Promise<void> {
    for (const server of this.#servers) await server.stop();
    await this.#project.remove();
  }

  snapshot(): Snapshot {
    const objects = stackIds.flatMap((cluster) =>
      [...this.#clusters[cluster].objects]
        .filter(([, { kind }]) => kind !== "Pod")
        .map(([path, object]) => ({
          cluster,
          path,
          uid: object.metadata.uid!,
          app: appAt(path),
          object: { ...object, status: undefined },
        })),
    );
    const read = (id: HostId): Snapshot["hosts"][HostId] => ({
      ...this.#hosts[id].state,
      isHealthy: this.#hosts[id].isHealthy,
    });
    return structuredClone({
      objects,
      pods: [...stackIds, "metal" as const].flatMap((id) => podsOn(id, this.#controllers[id])),
      nodes: this.#controllers.metal?.pods.nodes ?? [],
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
    const file = await this.#write(this.#render(program));
    if (command.newHome === true) await this.#discardHome();
    const env = {
      TEST_PROGRAM: file,
      ...(command.patchForce === true && { PULUMI_K8S_ENABLE_PATCH_FORCE: "true" }),
      ...(command.takeOver === true && { KEELSON_TAKE_OVER: "true" }),
      ...(command.runProgram === "variable" && { PULUMI_RUN_PROGRAM: "true" }),
      ...(command.deleteUnreachable === true && { PULUMI_K8S_DELETE_UNREACHABLE: "true" }),
    };
    const options = { env, home: `computer-${this.#home}`, kill: this.#abortAt(command.killAt) };
    const name = this.#stackNames[stack];
    if (command.run !== "rename") {
      const result = await (command.isOnly === true
        ? this.#project.keelson(name, ["up", "--yes", ...onlyOptions(command, program)], options)
        : this.#project.run(
            name,
            [...argumentsOf(command), ...selectionOf(command, program), ...flags],
            options,
          ));
      // Simulated hosts neither register nor delete Nodes, so the worker's Node follows its resource.
      if (stack === "prod")
        this.#hasWorkerNode = (await this.resources(stack)).some(({ type }) => type.endsWith(":WorkerNode"));
      this.#reconcile();
      return result;
    }
    this.#stackNames[stack] = `${name}-new`;
    return await this.#project.run(name, ["stack", "rename", this.#stackNames[stack]], options);
  }

  async cause(stack: StackId, event: Event): Promise<void> {
    if (event.event === "guest arrives") await this.#deployGuest(stack, event.namespace, event.engine);
    else if (event.event === "guest leaves")
      await this.#project.must("guest", [...argumentsOf({ run: "destroy" }), "--remove"]);
    else if (event.event === "database degraded") this.#degradeDatabase(stack, event.is);
    else await this.#disturb(stack, event);
    this.#reconcile();
  }

  /** Follows "Which stack owns an app" in docs/concepts/guarantees.md. Returns the first failure or the last result. */
  async move(stack: StackId, program: Program, move: StackMove): Promise<EngineResult> {
    if (move.event === "heir is destroyed")
      return this.#project.run("heir", [...argumentsOf({ run: "destroy" }), "--remove"]);
    const name = this.#stackNames[stack];
    const giveUp = (source: string, destination: string): Promise<EngineResult> =>
      move.by === "annotation" ? this.#removeOwner(stack) : this.#moveState(source, destination);
    if (move.event === "app returns") return giveUp("heir", name);
    await this.#project.must("heir", ["stack", "init"]);
    const result = await giveUp(name, "heir");
    if (result.code !== 0) return result;
    const { kubeconfig } = this.#clusters[stack];
    const file = await this.#write({ kubeconfig, metal: undefined, workloads: renderApp("shop", program) });
    return this.#project.run("heir", argumentsOf({ run: "up" }), { env: { TEST_PROGRAM: file } });
  }

  async #moveState(source: string, destination: string): Promise<EngineResult> {
    const urns = (await this.#project.resources(source))
      .map(({ urn }) => urn)
      .filter((urn) => urn.includes(":Workload::shop"));
    return this.#project.run(undefined, [
      "state",
      "move",
      "--yes",
      "--source",
      source,
      "--dest",
      destination,
      ...urns,
    ]);
  }

  async #removeOwner(stack: StackId): Promise<EngineResult> {
    const cluster = this.#clusters[stack];
    const inventories = [...cluster.objects.keys()].filter((path) => path.includes("/shop/secrets/"));
    for (const path of inventories)
      await patch(cluster, path, { metadata: { annotations: { "keelson.dev/owner": null } } });
    return { code: 0, output: "", preview: "" };
  }

  async #disturb(stack: StackId, event: Disturbance): Promise<void> {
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

  async #deployGuest(stack: StackId, name: AppId, engine: "set" | "objects"): Promise<void> {
    const args = { engine, namespace: { name, create: false } };
    const objects = [deployment("guest", "registry.example/guest:1", false)];
    const workloads = [{ name: "guest", formerNames: [], args, objects }];
    const file = await this.#write({
      kubeconfig: this.#clusters[stack].kubeconfig,
      metal: undefined,
      workloads,
    });
    await this.#project.must("guest", ["stack", "init"]);
    await this.#project.must("guest", argumentsOf({ run: "up" }), { env: { TEST_PROGRAM: file } });
  }

  #degradeDatabase(stack: StackId, isDegraded: boolean): void {
    const { degraded } = this.#controllers[stack].pods;
    degraded.clear();
    for (const { kind, metadata } of this.#clusters[stack].objects.values())
      if (isDegraded && kind === "StatefulSet") degraded.add(metadata.uid);
  }

  #reconcile(): void {
    const nodes = new Map([["cp1", true]]);
    if (this.#hasWorkerNode) nodes.set("w1", this.#hosts.worker.isReachable);
    if (this.#hosts.controlPlane.state.etcd === undefined) delete this.#controllers.metal;
    this.#controllers.metal?.setNodes(nodes);
    for (const stack of stackIds) this.#controllers[stack].reconcile();
  }

  async #startMetalApi(): Promise<ServedCluster> {
    const api = await ServedCluster.start();
    const body = { apiVersion: "v1", kind: "PersistentVolume", ...fakeVolume("orders", "cp1") };
    await api.client.request({ method: "POST", path: "/api/v1/persistentvolumes", body });
    this.#controllers.metal = new Controllers(api);
    this.#controllers.metal.setNodes(new Map([["cp1", true]]));
    return api;
  }

  async #write(program: ProgramFile): Promise<string> {
    const file = join(this.#project.folder, "program.json");
    await writeFile(file, JSON.stringify(program), { mode: 0o600 });
    return file;
  }

  get #servers(): readonly (ServedCluster | SimulatedNode)[] {
    return [...Object.values(this.#clusters), ...Object.values(this.#hosts)];
  }

  async #replaceCluster(stack: StackId, sameAddress: boolean): Promise<void> {
    const old = this.#clusters[stack];
    await old.stop();
    this.#clusters[stack] = await startCluster(sameAddress ? old : undefined);
    this.#controllers[stack] = new Controllers(this.#clusters[stack]);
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
    const workloads = declaredApps(program).flatMap((id) => renderApp(id, program));
    const args = { engine: "set", set, namespace: { name: "agent", podSecurity: "baseline" } } as const;
    const agent = {
      name: "agent",
      isOnMetal: true,
      formerNames: [],
      args,
      objects: [agentOf(program.agent)],
    };
    return {
      kubeconfig: this.#clusters[program.kubeconfig].kubeconfig,
      metal: this.#renderMetal(program),
      workloads: program.agent === 0 ? workloads : [...workloads, agent],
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

async function startCluster(place?: ServedCluster): Promise<ServedCluster> {
  const cluster = await ServedCluster.start(place);
  const path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  await cluster.client.request({ method: "POST", path, body: fenceCrd });
  return cluster;
}

function renderApp(id: AppId, { apps }: Program): ProgramFile["workloads"] {
  const app = apps[id];
  const engine = engines[id];
  const args = {
    allowRemoval: app.allowRemoval,
    ...(engine && { engine }),
    ...(engine === "set" && { set }),
  };
  const objects = [...objectsOf(id, app).values()].filter(({ kind }) => kind !== "Namespace");
  const moved = objects.filter(({ metadata }) => app.backend.includes(metadata.name));
  const main = {
    name: `${id}${app.renames}`,
    formerNames: formerNames(id, app),
    args: { ...args, namespace: { name: id, podSecurity: "baseline" as const } },
    objects: objects.filter((object) => !moved.includes(object)),
  };
  const backend = {
    name: backendName,
    dependsOn: main.name,
    formerNames: [],
    args: { ...args, namespace: { name: id, create: false } },
    objects: moved,
  };
  return app.backend.length === 0 ? [main] : [main, backend];
}

function patch({ client }: ServedCluster, path: string, body: object): Promise<void> {
  const query = { fieldManager: "kubectl-patch" };
  return client.request({ method: "PATCH", contentType: "application/merge-patch+json", path, query, body });
}

function podsOn(cluster: LivePod["cluster"], controllers: Controllers | undefined): readonly LivePod[] {
  if (controllers === undefined) return [];
  const { objects, pods } = controllers;
  return [...objects].flatMap(([workload, object]) =>
    pods.of(object).map((pod) => ({
      cluster,
      workload,
      name: pod.metadata.name,
      uid: pod.metadata.uid!,
      image: imageOf(pod),
      isReady: isReady(pod),
      isBeyondRepair: pods.isLost(pod) || pods.isDegraded(pod),
    })),
  );
}

const unpreviewed = skipPreview({
  because:
    "the model predicts what each command changes before it fails, and a preview is a command of its own",
});

function argumentsOf({ run, replace, ...command }: Command): readonly string[] {
  const flags = {
    "--yes": run !== "preview",
    [unpreviewed]: run !== "preview" && run !== "cancel",
    "--refresh": command.refresh,
    "--run-program": command.runProgram === "flag",
    "--continue-on-error": command.continueOnError,
    "--clear-pending-creates": command.clearPendingCreates,
  };
  return [
    run,
    ...Object.entries(flags).flatMap(([flag, isSet]) => (isSet === true ? [flag] : [])),
    ...(replace === undefined ? [] : ["--replace", `**:${replace}::**`]),
  ];
}

function selectionOf({ target, exclude, part }: Command, { apps }: Program): readonly string[] {
  const name =
    part === undefined
      ? (target ?? exclude)
      : { main: `shop${apps.shop.renames}`, backend: backendName }[part];
  if (name === undefined) return [];
  return target === undefined
    ? ["--exclude", `**:AppliedSet::edge/${name}*`]
    : ["--target", `**::${name}*`, "--target", `**::edge/${name}**`];
}

function onlyOptions({ part }: Command, { apps: { shop } }: Program): readonly string[] {
  const main = `shop${shop.renames}`;
  const all = [main, ...(shop.backend.length > 0 ? [backendName] : [])];
  return (part === undefined ? all : [{ main, backend: backendName }[part]]).map((name) => `--only=${name}`);
}
