import type { Cluster } from "../../clusters/cluster.ts";
import { KubeApi } from "../../internal/kube/api.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { TokenReview } from "../../internal/kube/model/kinds.ts";
import type { Finding } from "./finding.ts";

/**
 * Finds the OIDC issuers whose keys the API server has not loaded. No health check shows that, but the review of a token
 * does. The token is unsigned, so a server that has the keys rejects it for another reason.
 */
export async function checkIssuers(
  client: KubeClient,
  { name: where, oidc = {} }: Pick<Cluster, "name" | "oidc">,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const issuers = new Set([oidc, ...Object.values(oidc.ci ?? {})].flatMap(({ issuer }) => issuer ?? []));
  const problems: Finding[] = [];
  for (const issuer of issuers) {
    const { status } = await new KubeApi(client, signal).create(TokenReview, {
      spec: { token: unsignedToken(issuer) },
    });
    if (status?.error?.includes("authenticator not initialized") !== true) continue;
    problems.push({
      code: "KEELSON_API_REFUSED",
      where,
      message: `the API server accepts no token of "${issuer}", because it has not loaded that issuer's configuration`,
      fix: "Check that the control plane hosts reach the issuer and trust its certificate, and that the URL is exact, including a trailing slash. For the cause, search the API server's log for oidc",
      run: ["kubectl", "logs", "-n", "kube-system", "-l", "component=kube-apiserver", "--tail=-1"],
    });
  }
  return problems;
}

function unsignedToken(iss: string): string {
  const parts = [{ alg: "RS256" }, { iss }, {}];
  return parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
}
