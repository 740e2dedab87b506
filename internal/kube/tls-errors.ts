import { KeelsonError } from "../errors.ts";
import type { Access } from "./access.ts";

const otherCa = "its certificate is not signed by the CA in the kubeconfig";

/** Node's error codes for a rejected server certificate (doc/api/tls.md, "X509 certificate error codes"). */
const certificateErrors: ReadonlyMap<string, string> = new Map([
  ["CERT_HAS_EXPIRED", "its certificate has expired"],
  ["CERT_NOT_YET_VALID", "its certificate is not valid yet; check this computer's clock"],
  ["CERT_REVOKED", "its certificate was revoked"],
  ["ERR_TLS_CERT_ALTNAME_INVALID", "its certificate is not valid for this host name or address"],
  ...[
    "CERT_SIGNATURE_FAILURE",
    "CERT_UNTRUSTED",
    "DEPTH_ZERO_SELF_SIGNED_CERT",
    "INVALID_CA",
    "SELF_SIGNED_CERT_IN_CHAIN",
    "UNABLE_TO_GET_ISSUER_CERT",
    "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
    "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  ].map((code) => [code, otherCa] as const),
]);

/** OpenSSL's error codes for a peer that does not use TLS. */
const notTlsCodes: ReadonlySet<string> = new Set([
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "ERR_SSL_PACKET_LENGTH_TOO_LONG",
]);

/**
 * Explains a TLS failure in which either side rejected the other. Returns undefined for any other connection error,
 * such as an unreachable server.
 */
export function tlsError(
  error: Error,
  { host, port }: Pick<Access, "host" | "port">,
): KeelsonError | undefined {
  const { code = "" } = error as NodeJS.ErrnoException;
  const why =
    certificateErrors.get(code) ??
    (notTlsCodes.has(code) ? "the service on that port does not use TLS" : undefined) ??
    (/^ERR_SSL_.*ALERT_.*(?:CERTIFICATE|UNKNOWN_CA)/u.test(code)
      ? "it rejected the kubeconfig's client certificate"
      : undefined);
  if (why === undefined) return undefined;
  const message = `Cannot establish a TLS connection to the API server at ${host}:${String(port)}: ${why}`;
  // No kubeconfig would work, so this is an outage. It must not fail the preview of the update that ends it.
  if (code === "CERT_HAS_EXPIRED") {
    const fix =
      "Renew the API server's certificate. For a cluster that keelson manages, run `pulumi up` in its stack";
    return new KeelsonError("KEELSON_API_UNAVAILABLE", message, { fix, cause: error });
  }
  return new KeelsonError("KEELSON_INVALID_INPUT", message, {
    fix: "Check the server URL, CA and credentials in the kubeconfig: `kubectl get --raw /readyz` must work with it",
    cause: error,
  });
}

/** Whether an error from `tlsError` means that a server with another CA answers at the cluster's address. */
export function isOtherServer(error: unknown): error is KeelsonError {
  if (!KeelsonError.is(error) || !(error.cause instanceof Error)) return false;
  return certificateErrors.get((error.cause as NodeJS.ErrnoException).code ?? "") === otherCa;
}
