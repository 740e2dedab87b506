import type { RequestOptions } from "node:https";
import { isRecord } from "../validation/is-record.ts";
import { Masker } from "../ssh/mask.ts";
import { type CredentialSource, credentialsOf } from "./credentials.ts";
import { type ContextChoice, dataOf, type Kubeconfig, readKubeconfig } from "./kubeconfig.ts";
import { type Fields, invalidKubeconfig } from "./kubeconfig-text.ts";

/** The address of an API server and the credentials for it. Contains secrets. */
export interface Access {
  readonly host: string;
  readonly port: number;
  /** The same cluster's other API servers. Their certificates must be valid for `host` too. @default [] */
  readonly others?: readonly Pick<Access, "host" | "port">[];
  /** The path prefix of the API: empty, or without a trailing slash. */
  readonly basePath: string;
  readonly tls: Pick<RequestOptions, "ca" | "rejectUnauthorized" | "servername">;
  /** Called for each request and each connection, because some credentials expire. */
  readonly credentials: CredentialSource;
  /** The kubeconfig's `proxy-url`. */
  readonly proxyUrl?: string;
  /** Masks the kubeconfig's secrets in a text. */
  readonly mask: (text: string) => string;
}

/**
 * Reads the current or the chosen context of a kubeconfig, in any form that `readKubeconfigData` accepts.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if it is not a kubeconfig or has no HTTPS server
 */
export function readAccess(given: unknown, choice: ContextChoice = {}, env?: NodeJS.ProcessEnv): Access {
  const config = readKubeconfig(given, choice);
  const { context, cluster, otherServers } = config;
  const { "proxy-url": proxyUrl, "tls-server-name": servername } = cluster;
  const url = serverOf(context, cluster);
  const isInsecure = [true, "true"].includes(cluster["insecure-skip-tls-verify"] as string);
  const ca = caOf(cluster);
  const mask = maskerOf(config, [url, URL.parse(String(proxyUrl))]);
  return {
    ...addressOf(url),
    ...(otherServers && { others: otherServers.map((server) => addressOf(serverOf(context, { server }))) }),
    basePath: url.pathname.replace(/\/$/u, ""),
    tls: {
      ...(ca !== undefined && { ca }),
      ...(isInsecure && { rejectUnauthorized: false }),
      ...(isText(servername) && { servername }),
    },
    credentials: credentialsOf(config, mask, env),
    ...(isText(proxyUrl) && { proxyUrl }),
    mask,
  };
}

function addressOf({ hostname, port }: URL): Pick<Access, "host" | "port"> {
  return { host: hostname.replace(/^\[|\]$/gu, ""), port: port === "" ? 443 : Number(port) };
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}

function serverOf(context: string, { server }: Fields): URL {
  if (!isText(server)) throw invalidKubeconfig(`the cluster of context "${context}" has no "server" field`);
  const url = URL.parse(server.includes("://") ? server : `https://${server}`);
  if (url === null) throw invalidKubeconfig('the cluster\'s "server" is not a valid URL');
  if (url.protocol === "https:") return url;
  throw invalidKubeconfig(
    `the server ${url.protocol}//${url.host} does not use HTTPS`,
    "Use the https:// URL of the API server itself, not that of a proxy such as `kubectl proxy`",
  );
}

function caOf(cluster: Fields): Buffer | undefined {
  const ca = dataOf(cluster, "certificate-authority");
  if (ca !== undefined && !ca.includes("-----BEGIN"))
    throw invalidKubeconfig(
      "the cluster's CA is not a PEM certificate",
      "Export the kubeconfig again with `kubectl config view --raw --flatten`",
    );
  return ca;
}

const secretFields = ["token", "password", "client-key-data"];

function maskerOf({ user }: Kubeconfig, urls: readonly (URL | null)[]): (text: string) => string {
  const masker = new Masker();
  const { exec, "auth-provider": provider } = user;
  const env = isRecord(exec) && Array.isArray(exec["env"]) ? exec["env"].filter(isRecord) : [];
  const config = isRecord(provider) && isRecord(provider["config"]) ? provider["config"] : {};
  const logins = urls.flatMap((url) => [url?.password, decodeURIComponent(url?.password ?? "")]);
  const secrets = [
    ...secretFields.map((name) => user[name]),
    ...[...env.map(({ name, value }) => [name, value] as const), ...Object.entries(config)].flatMap(
      ([name, value]) => (/token|secret|password|key/iu.test(String(name)) ? [value] : []),
    ),
    ...logins,
  ];
  for (const secret of secrets) if (typeof secret === "string") masker.add(secret);
  return (text) => masker.mask(text);
}
