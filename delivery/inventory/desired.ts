import { type Problem, ProblemsError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { isAggregatedRole } from "../../internal/kube/model/aggregated-role.ts";
import { type Inventory, partOfLabel, setId } from "./apply-set.ts";
import { deleteHookSecrets } from "./delete-hook-records.ts";
import { digestAnnotation, objectDigest, releaseDigest } from "./digest.ts";
import { itemsAt, omit, text } from "../../internal/kube/model/fields.ts";
import { healthProblems } from "../../internal/kube/model/readiness-health.ts";
import { isHook, isReleaseHook } from "../hooks.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { isCrd } from "../../internal/kube/model/order-rules.ts";
import { dependencyProblems } from "../../internal/kube/model/order.ts";
import { resolveReferences } from "./references.ts";
import type { Session } from "../api/session.ts";

/** The desired state of one object. */
export interface DesiredObject {
  readonly key: string;
  /** The manifest that is sent: with its namespace, the set's label and the digest annotation. */
  readonly object: KubeObject;
  readonly digest: string;
  /** Whether the same set contains the object's CRD or Namespace, which may therefore not exist yet. */
  readonly isExpected: boolean;
}

/** The desired contents of a set. */
export interface Release {
  readonly objects: readonly DesiredObject[];
  /** The Helm hooks that run at an installation or upgrade. They come and go, so `digest` does not cover them. */
  readonly hooks: readonly DesiredObject[];
  readonly digest: string;
  /** The digest that older versions of keelson recorded, which applied hooks as ordinary objects; if there are hooks. */
  readonly digestWithHooks?: string;
}

/**
 * Puts objects into their namespaces and marks them as members of a set.
 *
 * @throws ProblemsError that lists all invalid objects, and all kinds that the cluster does not serve
 */
export async function resolveRelease(
  session: Session,
  objects: readonly KubeObject[],
  { inventory, namespace }: { readonly inventory: Inventory; readonly namespace: string },
): Promise<Release> {
  const invalid = objects.flatMap((object, index) => malformed(object, index));
  if (objects.length === 0)
    invalid.push(
      problem("objects", "the list is empty", "To delete all objects of an app, call remove() instead"),
    );
  if (invalid.length > 0) throw new ProblemsError(`apply objects to cluster "${session.cluster}"`, invalid);
  const scopes = await kindScopes(session, objects);
  const all = objects.map((object) => place(object, scopes.get(kindText(object)), namespace));
  const placed = resolveReferences(
    all.filter(isApplied),
    [...objects, ...all].filter((each) => !isApplied(each)),
  );
  const kinds = new Set(placed.map(kindText));
  const problems = [
    ...[...scopes]
      .filter(([kind, scope]) => scope === undefined && kinds.has(kind))
      .map(([kind]) => unserved(kind)),
    // Charts declare a hook once for each phase.
    ...duplicates(placed.filter((object) => !isHook(object))),
    ...placed.flatMap(healthProblems),
    ...placed.flatMap((object) => inventoryConflicts(object, inventory)),
    ...dependencyProblems(placed),
  ];
  if (problems.length > 0) throw new ProblemsError(`apply objects to cluster "${session.cluster}"`, problems);
  const made = providedBy(placed);
  const kept = deleteHookSecrets(all, inventory, (hook) => markObject(hook, inventory, made).object);
  const marked = [...placed, ...kept].map((object) => markObject(object, inventory, made));
  const wanted = marked.filter(({ object }) => !isHook(object));
  return {
    objects: wanted,
    hooks: marked.filter(({ object }) => isHook(object)),
    digest: releaseDigest(wanted.map(({ digest }) => digest)),
    ...(all.some(isHook) && { digestWithHooks: releaseDigest(all.map(objectDigest)) }),
  };
}

/** The Secrets with the delete hooks of an earlier release, whose other objects need no longer be valid. */
export async function resolveDeleteHooks(
  session: Session,
  objects: readonly KubeObject[],
  {
    inventory,
    namespace = inventory.namespace,
  }: { readonly inventory: Inventory; readonly namespace?: string },
): Promise<readonly KubeObject[]> {
  const scopes = await kindScopes(session, objects);
  const all = objects.map((object) => place(object, scopes.get(kindText(object)), namespace));
  return deleteHookSecrets(all, inventory, (hook) => markObject(hook, inventory).object);
}

function isApplied(object: KubeObject): boolean {
  return !isHook(object) || isReleaseHook(object);
}

type Scope = "Namespaced" | "Cluster";

/** Marks an object as a member of a set. `made` has the namespaces and custom kinds that the set creates. */
export function markObject(
  object: KubeObject,
  inventory: Inventory,
  made: ReadonlySet<string> = new Set(),
): DesiredObject {
  const { metadata } = object;
  const digest = objectDigest(object);
  return {
    key: keyOf(object),
    digest,
    isExpected: made.has(kindText(object)) || made.has(`Namespace ${metadata.namespace ?? ""}`),
    object: {
      ...withData(withoutAggregatedRules(object)),
      metadata: {
        ...metadata,
        labels: { ...metadata.labels, [partOfLabel]: setId(inventory) },
        annotations: { ...metadata.annotations, [digestAnnotation]: digest },
      },
    },
  };
}

/** The rules of an aggregated ClusterRole belong to its controller, although charts often declare an empty list. */
function withoutAggregatedRules(object: KubeObject): KubeObject {
  return isAggregatedRole(object) ? (omit(object, "rules") as KubeObject) : object;
}

/**
 * Converts a Secret's `stringData` to `data`. The API server does that too, but records the ownership under
 * `stringData`, so a key that is removed from the manifest later would stay in the Secret.
 */
function withData(object: KubeObject): KubeObject {
  const { stringData, ...others } = object;
  const { data } = others;
  const texts = isRecord(stringData) ? Object.entries(stringData) : [];
  const hasStringData = object.apiVersion === "v1" && object.kind === "Secret" && texts.length > 0;
  // Values that are not strings are left for the API server to reject.
  if (!hasStringData || !texts.every(([, text]) => typeof text === "string")) return object;
  const encoded = texts.map(([key, text]) => [key, Buffer.from(String(text)).toString("base64")] as const);
  return {
    ...others,
    data: { ...(isRecord(data) ? data : {}), ...Object.fromEntries(encoded) },
  };
}

async function kindScopes(
  session: Session,
  objects: readonly KubeObject[],
): Promise<ReadonlyMap<string, Scope | undefined>> {
  const kinds = [...Map.groupBy(objects, kindText).values()].flatMap(([first]) => first ?? []);
  const defined = new Map(objects.filter(isCrd).flatMap(definedKinds));
  const scopes = await parallel(
    kinds,
    {
      what: `discover the API resources of cluster "${session.cluster}"`,
      where: kindText,
      limit: session.limit,
      ...(session.signal && { signal: session.signal }),
    },
    async (object): Promise<readonly [string, Scope | undefined]> => {
      const inSet = defined.get(kindText(object));
      if (inSet !== undefined) return [kindText(object), inSet];
      const served = await session.paths.find(object.apiVersion, object.kind, session.signal);
      const scope = served?.namespaced === true ? "Namespaced" : "Cluster";
      return [kindText(object), served === undefined ? undefined : scope];
    },
  );
  return new Map(scopes);
}

function definedKinds(definition: KubeObject): readonly (readonly [string, Scope])[] {
  const scope = text(definition, "spec.scope") === "Cluster" ? "Cluster" : "Namespaced";
  return itemsAt(definition, "spec.versions").map((version) => [
    `${text(definition, "spec.group")}/${text(version, "name")} ${text(definition, "spec.names.kind")}`,
    scope,
  ]);
}

/** The namespaces and custom kinds that the set itself creates. */
function providedBy(objects: readonly KubeObject[]): ReadonlySet<string> {
  const kinds = objects.filter(isCrd).flatMap(definedKinds);
  const namespaces = objects.filter(({ apiVersion, kind }) => apiVersion === "v1" && kind === "Namespace");
  return new Set([
    ...kinds.map(([kind]) => kind),
    ...namespaces.map(({ metadata }) => `Namespace ${metadata.name}`),
  ]);
}

function kindText({ apiVersion, kind }: KubeObject): string {
  return `${apiVersion} ${kind}`;
}

function place(object: KubeObject, scope: Scope | undefined, namespace: string): KubeObject {
  const { namespace: own, ...metadata } = object.metadata;
  return scope === "Cluster"
    ? { ...object, metadata }
    : { ...object, metadata: { ...metadata, namespace: own ?? namespace } };
}

function malformed(object: Partial<KubeObject>, index: number): readonly Problem[] {
  const where = `objects[${index}]`;
  const missing = ["apiVersion", "kind", "metadata.name"].filter((path) => text(object, path) === "");
  return missing.length === 0
    ? []
    : [
        problem(
          where,
          `it has no ${missing.join(", no ")}`,
          "Set apiVersion, kind and metadata.name on every object",
        ),
      ];
}

function duplicates(objects: readonly KubeObject[]): readonly Problem[] {
  return [...Map.groupBy(objects, keyOf)]
    .filter(([, same]) => same.length > 1)
    .map(([key, same]) =>
      problem(key, `the app declares it ${same.length} times`, "Remove or rename the duplicates"),
    );
}

function inventoryConflicts(object: KubeObject, { name, namespace }: Inventory): readonly Problem[] {
  const where = keyOf(object);
  const isParent =
    object.kind === "Secret" && object.metadata.name === name && object.metadata.namespace === namespace;
  if (isParent)
    return [
      problem(
        where,
        "it has the same name as the inventory Secret, in which keelson tracks the app's objects",
        "Rename the Secret or the inventory",
      ),
    ];
  return object.metadata.labels?.[partOfLabel] === undefined
    ? []
    : [problem(where, `it sets the reserved label ${partOfLabel}`, "Remove the label; keelson sets it")];
}

function unserved(kind: string): Problem {
  return problem(
    kind,
    "the cluster does not serve this kind",
    "Check apiVersion and kind. For a custom resource, add its CRD to the app or install the CRD first",
  );
}

function problem(where: string, message: string, fix: string): Problem {
  return { code: "KEELSON_INVALID_INPUT", where, message, fix };
}
