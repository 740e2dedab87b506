import { X509Certificate } from "node:crypto";
import { type Candidate, isOutdated, type KeptValue } from "./generated-values.ts";

/** Why a kept value may no longer be right, if there is a reason. It completes "The generated value …". */
export function doubtAbout(
  candidate: Candidate,
  kept: KeptValue,
  haveValuesChanged: boolean,
): string | undefined {
  const [certificate, fresh] = [certificateIn(kept.value), certificateIn(candidate.samples[0])];
  if (certificate !== undefined && fresh !== undefined) {
    if (certificate.subject !== fresh.subject || certificate.subjectAltName !== fresh.subjectAltName)
      return "is a certificate for other names than the chart now asks for";
    if (Date.parse(certificate.validTo) - Date.now() < renewalMs)
      return `is a certificate that is valid only until ${certificate.validTo}`;
  }
  if (haveValuesChanged && typeof kept.value === "string" && /\$2[abxy]\$\d\d\$/u.test(kept.value))
    return "is a password hash, which does not follow a changed password in the chart's values";
  return isOutdated(candidate, kept) ? "lacks fixed text that the chart now puts into it" : undefined;
}

const renewalMs = 30 * 24 * 3_600_000;

function certificateIn(value: unknown): X509Certificate | undefined {
  if (typeof value !== "string" || !value.includes("-----BEGIN CERTIFICATE-----")) return undefined;
  try {
    return new X509Certificate(value);
  } catch {
    return undefined;
  }
}
