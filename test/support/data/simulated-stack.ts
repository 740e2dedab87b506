import * as pulumi from "@pulumi/pulumi";
import { isSameData } from "../../../internal/validation/stable-json.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import * as delivery from "../../../delivery/index.ts";
import { objectPath, ResourcePaths } from "../../../internal/kube/resource-paths.ts";
import { hasStatus } from "../../../internal/kube/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { openReleases } from "../../../stacks/state/releases.ts";
import { checkRemovedApps } from "../../../stacks/guard/check-removed.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { treatMocksAsEngine } from "../../../stacks/pulumi-internals/current-run.ts";
import { parseUrn, scopeBelow } from "../../../stacks/pulumi-internals/urn.ts";
import { Provider } from "../../../stacks/provider/provider.ts";
import { resources } from "../../../stacks/provider/resources/index.ts";
import { reveal, type Value } from "../../../stacks/provider/core/values.ts";
import { fromStruct } from "../../../stacks/provider/protocol/wire.ts";
import { FakeWorld } from "../../stacks/provider/support/fake-backend.ts";
import type { MemoryCluster } from "../kube/memory-cluster.ts";
import { createData } from "./controllers.ts";
import { declareProgram, type Program } from "./program.ts";
import type { DataStack, Outcome } from "./scenarios.ts";
import { deliveryMemory } from "../../../stacks/provider/core/backend.ts";

interface Entry {
  readonly urn: string;
  readonly id: string;
  readonly inputs: Value;
  readonly outputs: Value;
  readonly parent: string;
  readonly dependencies: readonly string[];
  readonly deletedWith: string;
  readonly isRetained: boolean;
  readonly isCustom: boolean;
  readonly refreshBeforeUpdate?: boolean;
  /** The `clusterIdentifier` of a Kubernetes object's provider. */
  readonly cluster: unknown;
}

/** From `forceNew` in pulumi-kubernetes' provider/pkg/provider/diff.go, the fields that the programs change. */
const forceNew = ["spec.storageClassName", "spec.volumeClaimTemplates", "spec.selector"];

/**
 * Runs programs with Pulumi's SDK and keelson's provider against a simulated engine and Kubernetes provider: aliases, replacements,
 * `retainOnDelete`, `deletedWith`, and deletions after a program that succeeded, dependents first. `test/long/delivery/data-guard.test.ts`
 * runs the same scenarios with the real ones.
 */
export class SimulatedStack implements DataStack {
  readonly client: delivery.TargetCluster["client"];
  readonly #kubeconfig: string;
  readonly #readsCluster: boolean;
  readonly #openProvider: () => Provider;
  #provider: Provider;
  readonly #state = new Map<string, Entry>();
  #lines: string[] = [];
  /** The resources of the previous state that this run has not registered yet. */
  #stale: Entry[] = [];

