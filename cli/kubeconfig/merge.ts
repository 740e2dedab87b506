import { isDeepStrictEqual } from "node:util";
import { isMap, isSeq, parseDocument, type Document } from "yaml";
import { isRecord } from "../../internal/validation/is-record.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { parseKubeconfigYaml, toData } from "../../internal/kube/kubeconfig-yaml.ts";
import { documentText } from "../../internal/validation/yaml-text.ts";

/** The lists of a kubeconfig whose entries have names. */
const lists = ["clusters", "users", "contexts"] as const;

type Entry = Readonly<Record<string, unknown>> & { readonly name: string };

export interface Merged {
  /** The whole file. */
  readonly text: string;
  /** The name of the merged context. */
  readonly context: string;
}

/**
 * Merges a cluster's kubeconfig into the user's, and preserves the comments and other entries. The new entries are
 * called `name`, and `name-…` for each additional endpoint.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if the file is not a kubeconfig, or has a different cluster with that name
 */
export function mergeKubeconfig(
  file: string,
  kubeconfig: string,
  { name, path, use }: { readonly name: string; readonly path: string; readonly use: boolean },
): Merged {
  const document = documentOf(file.trim() === "" ? "apiVersion: v1\nkind: Config\n" : file, path);
  const added = renamed(parseDocument(kubeconfig).toJS() as Config, name);
  for (const list of lists) for (const entry of added[list]) upsertEntry(document, list, entry, path);
  if (use || document.get("current-context") === undefined) document.set("current-context", name);
  return { text: documentText(document, { lineWidth: 0 }), context: name };
}

interface Config extends Readonly<Record<(typeof lists)[number], readonly Entry[]>> {
  readonly "current-context": string;
}

function documentOf(text: string, path: string): Document {
  const what = `the kubeconfig "${path}"`;
  const fix = "Fix the file, or set KUBECONFIG to another file";
  const [document, ...more] = parseKubeconfigYaml(text, what);
  if (more.length > 0) throw mergeError(path, "the file has more than one YAML document", fix);
  if (document === undefined || !isMap(document.contents))
    throw mergeError(path, "the file is not a YAML mapping", fix);
  toData(document, what);
  const other = lists.find((list) => !isSeq(document.get(list)) && document.get(list) !== undefined);
  if (other !== undefined) throw mergeError(path, `"${other}" is not a list`, fix);
  return document;
}

/**
 * Renames the entries so that they cannot collide with other clusters': every cluster's admin user has the same name.
 */
function renamed(config: Config, name: string): Config {
  const own = config["current-context"];
  const rename = (old: unknown): string =>
    old === own ? name : `${name}-${String(old).replace(`${own}-`, "")}`;
  return {
    "current-context": name,
    clusters: config.clusters.map((entry) => ({ ...entry, name: rename(entry.name) })),
    users: config.users.map((entry) => ({ ...entry, name: rename(entry.name) })),
    contexts: config.contexts.map((entry) => {
      const context = entry["context"] as { readonly cluster: string; readonly user: string };
      const { cluster, user } = context;
      return {
        ...entry,
        name: rename(entry.name),
        context: { ...context, cluster: rename(cluster), user: rename(user) },
      };
    }),
  };
}

function upsertEntry(document: Document, list: (typeof lists)[number], entry: Entry, path: string): void {
  const there = document.get(list);
  if (!isSeq(there)) document.set(list, document.createNode([]));
  const entries = document.get(list);
  if (!isSeq(entries)) throw new TypeError(`"${list}" is not a list`);
  const index = entries.items.findIndex((item) => isMap(item) && item.get("name") === entry.name);
  if (index === -1) {
    entries.add(document.createNode(entry));
    return;
  }
  const before = (entries.toJS(document) as readonly Entry[])[index];
  if (list === "clusters" && !isSameCluster(before, entry)) {
    const state = `the file already has a different cluster named "${entry.name}"`;
    throw mergeError(path, state, "Choose another name with --context <name>");
  }
  if (!isDeepStrictEqual(before, entry)) entries.set(index, document.createNode(entry));
}

/** The CA certificate identifies a cluster even if its endpoint changes. */
function isSameCluster(before: unknown, after: Entry): boolean {
  const caOf = (entry: unknown): unknown =>
    isRecord(entry) && isRecord(entry["cluster"])
      ? entry["cluster"]["certificate-authority-data"]
      : undefined;
  return caOf(before) === caOf(after);
}

function mergeError(path: string, state: string, fix: string): KeelsonError {
  return new KeelsonError("KEELSON_INVALID_INPUT", `Cannot merge the kubeconfig into "${path}": ${state}`, {
    fix,
  });
}
