import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { hasStatus } from "../../../internal/kube/errors.ts";
import { nthAddress } from "../../../internal/machines/free-subnet.ts";
import { type Pod, type PodPlace, ProcessPod } from "./process-pod.ts";

interface Service {
  readonly metadata: { readonly name: string; readonly namespace: string; readonly uid: string };
  readonly spec: {
    readonly type: string;
    readonly clusterIP: string;
    readonly loadBalancerIP?: string;
    readonly selector?: Readonly<Record<string, string>>;
    readonly ports: readonly { readonly port: number }[];
  };
}

/**
 * Stands in for a host cluster's scheduler, kubelet, DNS, kube-proxy, load balancer and storage, so that the pods of
 * hosted control planes run without a machine. It does not enforce NetworkPolicies or resource limits.
 */
export class ProcessNode {
  readonly #place: Omit<PodPlace, "address" | "hosts">;
  readonly #subnet: string;
  readonly #pods = new Map<string, ProcessPod>();
  readonly #reported = new Map<string, string>();
  readonly #services = new Map<string, { service: Service; address: string; servers: Server[] }>();
  readonly #stopping = new Map<string, Promise<void>>();
  readonly #loop: Promise<void>;
  #lastHost = 9;
  #isClosed = false;
  #connections = 0;

  constructor(place: Omit<PodPlace, "address" | "hosts">, subnet: string) {
    this.#place = place;
    this.#subnet = subnet;
    this.#loop = this.#run();
  }

  /** The running pods of a namespace whose names start with this. */
  pods(namespace: string, prefix = ""): readonly ProcessPod[] {
    return [...this.#pods.values()].filter(
      ({ pod: { metadata } }) => metadata.namespace === namespace && metadata.name.startsWith(prefix),
    );
  }