  /** @param readsCluster whether the program itself connects to the cluster, as it does with a real engine */
  constructor(cluster: MemoryCluster, { readsCluster = false } = {}) {
    this.#readsCluster = readsCluster;
    this.client = cluster.client;
    this.#kubeconfig = cluster.kubeconfig;
    const connect = () => Promise.resolve({ ...cluster.client, close: () => undefined });
    const real = {
      ...delivery,
      openStore: openReleases,
      connect,
      isWatched: () => true,
      ...deliveryMemory(),
    };
    const log = ({ message, ephemeral }: { message: string; ephemeral: boolean }): Promise<void> =>
      Promise.resolve(void (ephemeral || this.#lines.push(message)));
    const world = Object.assign(new FakeWorld(), { delivery: real });
    this.#openProvider = () => new Provider({ resources, backend: world, engine: { log } });
    this.#provider = this.#openProvider();
  }

  up(program: Program): Promise<Outcome> {
    return this.#run(async () => {
      await this.#mock();
      if (this.#readsCluster) treatMocksAsEngine();
      declareProgram(program, this.#kubeconfig);
      // Unlike `disconnect`, it leaves the monitor for the check at the end.
      await (pulumi.runtime as unknown as { waitForRPCs(): Promise<void> }).waitForRPCs();
      await new Promise(setImmediate);
    }, checkRemovedApps);
  }

  destroy(): Promise<Outcome> {
    return this.#run();
  }

  /** `pulumi state delete --target-dependents`. */
  forget(urn: string): Promise<void> {
    if (!this.#state.delete(urn)) throw new Error(`the state has no ${urn}`);
    for (const entry of this.#state.values())
      if (entry.parent === urn || entry.dependencies.includes(urn)) void this.forget(entry.urn);
    return Promise.resolve();
  }

  async #run(...steps: readonly (() => Promise<void>)[]): Promise<Outcome> {
    [this.#lines, this.#stale] = [[], [...this.#state.values()]];
    const errors = new Set<unknown>();
    // A program's errors surface as unhandled rejections.
    const [listeners, warn] = [process.listeners("unhandledRejection"), console.warn];
    process.removeAllListeners("unhandledRejection").on("unhandledRejection", (error) => errors.add(error));
    console.warn = (line: string) => void this.#lines.push(line);
    for (const step of [() => this.#refresh(), ...steps, () => this.#deleteStale()])
      if (errors.size === 0) await step().catch((error: unknown) => errors.add(error));
    console.warn = warn;
    process.removeAllListeners("unhandledRejection");
    for (const listener of listeners) process.on("unhandledRejection", listener);
    await createData(this.client);
    return { isOk: errors.size === 0, output: [...this.#lines, ...[...errors].map(String)].join("\n") };
  }

  /** Each run has a provider of its own, which first reads what has `refreshBeforeUpdate`. */
  async #refresh(): Promise<void> {
    this.#provider = this.#openProvider();
    for (const entry of this.#stale.filter((each) => each.refreshBeforeUpdate))
      await this.#provider.read({ urn: entry.urn, timeout: 0 }, entry);
  }

  async #mock(): Promise<void> {
    const outputs = [...this.#state].map(
      ([urn, entry]) => [urn, { outputs: reveal(entry.outputs) }] as const,
    );
    const requests = new Map<string, Request>();
    const newResource: pulumi.runtime.Mocks["newResource"] = async ({ type, name }) => {
      const { id, outputs: state } = await this.#register(requests.get(`${type} ${name}`) as Request);
      return { id, state: reveal(state) as object };
    };
    await pulumi.runtime.setMocks(
      { newResource, call: () => ({ outputs: Object.fromEntries(outputs) }) },
      "edited",
      "test",
    );
    pulumi.runtime.setConfig("keelson:defaults", "recommended");
    const monitor = pulumi.runtime.getMonitor() as unknown as Monitor;
    const register = monitor.registerResource.bind(monitor);
    monitor.newUrn = urnOf;
    monitor.registerResource = (request, callback) => {
      requests.set(`${request.getType()} ${request.getName()}`, request);
      register(request, callback);
    };
  }

  async #register(request: Request): Promise<Entry> {
    const urn = urnOf(request.getParent(), request.getType(), request.getName());
    const old = [urn, ...request.getAliasesList().map((alias) => alias.getUrn())]
      .map((each) => this.#stale.find((entry) => entry.urn === each))
      .find((entry) => entry !== undefined);
    const provider = this.#state.get(request.getProvider().replace(/::[^:]*$/u, ""));
    const inputs = fromStruct(request.getObject());
    const wanted: Entry = {
      urn,
      id: "id",
      inputs,
      outputs: inputs,
      parent: request.getParent(),
      isCustom: request.getCustom(),
      dependencies: request.getDependenciesList(),
      deletedWith: request.getDeletedwith(),
      isRetained: request.getRetainondelete() === true,
      cluster: valueAt(provider?.inputs, "clusterIdentifier"),
    };
    // With another cluster identifier the provider creates the object first; the old one is deleted at the end.
    const same = old?.cluster === wanted.cluster ? old : undefined;
    const made = await this.#step(wanted, same);
    this.#stale = this.#stale.filter((entry) => entry !== same);
    if (same !== undefined) this.#state.delete(same.urn);
    this.#state.set(urn, made);
    return made;
  }

  async #step(declared: Entry, old: Entry | undefined): Promise<Entry> {
    if (isObject(declared)) return { ...declared, outputs: await this.#apply(declared, old) };
    if (!isKeelson(declared)) return declared;
    const wanted = { ...declared, inputs: this.#provider.takeFacts(declared.urn, declared.inputs) };
    const { urn, inputs } = wanted;
    const subject = { urn, timeout: 0 };
    this.#provider.check(urn, inputs);
    if (old !== undefined && this.#provider.diff(urn, old, inputs).replaces.length === 0)
      return { ...wanted, ...(await this.#provider.update(subject, old, inputs, false)) };
    if (old !== undefined) {
      // A dependent that must be replaced along with a replaced resource is deleted first.
      const dependents = this.#stale.filter(
        (each) => isKeelson(each) && valueAt(each.inputs, "set") === old.id,
      );
      for (const each of [...dependents, old]) await this.#delete(each);
    }
    return { ...wanted, ...(await this.#provider.create(subject, inputs, false)) };
  }

  /** A create is a server-side apply too, so it adopts an existing object. The provider waits for Deployments. */
  async #apply({ inputs }: Entry, old: Entry | undefined): Promise<Value> {
    const object = reveal(inputs) as KubeObject;
    const differs = (path: string): boolean =>
      !isSameData(valueAt(old?.inputs, path) ?? null, valueAt(object, path) ?? null);
    if (old !== undefined && forceNew.some(differs)) await this.#deleteObject(old);
    const [path, query] = [
      objectPath(await new ResourcePaths(this.client).resourceOf(object), object.metadata),
      { fieldManager: "pulumi", force: "true" },
    ];
    const { namespace: _, ...metadata } = object.metadata;
    const body = path.includes("/namespaces/") ? object : { ...object, metadata };
    const contentType = "application/apply-patch+yaml";
    const live = await this.client.request<object>({ method: "PATCH", path, query, contentType, body });
    if (object.kind === "Deployment" && object.metadata.annotations?.["pulumi.com/skipAwait"] === undefined) {
      await waitFor({
        what: `Deployment ${object.metadata.name} to become ready`,
        deadlineMs: 20_000,
        probe: async () => valueAt(await this.client.find(path), "status.availableReplicas"),
      });
    }
    return JSON.parse(JSON.stringify({ ...live, __inputs: object })) as Value;
  }

  async #deleteStale(): Promise<void> {
    const removed = new Set(this.#stale.map(({ urn }) => urn));
    while (this.#stale.length > 0) {
      const needed = new Set(this.#stale.flatMap(({ parent, dependencies }) => [parent, ...dependencies]));
      const wave = this.#stale.filter(({ urn }) => !needed.has(urn));
      const ends = await Promise.allSettled(
        wave.map((entry) => this.#delete(entry, removed.has(entry.deletedWith))),
      );
      for (const end of ends) if (end.status === "rejected") throw end.reason as Error;
    }
  }

  async #delete(entry: Entry, isSkipped = false): Promise<void> {
    if (isObject(entry) && !isSkipped) await this.#deleteObject(entry);
    if (isKeelson(entry) && !isSkipped) await this.#provider.delete({ urn: entry.urn, timeout: 0 }, entry);
    this.#stale = this.#stale.filter((each) => each !== entry);
    if (this.#state.get(entry.urn) === entry) this.#state.delete(entry.urn);
  }

  async #deleteObject({ inputs, isRetained }: Entry): Promise<void> {
    const object = reveal(inputs) as KubeObject;
    // An object whose kind is no longer served counts as deleted.
    if (
      isRetained ||
      (await new ResourcePaths(this.client).find(object.apiVersion, object.kind)) === undefined
    )
      return;
    await this.client
      .request({
        method: "DELETE",
        path: objectPath(await new ResourcePaths(this.client).resourceOf(object), object.metadata),
      })
      .catch((error: unknown) => {
        if (!hasStatus(error, 404)) throw error;
      });
  }
}

function urnOf(parent: string, type: string, name: string): string {
  const isTop = parent === "" || parseUrn(parent).type === "pulumi:pulumi:Stack";
  return `${isTop ? "urn:pulumi:test::edited::" : scopeBelow(parent)}${type}::${name}`;
}

function isObject({ urn }: Entry): boolean {
  return parseUrn(urn).type.startsWith("kubernetes:");
}

function isKeelson({ urn, isCustom }: Entry): boolean {
  return isCustom && parseUrn(urn).type.startsWith("keelson:");
}

interface Monitor {
  newUrn: typeof urnOf;
  registerResource(request: Request, callback: unknown): void;
}

interface Request {
  getType(): string;
  getName(): string;
  getParent(): string;
  getCustom(): boolean;
  getProvider(): string;
  getDeletedwith(): string;
  getRetainondelete(): boolean | undefined;
  getDependenciesList(): string[];
  getAliasesList(): readonly { getUrn(): string }[];
  getObject(): Parameters<typeof fromStruct>[0];
}
