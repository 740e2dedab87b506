import { listed } from "../../../internal/validation/listed.ts";
import { passIf, type Verdict } from "../control.ts";

/** The TLS 1.3 suites, and those of TLS 1.2 with forward secrecy and authenticated encryption. */
const strong =
  /^TLS_(ECDHE_(ECDSA|RSA)_WITH_)?(AES_128_GCM_SHA256|AES_256_GCM_SHA384|CHACHA20_POLY1305(_SHA256)?)$/;

/** Evaluates a server's TLS settings. Go ignores the list for TLS 1.3, whose suites are all strong. */
export function strongCiphers(suites: readonly string[], minVersion: string | undefined): Verdict {
  if (minVersion === "VersionTLS13") return passIf(true, "only TLS 1.3 is accepted");
  if (suites.length === 0) return passIf(false, "Go's default cipher suites, which include CBC modes");
  const weak = suites.filter((suite) => !strong.test(suite));
  return weak.length > 0
    ? passIf(false, `weak cipher suites: ${listed(weak)}`)
    : passIf(true, `cipher suites: ${suites.join(", ")}`);
}
