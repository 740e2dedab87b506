import * as bootstrap from "../../../bootstrap/index.ts";
import type { ClusterAccess, Operation, ReachableHost, WorkerRequest } from "../../../bootstrap/index.ts";
import { declaredLabels } from "../../../bootstrap/networking/services/declared-labels.ts";
import { defineCluster } from "../../../clusters/define-cluster.ts";
import type { ClusterSpec } from "../../../clusters/define-cluster.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import type { Identity } from "../../../clusters/identity.ts";
import type { Machine } from "../../../internal/machines/driver.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { defaultKubernetes, resolveBundle } from "../../../internal/toolchain/index.ts";

/** A cluster of one control plane host and one worker on local machines, with all inputs that bootstrap needs. */
export interface LocalFleet {
  readonly cluster: Cluster;
  readonly identity: Identity;
  readonly controlPlane: ReachableHost;
  readonly worker: ReachableHost;
  readonly pool: SshPool;
  /** An operation whose intents are collected as `host: what`. */
  operation(changes?: Partial<Operation>): { readonly operation: Operation; readonly intents: string[] };
  runner(host: ReachableHost): Runner;
  /** Applies the control plane, the cluster services and the worker, in that order, until all system pods are ready. */
  apply(operation: Operation): Promise<void>;
  /** The pending changes of the control plane, the cluster services and the worker. */
  pending(operation: Operation): Promise<readonly string[]>;
  access(): Promise<ClusterAccess>;
  workerRequest(): Promise<WorkerRequest>;
  /** Closes the connections and deletes the machines. */
  close(): Promise<void>;
}

/** Changes the spec, or the machines themselves, before the cluster is defined. */
export type AdaptSpec = (spec: ClusterSpec, machines: readonly Machine[]) => Promise<ClusterSpec>;

/** Creates the machines unless they exist, and defines a cluster on them with the given identity. */
export async function localFleet(
  fleet: string,
  identity: Identity,
  adapt: AdaptSpec = (spec) => Promise.resolve(spec),
): Promise<LocalFleet> {
  const names = [`${fleet}-cp`, `${fleet}-w1`];
  const machines = await Promise.all(names.map((name) => localMachines().create({ name, fleet })));
  const specs = machines.map(({ name, address, mirror }, index) => [
    name,
    {
      role: index === 0 ? ("controlPlane" as const) : ("worker" as const),
      address,
      mirror,
      labels: index === 0 ? {} : { tier: "general" },
    },
  ]);
  const spec = {
    name: fleet,
    kubernetes: defaultKubernetes,
    hosts: Object.fromEntries(specs) as ClusterSpec["hosts"],
  };
  const { cluster, hosts } = defineCluster(await adapt(spec, machines));
  const [controlPlane, worker] = hosts.map((host, index): ReachableHost => {
    const { address = "", port = 22, user = "root", privateKey = "", hostKey = "" } = machines[index] ?? {};
    return { ...host, connection: { address, port, user, privateKey, hostKey } };
  });
  if (!controlPlane || !worker) throw new Error("The fleet lacks a host");
  return new Fleet({ cluster, identity, controlPlane, worker });
}

class Fleet implements LocalFleet {
  readonly cluster: Cluster;
  readonly identity: Identity;
  readonly controlPlane: ReachableHost;
  readonly worker: ReachableHost;
  readonly pool = new SshPool();

  constructor({
    cluster,
    identity,
    controlPlane,
    worker,
  }: Pick<LocalFleet, "cluster" | "identity" | "controlPlane" | "worker">) {
    this.cluster = cluster;
    this.identity = identity;
    this.controlPlane = controlPlane;
    this.worker = worker;
  }

  operation(changes: Partial<Operation> = {}): { operation: Operation; intents: string[] } {
    const intents: string[] = [];
    const operation: Operation = {
      pool: this.pool,
      signal: new AbortController().signal,
      preview: false,
      log: () => undefined,
      onIntent: ({ host, what }) => intents.push(`${host}: ${what}`),
      bundle: (kubernetes) => resolveBundle(kubernetes),
      ...changes,
    };
    return { operation, intents };
  }

  runner(host: ReachableHost): Runner {
    if (!host.connection) throw new Error(`${host.name} cannot be reached`);
    return this.pool.get(host.name, host.connection);
  }

  async close(): Promise<void> {
    await this.pool.close();
    for (const machine of await localMachines().list(this.cluster.name))
      await localMachines().destroy(machine);
  }

  async apply(operation: Operation): Promise<void> {
    const { cluster, identity } = this;
    await bootstrap.applyControlPlane(operation, { cluster, identity, hosts: [this.controlPlane] });
    await bootstrap.applyClusterServices(operation, await this.#servicesRequest());
    await bootstrap.applyWorker(operation, await this.workerRequest());
    if (operation.preview) return;
    // A new Node is Ready before its CNI pod is. Until then, the next run would list a wait for that pod.
    const quiet = { ...operation, onIntent: () => undefined };
    await bootstrap.applyClusterServices(quiet, await this.#servicesRequest());
  }

  async pending(operation: Operation): Promise<readonly string[]> {
    const { cluster, identity } = this;
    const found = await Promise.all([
      bootstrap.pendingControlPlane(operation, { cluster, identity, hosts: [this.controlPlane] }),
      bootstrap.pendingClusterServices(operation, await this.#servicesRequest()),
      bootstrap.pendingWorker(operation, await this.workerRequest()),
    ]);
    return found.flatMap((intents) => intents?.map(({ host, what }) => `${host}: ${what}`) ?? ["silence"]);
  }

  /** With the labels that `applyCluster` passes, so that a test can go from one to the other without a change. */
  async #servicesRequest() {
    const { cluster, identity, controlPlane, worker } = this;
    const labels = declaredLabels(cluster.controlPlane, [controlPlane, worker]);
    return { cluster, clusterId: identity.clusterId, access: await this.access(), labels };
  }

  async access(): Promise<ClusterAccess> {
    const { kubeconfig } = await bootstrap.mintKubeconfig(this.identity, this.cluster);
    return { kubeconfig, controlPlane: [this.controlPlane] };
  }

  async workerRequest(): Promise<WorkerRequest> {
    const { cluster, identity, worker } = this;
    const { clusterId, ca } = identity;
    return { cluster, clusterId, caCertificate: ca.certificate, access: await this.access(), host: worker };
  }
}
