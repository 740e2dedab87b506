import { randomUUID } from "node:crypto";
import { text } from "../../../internal/kube/model/fields.ts";
import type { TargetCluster } from "../../../delivery/index.ts";
import type { KubeRequest } from "../../../internal/kube/client.ts";
import { hasStatus, KubeError } from "../../../internal/kube/errors.ts";
import type { KubeObject, ManagedFields } from "../../../internal/kube/model/object.ts";
import { type Answer, type ApiServer, type RecordedRequest, startApiServer } from "./api-server.ts";
import { mergeApplied, mergeUpdated } from "./field-owners.ts";

interface Served {
  readonly kind: string;
  readonly namespaced: boolean;
}

/** Kinds by API group path and plural name. */
export type Groups = Readonly<Record<string, Readonly<Record<string, Served>>>>;

const builtIn: Groups = {
  "/api/v1": {
    configmaps: { kind: "ConfigMap", namespaced: true },
    secrets: { kind: "Secret", namespaced: true },
    services: { kind: "Service", namespaced: true },
    serviceaccounts: { kind: "ServiceAccount", namespaced: true },
    persistentvolumeclaims: { kind: "PersistentVolumeClaim", namespaced: true },
    namespaces: { kind: "Namespace", namespaced: false },
  },
  "/apis/apps/v1": {
    deployments: { kind: "Deployment", namespaced: true },
    statefulsets: { kind: "StatefulSet", namespaced: true },
    daemonsets: { kind: "DaemonSet", namespaced: true },
  },
  "/apis/batch/v1": { jobs: { kind: "Job", namespaced: true } },
  "/apis/rbac.authorization.k8s.io/v1": {
    clusterroles: { kind: "ClusterRole", namespaced: false },
    clusterrolebindings: { kind: "ClusterRoleBinding", namespaced: false },
    roles: { kind: "Role", namespaced: true },
    rolebindings: { kind: "RoleBinding", namespaced: true },
  },
  "/apis/networking.k8s.io/v1": { networkpolicies: { kind: "NetworkPolicy", namespaced: true } },
  "/apis/policy/v1": { poddisruptionbudgets: { kind: "PodDisruptionBudget", namespaced: true } },
  "/apis/apiextensions.k8s.io/v1": {
    customresourcedefinitions: { kind: "CustomResourceDefinition", namespaced: false },
  },
};

/**
 * An in-process API server that stores objects and tracks field ownership. It has no defaulting or admission. Deletion
 * cascades from a Namespace to its objects, from a CRD to its custom resources, and from an owner to its dependents.
 */
export class MemoryCluster {
  /** By path. */
  readonly objects = new Map<string, KubeObject>();
  #server: ApiServer | undefined;
  #version = 0;
  readonly #kinds = { ...builtIn };

  constructor(moreKinds: Groups = {}) {
    for (const [path, kinds] of Object.entries(moreKinds)) this.#kinds[path] = { ...builtIn[path], ...kinds };
  }

  static async start(): Promise<MemoryCluster> {
    const cluster = new MemoryCluster();
    cluster.#server = await startApiServer((request) => cluster.answer(request));
    return cluster;
  }

  get kubeconfig(): string {
    return this.#server?.kubeconfig ?? "";
  }

