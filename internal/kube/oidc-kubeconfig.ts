import { parse } from "yaml";
import { oidcDefaults, type OidcSettings } from "../../clusters/settings/oidc.ts";
import { KeelsonError } from "../errors.ts";
import { pickDefined } from "../validation/pick-defined.ts";
import { yamlText } from "../validation/yaml-text.ts";
import { ciTokenPlugin } from "./ci-token-plugin.ts";
import type { Fields } from "./kubeconfig-text.ts";

interface OidcCluster {
  readonly name: string;
  readonly oidc?: OidcSettings | undefined;
}

/** How the holder of a kubeconfig gets a token. */
export interface OidcLogin {
  readonly cluster: string;
  /** The name of the context. It differs from the admin's, so that one file can hold both. */
  readonly context: string;
  /** The exec credential plugin. */
  readonly exec: object;
}

/**
 * The login of people, with kubelogin, or that of a CI job, with its own token.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if the cluster does not accept such tokens
 */
export function oidcLogin(cluster: OidcCluster, job?: string): OidcLogin {
  const { name } = cluster;
  return job === undefined
    ? { cluster: name, context: `${name}-oidc`, exec: kubeloginPlugin(cluster) }
    : { cluster: name, context: `${name}-ci-${job}`, exec: ciTokenPlugin(audienceOf(cluster, job)) };
}

/** Converts an admin kubeconfig that keelson issued into one that holds no secret. */
export function toOidcKubeconfig(admin: string, { cluster, context, exec }: OidcLogin): string {
  const given = parse(admin) as { readonly clusters: readonly { name: string; cluster: Fields }[] };
  // Without a shared endpoint, there is also an entry `<cluster>-<host>` for each control plane host.
  const clusters = given.clusters.map((entry) => ({
    name: context + entry.name.slice(cluster.length),
    cluster: pickDefined(entry.cluster, ["server", "certificate-authority-data", "tls-server-name"]),
  }));
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters,
    users: [{ name: context, user: { exec } }],
    contexts: clusters.map(({ name }) => ({ name, context: { cluster: name, user: context } })),
    "current-context": context,
  };
  return yamlText(config, { lineWidth: 0 });
}

/** @see https://github.com/int128/kubelogin/blob/master/docs/usage.md */
function kubeloginPlugin({ name, oidc = {} }: OidcCluster): object {
  const { issuer, clientId, ca, scopes = oidcDefaults.scopes } = oidc;
  if (issuer === undefined || clientId === undefined) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot create an OIDC kubeconfig for cluster "${name}": the cluster has no identity provider`,
      { fix: "Set oidc.issuer and oidc.clientId on the cluster, and run `pulumi up`" },
    );
  }
  return {
    apiVersion: "client.authentication.k8s.io/v1",
    command: "kubectl",
    args: [
      "oidc-login",
      "get-token",
      `--oidc-issuer-url=${issuer}`,
      `--oidc-client-id=${clientId}`,
      ...scopes.filter((scope) => scope !== "openid").map((scope) => `--oidc-extra-scope=${scope}`),
      // A public client depends on PKCE, which kubelogin would skip if the provider does not advertise it.
      "--oidc-pkce-method=S256",
      ...(ca === undefined ? [] : [`--certificate-authority-data=${Buffer.from(ca).toString("base64")}`]),
    ],
    interactiveMode: "IfAvailable",
    installHint: "Install kubectl, and then kubelogin with `kubectl krew install oidc-login`",
  };
}

function audienceOf({ name, oidc }: OidcCluster, job: string): string {
  const jobs = new Map(Object.entries(oidc?.ci ?? {}));
  const audience = jobs.get(job)?.audience;
  if (audience !== undefined) return audience;
  const names = [...jobs.keys()].map((each) => `"${each}"`).join(", ");
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot create a kubeconfig for CI job "${job}": cluster "${name}" has ${names === "" ? "no CI jobs" : `only ${names}`}`,
    { fix: "Add the job to oidc.ci on the cluster, and run `pulumi up`" },
  );
}
