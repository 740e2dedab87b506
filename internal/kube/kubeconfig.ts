import { sizeLimits } from "../validation/input-limits.ts";
import { isRecord } from "../validation/is-record.ts";
import { KeelsonError } from "../errors.ts";
import { readInput } from "../toolchain/read-input.ts";
import { listed } from "../validation/listed.ts";
import {
  type Fields,
  invalidKubeconfig,
  readKubeconfigData,
  resolveReferencedFile,
} from "./kubeconfig-text.ts";

/** The cluster and user of one kubeconfig context. Contains secrets. */
export interface Kubeconfig {
  readonly context: string;
  readonly cluster: Fields;
  /** Empty for anonymous access. */
  readonly user: Fields;
  /** The URLs of the same cluster's other API servers. @default [] */
  readonly otherServers?: readonly string[];
}

/** Selects a context of a kubeconfig. */
export interface ContextChoice {
  /** @default - the current context, or the only one */
  readonly context?: string | undefined;
}

/**
 * Reads one context of a kubeconfig. Relative paths are resolved against the kubeconfig's folder.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if it is not a kubeconfig, or lacks the context, its cluster or its user
 */
export function readKubeconfig(given: unknown, choice: ContextChoice = {}): Kubeconfig {
  const { documents, folder } = readKubeconfigData(given);
  const chosen = choose(documents, choice);
  const otherServers = otherServersOf(documents, chosen);
  return { ...withResolvedPaths(chosen, folder), ...(otherServers.length > 0 && { otherServers }) };
}

/**
 * Returns kubeconfig text that any tool can read. Plain input that already selects the context is returned byte for
 * byte. Otherwise the result has only the chosen context, with certificate files embedded.
 *
 * @throws the errors of `readKubeconfig`
 */
export function portableKubeconfig(given: unknown, choice: ContextChoice = {}): string {
  const { documents, folder, isPlain } = readKubeconfigData(given);
  const chosen = choose(documents, choice);
  const isCurrent = documents.length === 1 && documents[0]?.["current-context"] === chosen.context;
  if (isPlain && isCurrent && typeof given === "string") return given;
  const { context, cluster, user } = withResolvedPaths(chosen, folder);
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: context, cluster: withEmbeddedFiles(cluster, ["certificate-authority"]) }],
    users: [{ name: context, user: withEmbeddedFiles(user, ["client-certificate", "client-key"]) }],
    contexts: [{ name: context, context: { cluster: context, user: context } }],
    "current-context": context,
  });
}

function choose(documents: readonly Fields[], { context: wanted }: ContextChoice): Kubeconfig {
  const contexts = entriesOf(documents, "contexts", "context");
  const current = documents
    .map((each) => each["current-context"])
    .find((name) => name !== undefined && name !== "");
  const name = wanted ?? (typeof current === "string" ? current : onlyOne(contexts));
  const context = contexts.get(name);
  if (context === undefined) {
    const which = wanted === undefined ? `the current context "${name}"` : `context "${name}"`;
    throw invalidKubeconfig(
      `${which} does not exist (available contexts: ${namesOf(contexts)})`,
      chooseContextFix,
    );
  }
  const { cluster: clusterName, user: userName } = context;
  const clusters = entriesOf(documents, "clusters", "cluster");
  const cluster = clusters.get(String(clusterName));
  if (cluster === undefined)
    throw invalidKubeconfig(
      `context "${name}" refers to cluster "${String(clusterName)}", which is not defined`,
    );
  const hasUser = typeof userName === "string" && userName !== "";
  const user = hasUser ? entriesOf(documents, "users", "user").get(userName) : {};
  if (user === undefined)
    throw invalidKubeconfig(`context "${name}" refers to user "${String(userName)}", which is not defined`);
  const omitted = Object.entries({ ...cluster, ...user }).find(([, value]) => redactedValues.has(value));
  if (omitted !== undefined)
    throw invalidKubeconfig(
      `${omitted[0]} is redacted`,
      "Export the kubeconfig with `kubectl config view --raw`",
    );
  return { context: name, cluster, user };
}

/**
 * For a node-local endpoint, keelson adds a context `CLUSTER-HOST` for each control plane host. All have the same CA and
 * user, and one repeats the server of `CLUSTER`, which tells them from other clusters with similar names.
 */
