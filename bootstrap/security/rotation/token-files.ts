import { posix } from "node:path";
import type { Pod } from "../../../internal/kube/model/kinds.ts";
import { shellFile } from "../../../internal/shell/shell-file.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { paths, pathVariables } from "../../core/host/paths.ts";

const script = shellFile(import.meta.url, "./tokens.sh");

/** The CNI plugin's copy of Canal's token. */
export const pluginToken = `${paths.cniConfig}/calico-token`;

/** A file that may be a token. A pod's author chooses the names and contents in its volumes, so both are untrusted. */
export interface TokenFile {
  /** `pluginToken`, or `UID/volumes/kubernetes.io~projected/VOLUME/..data/FILE` in the kubelet's folder `pods`. */
  readonly path: string;
  /** Undefined if it cannot be decoded. */
  readonly header: Part | undefined;
  /** Read only from Canal's pods. */
  readonly claims: Part | undefined;
}

type Part = Readonly<Record<string, unknown>>;

/**
 * Lists the tokens in all projected volumes and the CNI plugin's, or those of Canal's pods with their claims.
 *
 * @throws CommandError if a file or folder cannot be read
 */
export async function listTokens(
  runner: Runner,
  which: "list_headers" | "list_canal_claims",
  signal: AbortSignal,
): Promise<readonly TokenFile[]> {
  const stdout = await call(runner, [which], signal);
  return [...stdout.matchAll(/([^\0]*)\0([^\n]*)\n/gy)].map(([, path = "", parts = ""]) => {
    const [header, claims] = parts.split(".").map(decode);
    return { path: path.startsWith("./") ? path.slice(2) : pluginToken, header, claims };
  });
}

/** Replaces the CNI plugin's token with one from a pod's volume. */
export async function copyToPlugin(runner: Runner, { path }: TokenFile, signal: AbortSignal): Promise<void> {
  await call(runner, ["copy_to_plugin", `${paths.kubelet}/pods/${path}`], signal);
}

/** The pod in whose volume a file is. Pure. */
export function podOf({ path }: TokenFile, pods: readonly Pod[]): Pod | undefined {
  return pods.find(({ metadata }) => metadata.uid === path.split("/")[0]);
}

/** Whether the kubelet requests this token for the pod, as opposed to copying it from a Secret or a ConfigMap. Pure. */
export function isIssuedFor({ spec }: Pod, { path }: TokenFile): boolean {
  const [volume, , ...below] = path.split("/").slice(3);
  const sources = spec?.volumes?.find(({ name }) => name === volume)?.projected?.sources ?? [];
  return sources.some(
    ({ serviceAccountToken: token }) => token && posix.normalize(token.path ?? "") === below.join("/"),
  );
}

async function call(runner: Runner, words: [string, ...string[]], signal: AbortSignal): Promise<string> {
  const stdin = script.call(words, { ...pathVariables, PLUGIN_TOKEN: pluginToken });
  return (await runner.run("sh -s", { stdin, signal })).stdout;
}

function decode(part: string): Part | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, "base64url").toString());
    return typeof value === "object" && value !== null ? (value as Part) : undefined;
  } catch {
    return undefined;
  }
}
