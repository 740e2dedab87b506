// What a credential may do according to the API's access reviews, and according to SECURITY.md.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { at, listAt, type Part, textAt } from "../../../internal/kube/model/manifest-fields.ts";

/** The permissions that can affect others. Both lists are sorted. */
export interface Reach {
  /** The resources that it may write, or through which it may run commands. */
  readonly writes: readonly string[];
  /** The namespaces in which it may read Secrets, or `*`. */
  readonly secrets: readonly string[];
}

interface Rule {
  readonly verbs: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
}

const reviews = "/apis/authorization.k8s.io/v1";
const readVerbs = ["get", "list", "watch"];
/** Kubernetes' roles for an aggregated API. They only ask for reviews and read a ConfigMap. */
const delegatedRoles = ["system:auth-delegator", "extension-apiserver-authentication-reader"];
/** Reading these opens a connection into a pod or a node. */
const connects = /\/(exec|attach|portforward|proxy)$|\*/;

/** The rows of a table of "The credentials on a worker" in SECURITY.md, by their first column. */
export async function documentedReach(
  table: "new project" | "other add-ons" = "new project",
): Promise<Readonly<Record<string, Reach>>> {
  const text = await readFile(new URL("../../../SECURITY.md", import.meta.url), "utf8");
  const [section = ""] = /(?<=### The credentials on a worker\n)[^]*?(?=\n#)/.exec(text) ?? [];
  const tables = section.split("\n\n").filter((block) => block.startsWith("|"));
  const lines = tables[table === "new project" ? 0 : 1]?.split("\n") ?? [];
  const rows = lines.filter((line) => line.startsWith("| `"));
  const wordsIn = (cell = ""): string[] => [...cell.matchAll(/`(.+?)`/g)].map(([, word]) => word!).sort();
  return Object.fromEntries(
    rows.map((row) => {
      const [, name, writes, secrets, reason = ""] = row.split("|");
      assert.notEqual(reason.trim(), "", `SECURITY.md gives no reason for ${String(name)}`);
      return [wordsIn(name).join(), { writes: wordsIn(writes), secrets: wordsIn(secrets) }];
    }),
  );
}

/** Asks the API server, with the credential itself. `otherNode` names the objects that are not a kubelet's own. */
export async function reachOf(admin: KubeClient, client: KubeClient, otherNode: string): Promise<Reach> {
  const namespaces = listAt(await admin.request({ path: "/api/v1/namespaces" }), "items").map((each) =>
    textAt(each, "metadata", "name"),
  );
  const [writes, secrets] = [new Set<string>(), new Set<string>()];
  let isComplete = true;
  // Only ClusterRoleBindings apply in a namespace that does not exist.
  for (const namespace of ["*", ...namespaces]) {
    const body = { spec: { namespace } };
    const review = await client.request({ method: "POST", path: `${reviews}/selfsubjectrulesreviews`, body });
    isComplete &&= at(review, "status", "incomplete") === false;
    for (const rule of at(review, "status", "resourceRules") as readonly Rule[]) {
      for (const resource of writtenBy(rule)) writes.add(resource);
      if (readsSecrets(rule) && !secrets.has("*")) secrets.add(namespace);
    }
  }
  // The Node authorizer cannot list its rules.
  if (!isComplete) for (const resource of await probeWrites(admin, client, otherNode)) writes.add(resource);
  return reachFrom(writes, secrets);
}

/** The same from rendered objects, which must define every role that they bind to the ServiceAccount. */
export function renderedReach(objects: readonly object[], namespace: string, name: string): Reach {
  const [writes, secrets] = [new Set<string>(), new Set<string>()];
  const isAccount = (subject: Part): boolean =>
    subject["name"] === name && subject["namespace"] === namespace;
  for (const binding of objects.filter((each) => listAt(each, "subjects").some(isAccount))) {
    const role = objects.find(
      (each) =>
        at(each, "kind") === at(binding, "roleRef", "kind") &&
        at(each, "metadata", "name") === at(binding, "roleRef", "name"),
    );
    assert.ok(
      role !== undefined || delegatedRoles.includes(textAt(binding, "roleRef", "name")),
      JSON.stringify(binding),
    );
    for (const rule of (at(role, "rules") ?? []) as readonly Rule[]) {
      for (const resource of writtenBy(rule)) writes.add(resource);
      if (readsSecrets(rule)) secrets.add(textAt(binding, "metadata", "namespace") || "*");
    }
  }
  return reachFrom(writes, secrets);
}

/** The Secrets, as `namespace/name`, that a kubelet may read although none of its pods refers to them. */
export async function foreignSecrets(
  admin: KubeClient,
  kubelet: KubeClient,
  pods: readonly Part[],
): Promise<readonly string[]> {
  const found: string[] = [];
  for (const secret of listAt(await admin.request({ path: "/api/v1/secrets" }), "items")) {
    const [namespace, name] = ["namespace", "name"].map((key) => textAt(secret, "metadata", key));
    const isUsed = pods.some(
      (pod) =>
        at(pod, "metadata", "namespace") === namespace && JSON.stringify(pod["spec"]).includes(`"${name!}"`),
    );
    if (!isUsed && (await isAllowed(kubelet, { verb: "get", resource: "secrets", namespace, name })))
      found.push(`${namespace!}/${name!}`);
  }
  return found;
}

/** Reviews are questions that the API does not store. */
function reachFrom(writes: ReadonlySet<string>, secrets: ReadonlySet<string>): Reach {
  return {
    writes: [...writes].filter((each) => !each.endsWith("reviews")).sort(),
    secrets: secrets.has("*") ? ["*"] : [...secrets].sort(),
  };
}

function writtenBy({ verbs, apiGroups = [], resources = [] }: Rule): readonly string[] {
  if (verbs.some((verb) => !readVerbs.includes(verb))) return resources;
  return isCore(apiGroups) ? resources.filter((resource) => connects.test(resource)) : [];
}

function readsSecrets({ apiGroups = [], resources = [] }: Rule): boolean {
  return isCore(apiGroups) && resources.some((resource) => resource === "secrets" || resource === "*");
}

function isCore(apiGroups: readonly string[]): boolean {
  return apiGroups.includes("") || apiGroups.includes("*");
}

/** Reviews each verb of each resource that the API serves. */
async function probeWrites(admin: KubeClient, client: KubeClient, name: string): Promise<readonly string[]> {
  const groups = listAt(await admin.request({ path: "/apis" }), "groups").map(
    (group) => [textAt(group, "name"), `/apis/${textAt(group, "preferredVersion", "groupVersion")}`] as const,
  );
  const found: string[] = [];
  for (const [group, path] of [["", "/api/v1"] as const, ...groups]) {
    for (const served of listAt(await admin.request({ path }), "resources")) {
      const full = textAt(served, "name");
      const [resource, subresource] = full.split("/");
      const verbs = (served["verbs"] as string[]).filter(
        (verb) => connects.test(full) || !readVerbs.includes(verb),
      );
      const namespaces = served["namespaced"] === true ? ["kube-system", "kube-node-lease"] : [""];
      const answers = verbs.flatMap((verb) =>
        namespaces.map((namespace) =>
          isAllowed(client, { verb, group, resource, subresource, namespace, name }),
        ),
      );
      if ((await Promise.all(answers)).includes(true)) found.push(full);
    }
  }
  return found;
}

async function isAllowed(client: KubeClient, resourceAttributes: object): Promise<boolean> {
  const body = { spec: { resourceAttributes } };
  const review = await client.request({ method: "POST", path: `${reviews}/selfsubjectaccessreviews`, body });
  return at(review, "status", "allowed") === true;
}