function otherServersOf(documents: readonly Fields[], { context, cluster }: Kubeconfig): readonly string[] {
  const ca = "certificate-authority-data";
  const contexts = entriesOf(documents, "contexts", "context");
  const servers = [...entriesOf(documents, "clusters", "cluster")]
    .filter(([name, other]) => name.startsWith(`${context}-`) && ca in other && other[ca] === cluster[ca])
    .filter(([name]) => contexts.get(name)?.["user"] === contexts.get(context)?.["user"])
    .map(([, { server }]) => String(server));
  const own = String(cluster["server"]);
  return servers.includes(own) ? servers.filter((server) => server !== own) : [];
}

const chooseContextFix = "Select a context with the `context` argument, or with `kubectl config use-context`";
/** The placeholders that `kubectl config view` prints instead of secrets. */
const redactedValues: ReadonlySet<unknown> = new Set(["DATA+OMITTED", "REDACTED"]);

function onlyOne(contexts: ReadonlyMap<string, Fields>): string {
  const [name, ...others] = contexts.keys();
  if (name === undefined) throw invalidKubeconfig("it has no contexts");
  if (others.length > 0)
    throw invalidKubeconfig(
      `current-context is not set (available contexts: ${namesOf(contexts)})`,
      chooseContextFix,
    );
  return name;
}

function namesOf(contexts: ReadonlyMap<string, Fields>): string {
  const names = [...contexts.keys()].map((name) => `"${name}"`);
  return names.length === 0 ? "none" : listed(names);
}

/** The entries of a kubeconfig list by name. As in kubectl, the first entry with a name wins. */
function entriesOf(documents: readonly Fields[], list: string, field: string): ReadonlyMap<string, Fields> {
  const entries = documents.flatMap((document) => {
    const items = document[list] ?? [];
    if (!Array.isArray(items)) throw invalidKubeconfig(`"${list}" is not a list`);
    return items.filter(isRecord).map((item) => {
      const value = item[field] ?? {};
      return [String(item["name"]), isRecord(value) ? value : {}] as const;
    });
  });
  const byName = Map.groupBy(entries, ([name]) => name);
  return new Map([...byName].map(([name, [first]]) => [name, first?.[1] ?? {}]));
}

const files = ["certificate-authority", "client-certificate", "client-key", "tokenFile"];

function withResolvedPaths({ context, cluster, user }: Kubeconfig, folder: string | undefined): Kubeconfig {
  const place = (fields: Fields): Fields =>
    Object.fromEntries(
      Object.entries(fields).map(([name, value]) => {
        const isFile = files.includes(name) && typeof value === "string" && value !== "";
        return [name, isFile ? resolveReferencedFile(folder, value) : value];
      }),
    );
  const { exec } = user;
  // A command that contains a slash is relative to the kubeconfig. A bare name is looked up on the PATH.
  const isPath = isRecord(exec) && typeof exec["command"] === "string" && /[/\\]/u.test(exec["command"]);
  const command = isPath
    ? { exec: { ...exec, command: resolveReferencedFile(folder, String(exec["command"])) } }
    : {};
  return { context, cluster: place(cluster), user: { ...place(user), ...command } };
}

/** Replaces references to files by `*-data` fields with their content. */
function withEmbeddedFiles(fields: Fields, names: readonly string[]): Fields {
  const read = names.flatMap((name) => {
    const data = dataOf(fields, name);
    return data === undefined ? [] : [[`${name}-data`, data.toString("base64")] as const];
  });
  const others = Object.entries(fields).filter(([name]) => !names.includes(name));
  return Object.fromEntries([...others, ...read]);
}

/**
 * Reads a certificate or key from its `*-data` field or its file. Returns undefined if neither is set.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if the file cannot be read
 */
export function dataOf(fields: Fields, name: string): Buffer | undefined {
  const data = fields[`${name}-data`];
  if (typeof data === "string" && data !== "") return Buffer.from(data, "base64");
  const path = fields[name];
  return typeof path === "string" && path !== "" ? readReferencedFile(name, path) : undefined;
}

/** Reads a file that a kubeconfig names. Throws KEELSON_INVALID_INPUT if that fails. */
export function readReferencedFile(name: string, path: string): Buffer {
  try {
    return readInput(path, sizeLimits.credential, `the kubeconfig's ${name} "${path}"`);
  } catch (error) {
    if (KeelsonError.is(error)) throw error;
    const { code = "unknown error" } = error as NodeJS.ErrnoException;
    throw invalidKubeconfig(
      `cannot open its ${name} file "${path}": ${code === "ENOENT" ? "the file does not exist" : code}`,
      "Copy the file to that path, or export a self-contained kubeconfig with `kubectl config view --raw --flatten`",
    );
  }
}