  /** The end of each pod's log. */
  logs(lines = 12): string {
    return [...this.#pods.values()]
      .map(({ pod: { metadata }, logPath }) => {
        const end = readFileSync(logPath, "utf8").split("\n").slice(-lines);
        return `== ${metadata.namespace}/${metadata.name}\n${end.map((line) => line.slice(0, 400)).join("\n")}`;
      })
      .join("\n");
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#loop;
    await Promise.all([...this.#pods.values()].map((pod) => pod.stop(0)));
    await Promise.all(this.#stopping.values());
    for (const { servers } of this.#services.values()) for (const server of servers) server.close();
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      try {
        await this.#syncServices(await this.#list<Service>("services"));
        await this.#syncPods(await this.#list<Pod>("pods"));
      } catch (error) {
        // An object was deleted or changed since it was listed.
        if (![404, 409].some((status) => hasStatus(error, status))) console.log(error);
      }
      await pause(500);
    }
  }

  async #list<Item>(plural: string): Promise<readonly Item[]> {
    const query = { labelSelector: "app.kubernetes.io/name" };
    return (await this.#place.client.request<{ items: Item[] }>({ path: `/api/v1/${plural}`, query })).items;
  }

  #nextAddress(): string {
    this.#lastHost += 1;
    return nthAddress(this.#subnet, this.#lastHost);
  }

  async #syncServices(services: readonly Service[]): Promise<void> {
    for (const [uid, { servers }] of this.#services) {
      if (services.some(({ metadata }) => metadata.uid === uid)) continue;
      for (const server of servers) server.close();
      this.#services.delete(uid);
    }
    for (const service of services) {
      const { metadata, spec } = service;
      if (spec.clusterIP === "None" || this.#services.has(metadata.uid)) continue;
      const address = spec.loadBalancerIP ?? this.#nextAddress();
      execFileSync("ip", ["address", "replace", `${address}/32`, "dev", this.#place.bridge]);
      const servers = spec.ports.map(({ port }) => this.#proxy(service, port).listen(port, address));
      this.#services.set(metadata.uid, { service, address, servers });
      await Promise.all(servers.map((server) => once(server, "listening")));
      this.#writeHosts(metadata.namespace);
      if (spec.type === "LoadBalancer")
        await this.#patchStatus("services", metadata, { loadBalancer: { ingress: [{ ip: address }] } });
    }
  }

  #proxy({ metadata, spec: { selector = {} } }: Service, port: number): Server {
    return createServer((incoming) => {
      const ready = this.pods(metadata.namespace).filter(
        ({ pod, isReady }) =>
          isReady && Object.entries(selector).every(([key, value]) => pod.metadata.labels?.[key] === value),
      );
      const target = ready[(this.#connections += 1) % ready.length];
      if (target === undefined) return void incoming.resetAndDestroy();
      const outgoing = connect({ host: target.address, port, noDelay: true });
      incoming.setNoDelay().pipe(outgoing).pipe(incoming);
      for (const [one, other] of [
        [incoming, outgoing],
        [outgoing, incoming],
      ] as const)
        one.on("error", () => undefined).on("close", () => other.destroy());
    });
  }

  #hostsPath(namespace: string): string {
    return join(this.#place.folder, `hosts-${namespace}`);
  }

  #writeHosts(namespace: string): void {
    const services = [...this.#services.values()].filter(
      ({ service }) => service.metadata.namespace === namespace,
    );
    const lines = [
      "127.0.0.1 localhost",
      ...services.map(({ address, service }) => `${address} ${service.metadata.name}`),
      ...this.pods(namespace).flatMap(({ address, pod: { spec } }) =>
        spec.subdomain === undefined ? [] : `${address} ${spec.hostname ?? ""}.${spec.subdomain}`,
      ),
    ];
    writeFileSync(this.#hostsPath(namespace), `${lines.join("\n")}\n`);
  }

  async #syncPods(pods: readonly Pod[]): Promise<void> {
    for (const [uid, { pod }] of this.#pods)
      if (!pods.some(({ metadata }) => metadata.uid === uid)) this.#remove(pod);
    for (const pod of pods) {
      if (pod.metadata.deletionTimestamp !== undefined) this.#remove(pod);
      else if (!this.#pods.has(pod.metadata.uid)) await this.#start(pod);
    }
    const living = [...this.#pods].filter(([uid]) => !this.#stopping.has(uid));
    await Promise.all(living.map(([, each]) => this.#report(each)));
  }

  async #start(pod: Pod): Promise<void> {
    const { name, namespace, uid } = pod.metadata;
    if (pod.spec.nodeName === undefined) {
      const body = { metadata: { name }, target: { kind: "Node", name: "node" } };
      await this.#place.client.request({
        method: "POST",
        path: `/api/v1/namespaces/${namespace}/pods/${name}/binding`,
        body,
      });
    }
    const started = new ProcessPod(pod, {
      ...this.#place,
      address: this.#nextAddress(),
      hosts: this.#hostsPath(namespace),
    });
    this.#pods.set(uid, started);
    this.#writeHosts(namespace);
    await started.start().catch((error: unknown) => {
      this.#pods.delete(uid);
      throw error;
    });
  }

  #remove({ metadata }: Pod): void {
    const { name, namespace, uid, deletionGracePeriodSeconds = 0 } = metadata;
    if (this.#stopping.has(uid)) return;
    const finish = async (): Promise<void> => {
      await this.#pods.get(uid)?.stop(deletionGracePeriodSeconds);
      this.#pods.delete(uid);
      const body = { gracePeriodSeconds: 0, preconditions: { uid } };
      const path = `/api/v1/namespaces/${namespace}/pods/${name}`;
      await this.#place.client.request({ method: "DELETE", path, body }).catch(() => undefined);
    };
    this.#stopping.set(uid, finish());
  }

  async #report(running: ProcessPod): Promise<void> {
    await running.probe();
    const { pod, isReady, address, restarts, phase, initResults } = running;
    const status = {
      phase,
      initContainerStatuses: [...initResults].map(([name, terminated]) => ({
        name,
        image: name,
        imageID: name,
        ready: terminated.exitCode === 0,
        restartCount: 0,
        state: { terminated },
      })),
      podIP: address,
      conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
      containerStatuses: pod.spec.containers.map(({ name, image }) => ({
        name,
        image,
        imageID: image,
        ready: isReady,
        restartCount: restarts,
        state: { Pending: { waiting: {} }, Running: { running: {} } }[phase as string] ?? {
          terminated: { exitCode: Number(phase === "Failed") },
        },
      })),
    };
    if (this.#reported.get(pod.metadata.uid) === JSON.stringify(status)) return;
    await this.#patchStatus("pods", pod.metadata, status);
    this.#reported.set(pod.metadata.uid, JSON.stringify(status));
  }

  async #patchStatus(
    plural: string,
    { name, namespace }: Service["metadata"],
    status: object,
  ): Promise<void> {
    const path = `/api/v1/namespaces/${namespace}/${plural}/${name}/status`;
    await this.#place.client.request({
      method: "PATCH",
      path,
      contentType: "application/merge-patch+json",
      body: { status },
    });
  }
}