  /** The mutating requests so far. */
  get writes(): readonly RecordedRequest[] {
    return (this.#server?.seen ?? []).filter(({ method }) => method !== "GET");
  }

  /** A client that bypasses the network, for tests with many requests. */
  get client(): TargetCluster["client"] {
    const ask = ({ method = "GET", path, query = {}, body, ...media }: KubeRequest): unknown => {
      const headers = {
        "content-type": media.contentType ?? "",
        ...(media.accept && { accept: media.accept }),
      };
      const answer = this.answer({ method, path, query, headers, body: structuredClone(body) });
      if (typeof answer === "string") throw new Error(answer);
      const { status = 200, body: said } = answer;
      if (status >= 400) throw new KubeError(`${method} ${path}`, status, JSON.stringify(said));
      return structuredClone(said);
    };
    return {
      request: async <Answer>(wanted: KubeRequest) => (await Promise.resolve(wanted).then(ask)) as Answer,
      find: (path) =>
        Promise.resolve({ path })
          .then(ask)
          .catch((error: unknown) => {
            if (hasStatus(error, 404)) return undefined;
            throw error;
          }) as never,
    };
  }

  async stop(): Promise<void> {
    await this.#server?.stop();
  }

  /** The names of all objects of a kind. */
  names(plural: string): readonly string[] {
    return [...this.objects.keys()]
      .filter((path) => path.split("/").at(-2) === plural)
      .map((path) => path.slice(path.lastIndexOf("/") + 1))
      .sort();
  }

  /** Changes a live object as `kubectl edit` would. */
  edit(path: string, change: (object: KubeObject) => KubeObject, manager = "kubectl-edit"): void {
    const before = this.objects.get(path);
    if (before === undefined) throw new Error(`nothing is at ${path}`);
    this.#keep(path, mergeUpdated(before, change(before), manager), false);
  }

  /** Responds to one request. */
  answer(request: RecordedRequest): Answer {
    const { method, path, query, body } = request;
    const groups = this.groups();
    const discovered = discover(groups, path);
    if (discovered !== undefined) return { body: discovered };
    const served =
      groups[/^\/(api|apis\/[^/]+)\/v1/u.exec(path)?.[0] ?? ""]?.[path.slice(path.lastIndexOf("/") + 1)];
    const found = this.objects.get(path);
    if (served !== undefined && found === undefined) {
      if (method === "POST") return this.#create(path, body as KubeObject, query);
      return { body: { kind: `${served.kind}List`, items: this.#list(path, query["labelSelector"]) } };
    }
    if (method === "PATCH") return this.#patch(request, found);
    if (method === "DELETE") this.#delete(path);
    return found === undefined ? refusal(404, "NotFound") : { body: found };
  }

  /** The built-in kinds, and those of its CRDs. */
  groups(): Groups {
    const groups = { ...this.#kinds };
    for (const crd of this.objects.values()) {
      if (crd.kind !== "CustomResourceDefinition") continue;
      const path = `/apis/${text(crd, "spec.group")}/v1`;
      const kind = {
        kind: text(crd, "spec.names.kind"),
        namespaced: text(crd, "spec.scope") === "Namespaced",
      };
      groups[path] = { ...groups[path], [text(crd, "spec.names.plural")]: kind };
    }
    return groups;
  }

  #delete(path: string): void {
    const deleted = this.objects.get(path);
    if (deleted === undefined) return;
    this.objects.delete(path);
    for (const [each, object] of this.objects) if (goesWith(object, deleted)) this.#delete(each);
  }

  #list(path: string, selector = ""): readonly KubeObject[] {
    const [key = "", value] = selector.split("=");
    return [...this.objects]
      .filter(([each]) => collectionsOf(each).includes(path))
      .filter(
        ([, { metadata }]) =>
          selector === "" ||
          (value === undefined ? key in { ...metadata.labels } : metadata.labels?.[key] === value),
      )
      .map(([, object]) => object);
  }

  #create(
    collection: string,
    wanted: KubeObject,
    { fieldManager = "", dryRun }: RecordedRequest["query"],
  ): Answer {
    const path = `${collection}/${wanted.metadata.name}`;
    if (this.objects.has(path)) return refusal(409, "AlreadyExists");
    return { body: this.#keep(path, mergeUpdated(undefined, wanted, fieldManager), dryRun === "All") };
  }

  /** Pulumi's Kubernetes provider takes over kubectl's fields with a JSON patch. No other one is supported. */
  #replaceManagers(path: string, body: unknown, found: KubeObject | undefined): Answer {
    if (found === undefined) return refusal(404, "NotFound");
    const operations = (body ?? []) as readonly { op: string; path: string; value: ManagedFields[] }[];
    if (operations.some((each) => each.op !== "replace" || each.path !== "/metadata/managedFields"))
      return refusal(422, "Invalid");
    const managedFields = operations.at(-1)?.value;
    return {
      body: this.#keep(
        path,
        { ...found, metadata: { ...found.metadata, ...(managedFields && { managedFields }) } },
        false,
      ),
    };
  }

