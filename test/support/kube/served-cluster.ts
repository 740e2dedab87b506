import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import {
  type Answer,
  type ApiServer,
  kubeconfigFor,
  type RecordedRequest,
  startApiServer,
} from "./api-server.ts";
import { type Groups, MemoryCluster, refusal } from "./memory-cluster.ts";

/** A Deployment with this image never becomes ready. Any other is ready at once. */
export const brokenImage = "registry.example/web:broken";

type Place = Pick<ServedCluster, "address" | "port">;

export const moreKinds: Groups = {
  "/api/v1": {
    events: { kind: "Event", namespaced: true },
    nodes: { kind: "Node", namespaced: false },
    persistentvolumes: { kind: "PersistentVolume", namespaced: false },
    pods: { kind: "Pod", namespaced: true },
  },
  "/apis/storage.k8s.io/v1": {
    csidrivers: { kind: "CSIDriver", namespaced: false },
    storageclasses: { kind: "StorageClass", namespaced: false },
  },
  "/apis/admissionregistration.k8s.io/v1": {
    validatingadmissionpolicies: { kind: "ValidatingAdmissionPolicy", namespaced: false },
    validatingadmissionpolicybindings: { kind: "ValidatingAdmissionPolicyBinding", namespaced: false },
  },
};

/**
 * A MemoryCluster for the real Pulumi engine, on a loopback address of its own. It has kube-system, checks tokens, and
 * serves the discovery that Pulumi's Kubernetes provider needs. Watches report no events, and there are no pods, so that
 * provider needs `pulumi.com/skipAwait` on workloads.
 */
export class ServedCluster {
  readonly address: string;
  readonly port: number;
  /** The Kubernetes version that it reports. */
  version = "1.35.0";
  /** Runs before each request is handled. */
  onRequest: (request: RecordedRequest) => Promise<void> | void = () => undefined;
  /** Runs after a request has changed an object, and before the response. */
  onChange: () => Promise<void> | void = () => undefined;
  readonly #memory = new MemoryCluster(moreKinds);
  #server!: ApiServer;
  #token = randomUUID();
  #isReachable = true;
  #reconcile: (() => void) | undefined;

  private constructor({ address, port }: Place) {
    this.address = address;
    this.port = port;
  }

  /** By default, it gets a new address and a free port. */
  static async start(place: Partial<Place> = {}): Promise<ServedCluster> {
    const address = place.address ?? newAddress();
    const port = place.port ?? (await freePort(address));
    const cluster = new ServedCluster({ address, port });
    cluster.#server = await startApiServer((request) => cluster.#serve(request), { host: address, port });
    for (const name of ["default", "kube-system"]) {
      const body = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
      await cluster.client.request({ method: "POST", path: "/api/v1/namespaces", body });
    }
    return cluster;
  }

  /** By path. */
  get objects(): ReadonlyMap<string, KubeObject> {
    return this.#memory.objects;
  }

  /** An administrator's client, which also works while the cluster is unreachable. */
  get client(): MemoryCluster["client"] {
    return this.#memory.client;
  }

  /** A kubeconfig with the token that is valid now. */
  get kubeconfig(): string {
    return kubeconfigFor(`https://${this.address}:${this.port}`, this.#server.certificate, this.#token);
  }

  /** How many TLS connections it has accepted. */
  get connections(): number {
    return this.#server.connections();
  }

  get isReachable(): boolean {
    return this.#isReachable;
  }

  /** Lets the caller write the status of workloads after each request. Returns the objects for it to change. */
  handOverWorkloads(reconcile: () => void): Map<string, KubeObject> {
    this.#reconcile = reconcile;
    return this.#memory.objects;
  }

  /** Invalidates every earlier kubeconfig. */
  revokeToken(): void {
    this.#token = randomUUID();
  }

  async setReachable(isReachable: boolean): Promise<void> {
    if (isReachable !== this.#isReachable) await (isReachable ? this.#server.restart() : this.#server.stop());
    this.#isReachable = isReachable;
  }

  async stop(): Promise<void> {
    await this.setReachable(false);
  }

  async #serve(request: RecordedRequest): Promise<Answer> {
    await this.onRequest(request);
    const before = new Set(this.objects.values());
    const answer =
      this.#reject(request) ??
      discover(request, this.#memory.groups(), this.version) ??
      this.#answer(request);
    const after = [...this.objects.values()];
    if (after.length !== before.size || after.some((object) => !before.has(object))) await this.onChange();
    return complete(request, answer);
  }

  #reject({ method, path, query, headers }: RecordedRequest): Answer | undefined {
    if (headers.authorization !== `Bearer ${this.#token}`) return refusal(401, "Unauthorized");
    // Without streaming lists, client-go falls back to an ordinary list.
    if (query["watch"] === "true") return "sendInitialEvents" in query ? refusal(422, "Invalid") : "silence";
    const name = /\/namespaces\/([^/]+)\//u.exec(path)?.[1];
    if (method === "GET" || name === undefined || this.objects.has(`/api/v1/namespaces/${name}`))
      return undefined;
    const details = { name, kind: "namespaces" };
    return { status: 404, body: { reason: "NotFound", message: `namespaces "${name}" not found`, details } };
  }

  #answer(request: RecordedRequest): Answer {
    const { method, path, body } = request;
    if (method === "PUT") return refusal(405, "MethodNotAllowed");
    if (method === "DELETE" && !meetsPreconditions(this.objects.get(path), body))
      return refusal(409, "Conflict");
    const answer = this.#memory.answer(request);
    const object = this.objects.get(path);
    if (object !== undefined) Object.assign(object, statusOf(object));
    this.#reconcile?.();
    return answer;
  }
}

