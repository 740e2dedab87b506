/** The severity of each finding code. Errors fail the synthesis, and warnings are printed. */
export const findingCodes = {
  "invalid-value": "error",
  "unknown-property": "error",
  "invalid-name": "error",
  "unknown-field": "error",
  "wrong-type": "error",
  "missing-field": "error",
  "duplicate-item": "error",
  "unknown-kind": "error",
  "removed-api": "error",
  "duplicate-object": "error",
  "file-clash": "error",
  "node-port-taken": "error",
  "port-missing": "error",
  "port-undeclared": "warning",
  "selects-nothing": "warning",
  "service-twice": "warning",
  "managed-twice": "error",
  "selector-shared": "error",
  "dns-cut": "warning",
  "half-open": "warning",
  "route-taken": "error",
  "route-refused": "error",
  "grant-missing": "error",
  "monitor-unseen": "warning",
  "host-unrestricted": "warning",
  "metrics-unscraped": "warning",
  "gateway-missing": "error",
  "mesh-missing": "error",
  "issuer-missing": "error",
  "rollout-unsupported": "error",
  "part-missing": "warning",
  "timeout-ignored": "warning",
  "rollout-undersized": "warning",
  "sidecar-undersized": "warning",
  "store-missing": "error",
  "operator-missing": "error",
  "cluster-set-missing": "error",
  "route-unsupported": "error",
  "patch-target-missing": "error",
  "patch-lost": "error",
  "patch-failed": "error",
  "late-outside-stack": "error",
  "late-secret-exposed": "error",
  "late-unwrapped": "error",
  "literal-secret": "error",
  "config-unreadable": "error",
  "storage-unserved": "error",
  "volume-contended": "error",
  "claim-mismatch": "error",
  "namespace-unknown": "error",
  "quota-exceeded": "error",
  "limits-violated": "error",
  "request-missing": "error",
  "pod-fits-nowhere": "error",
  "disruption-blocked": "error",
  "replicas-contended": "error",
  "service-not-headless": "error",
  "too-large": "error",
  unrenderable: "error",
  "exception-without-reason": "error",
  "image-unpinned": "error",
  "manifest-unreadable": "error",
  "manifest-empty": "error",
  "include-unreliable": "warning",
  "hook-skipped": "warning",
  "lookup-empty": "warning",
  "upgrade-as-install": "warning",
  "pod-security-violated": "warning",
  "health-undeclared": "warning",
  "probes-identical": "warning",
  unreachable: "warning",
  "single-replica": "warning",
  "deprecated-api": "warning",
  "preview-api": "warning",
  "claim-missing": "warning",
  "target-missing": "warning",
  "unchecked-kind": "warning",
  "secret-suspected": "warning",
  "variable-unset": "warning",
  "file-as-directory": "warning",
  "root-refused": "warning",
  "backup-user-differs": "warning",
  "large-object": "warning",
  "dollar-escape": "warning",
  "file-empty": "warning",
} as const;

/** The stable identifier of a kind of finding. */
export type FindingCode = keyof typeof findingCodes;

/** The finding codes that `allow` can suppress. */
export type SuppressibleCode = (typeof suppressible)[number];

/** Suppresses a finding, with a recorded reason. */
export interface Exception {
  /** The code of the finding to suppress. */
  readonly code: SuppressibleCode;
  /** Why the finding does not apply. It must not be empty. */
  readonly reason: string;
  /** Limits the exception to this field and its children. @default - all fields */
  readonly fieldPath?: string;
}

/** A validation error or warning about a construct. */
export interface Finding {
  readonly code: FindingCode;
  readonly severity: "error" | "warning";
  /** The construct's path in the tree, such as `shop/web`. */
  readonly constructPath: string;
  /**
   * The affected property or field, such as `health.ready`. It is empty if the finding concerns the whole construct.
   */
  readonly fieldPath: string;
  /** What is wrong. */
  readonly message: string;
  /** How to fix it. */
  readonly fix: string;
  /** The reason given in the exception that suppresses this finding, if there is one. */
  readonly excuse?: string;
}

const suppressible = [
  "literal-secret",
  "storage-unserved",
  "volume-contended",
  "claim-missing",
  "namespace-unknown",
  "quota-exceeded",
  "limits-violated",
  "request-missing",
  "pod-fits-nowhere",
  "disruption-blocked",
  "replicas-contended",
  "target-missing",
  "service-not-headless",
  "image-unpinned",
  "manifest-empty",
  "include-unreliable",
  "hook-skipped",
  "lookup-empty",
  "upgrade-as-install",
  "pod-security-violated",
  "health-undeclared",
  "probes-identical",
  "unreachable",
  "single-replica",
  "port-undeclared",
  "selects-nothing",
  "service-twice",
  "dns-cut",
  "half-open",
  "route-refused",
  "grant-missing",
  "monitor-unseen",
  "host-unrestricted",
  "metrics-unscraped",
  "part-missing",
  "timeout-ignored",
  "rollout-undersized",
  "sidecar-undersized",
  "unknown-field",
  "unknown-kind",
  "deprecated-api",
  "preview-api",
  "unchecked-kind",
  "secret-suspected",
  "variable-unset",
  "file-as-directory",
  "root-refused",
  "backup-user-differs",
  "large-object",
  "dollar-escape",
  "file-empty",
] as const satisfies readonly FindingCode[];

/** Errors about a design that Kubernetes accepts. In other people's manifests and charts they are only warnings. */
export const advisoryCodes: ReadonlySet<FindingCode> = new Set([
  "service-not-headless",
  "volume-contended",
  "disruption-blocked",
  "replicas-contended",
  "request-missing",
  "pod-fits-nowhere",
  "storage-unserved",
  "port-missing",
  "selector-shared",
  "config-unreadable",
] as const);

export function isSuppressible(code: string): code is SuppressibleCode {
  return (suppressible as readonly string[]).includes(code);
}

/** Formats one finding as text, without its construct path. */
export function describeFinding({ code, fieldPath, message, fix, excuse }: Finding): string {
  const action = excuse === undefined ? fix : `Suppressed: ${excuse}`;
  return `${fieldPath ? `${fieldPath}: ` : ""}${message} [${code}]\n      ${action}`;
}

/** Formats findings as text: errors first, then warnings, then suppressed findings. */
export function describeFindings(findings: readonly Finding[]): string {
  const rank = { error: 0, warning: 1, suppressed: 2 };
  return findings
    .map(
      (finding) =>
        ({ finding, weight: finding.excuse === undefined ? finding.severity : "suppressed" }) as const,
    )
    .toSorted((a, b) => rank[a.weight] - rank[b.weight])
    .map(({ finding, weight }) => `${weight} ${finding.constructPath} ${describeFinding(finding)}`)
    .join("\n");
}