  #patch({ path, query, body, headers }: RecordedRequest, found: KubeObject | undefined): Answer {
    if (headers["content-type"] === "application/json-patch+json")
      return this.#replaceManagers(path, body, found);
    const wanted = body as KubeObject;
    // A merge patch needs no metadata.
    const { resourceVersion } = (body as Partial<KubeObject>).metadata ?? {};
    const { fieldManager: manager = "", force, dryRun } = query;
    if (resourceVersion !== undefined && resourceVersion !== found?.metadata.resourceVersion)
      return refusal(409, "Conflict");
    const isDry = dryRun === "All";
    if (headers["content-type"] === "application/merge-patch+json") {
      if (found === undefined) return refusal(404, "NotFound");
      const next = merged(found, wanted) as KubeObject;
      return { body: this.#keep(path, mergeUpdated(found, next, manager), isDry) };
    }
    const applied = mergeApplied(found, wanted, { manager, force: force === "true" });
    if (applied.conflicts.length === 0) return { body: this.#keep(path, applied.merged, isDry) };
    const causes = applied.conflicts.map(({ field, owner }) => ({
      reason: "FieldManagerConflict",
      field,
      message: `conflict with "${owner}"`,
    }));
    return {
      status: 409,
      body: { kind: "Status", message: "conflict", reason: "Conflict", details: { causes } },
    };
  }

  #keep(path: string, wanted: KubeObject, isDry: boolean): KubeObject {
    const before = this.objects.get(path);
    const { uid = randomUUID(), resourceVersion } = before?.metadata ?? {};
    const metadata = { ...wanted.metadata, uid, ...(resourceVersion !== undefined && { resourceVersion }) };
    // A real API server drops it too, on which the "objects" engine relies after an interrupted run.
    Reflect.deleteProperty(metadata, "selfLink");
    const same = { ...wanted, ...(wanted.kind === "CustomResourceDefinition" && served), metadata };
    if (before !== undefined && sorted(before) === sorted(same)) return before;
    if (isDry) return same;
    this.#version += 1;
    const after = { ...same, metadata: { ...metadata, resourceVersion: String(this.#version) } };
    this.objects.set(path, after);
    return after;
  }
}

/** The status that a new CRD gets immediately. */
const served = { status: { conditions: [{ type: "Established", status: "True" }] } };

/** The collection paths that list an object: the one for its namespace, and the one for all namespaces. */
function collectionsOf(path: string): readonly string[] {
  const own = path.slice(0, path.lastIndexOf("/"));
  return [own, own.replace(/\/namespaces\/[^/]+\//u, "/")];
}

function goesWith({ apiVersion, kind, metadata }: KubeObject, deleted: KubeObject): boolean {
  if (deleted.kind === "Namespace") return metadata.namespace === deleted.metadata.name;
  const isDefined =
    apiVersion === `${text(deleted, "spec.group")}/v1` && kind === text(deleted, "spec.names.kind");
  return isDefined || (metadata.ownerReferences ?? []).some(({ uid }) => uid === deleted.metadata.uid);
}

/** The API discovery document for a path. */
function discover(groups: Groups, path: string): object | undefined {
  const group = groups[path];
  if (group !== undefined) {
    const resources = Object.entries(group).map(([name, each]) => ({ name, ...each }));
    return { kind: "APIResourceList", resources };
  }
  if (!Object.keys(groups).some((each) => each.startsWith(`${path}/`))) return undefined;
  const groupVersion = `${path.slice("/apis/".length)}/v1`;
  return { preferredVersion: { groupVersion }, versions: [{ groupVersion }] };
}

/** An error response of the API. */
export function refusal(status: number, reason: string): Answer {
  return { status, body: { kind: "Status", message: `it is refused: ${reason}`, reason } };
}

/** A merge patch of RFC 7386. */
function merged(target: unknown, patch: unknown): unknown {
  if (typeof patch !== "object" || patch === null || Array.isArray(patch)) return patch;
  const result = new Map(Object.entries((target ?? {}) as Record<string, unknown>));
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) result.delete(name);
    else result.set(name, merged(result.get(name), value));
  }
  return Object.fromEntries(result);
}

/** Serializes with sorted keys. The order of list items is preserved. */
function sorted(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === "object" && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  );
}