function newAddress(): string {
  // macOS has only one loopback address.
  return process.platform === "linux" ? `127.${randomInt(64, 128)}.${randomBytes(2).join(".")}` : "127.0.0.1";
}

async function freePort(address: string): Promise<number> {
  // Below the ephemeral range, so that no other test's server gets the port while a cluster is unreachable.
  const port = randomInt(20_000, 30_000);
  const server = createServer();
  try {
    await once(server.listen(port, address), "listening");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return await freePort(address);
    throw error;
  }
  await once(server.close(), "close");
  return port;
}

export function meetsPreconditions(object: KubeObject | undefined, options: unknown = {}): boolean {
  const { preconditions = {} } = options as { preconditions?: object };
  return (
    object === undefined ||
    Object.entries(preconditions).every(([key, value]) => Reflect.get(object.metadata, key) === value)
  );
}

/** The status that the object's controller would write. */
function statusOf({ kind, spec }: KubeObject): object {
  if (kind === "PersistentVolumeClaim") return { status: { phase: "Bound" } };
  if (kind !== "Deployment") return {};
  const { replicas = 1 } = spec as { replicas?: number };
  const [ready, status, reason] = JSON.stringify(spec).includes(brokenImage)
    ? [0, "False", "ProgressDeadlineExceeded"]
    : [replicas, "True", "NewReplicaSetAvailable"];
  const conditions = [
    { type: "Available", status },
    { type: "Progressing", status, reason },
  ];
  return {
    status: {
      replicas,
      updatedReplicas: replicas,
      readyReplicas: ready,
      availableReplicas: ready,
      conditions,
    },
  };
}

function discover({ path }: RecordedRequest, served: Groups, kubernetes: string): Answer | undefined {
  const [major, minor] = kubernetes.split(".");
  if (path === "/version") return { body: { major, minor, gitVersion: `v${kubernetes}` } };
  if (path === "/api") return { body: { kind: "APIVersions", versions: ["v1"] } };
  // An empty protobuf message is a document without schemas, so clients validate nothing.
  if (path === "/openapi/v2") return { body: "" };
  if (path !== "/apis") return undefined;
  const groups = Object.keys(served)
    .filter((each) => each.startsWith("/apis/"))
    .map((each) => {
      const version = { groupVersion: groupVersionOf(each), version: "v1" };
      return { name: each.split("/")[2], versions: [version], preferredVersion: version };
    });
  return { body: { kind: "APIGroupList", groups } };
}

/** Adds the fields without which client-go cannot decode a response. */
function complete({ path }: RecordedRequest, answer: Answer): Answer {
  if (typeof answer === "string" || typeof answer.body !== "object" || answer.body === null) return answer;
  const { status = 200, body } = answer;
  if (status >= 400)
    return { status, body: { apiVersion: "v1", kind: "Status", status: "Failure", code: status, ...body } };
  if ("items" in body)
    return { body: { apiVersion: groupVersionOf(path), metadata: { resourceVersion: "1" }, ...body } };
  if (!("resources" in body)) return answer;
  const verbs = ["create", "delete", "get", "list", "patch", "watch"];
  const resources = (body.resources as object[]).map((each) => ({ ...each, verbs }));
  return { body: { ...body, groupVersion: groupVersionOf(path), resources } };
}

function groupVersionOf(path: string): string {
  return /^\/apis\/([^/]+\/[^/]+)/u.exec(path)?.[1] ?? "v1";
}
