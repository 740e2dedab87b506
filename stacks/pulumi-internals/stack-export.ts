// The CLI imports this file, so it must not import Pulumi's SDK.
import { isRecord } from "../../internal/validation/is-record.ts";

/** A resource in the output of `pulumi stack export`. */
export interface ExportedResource<Properties = Readonly<Record<string, unknown>>> {
  readonly urn: string;
  readonly type: string;
  readonly id?: string;
  /** Whether it was replaced and waits for its deletion. */
  readonly delete?: boolean;
  /** Why a resource that was created did not become ready. */
  readonly initErrors?: readonly string[];
  /** The URNs of the resources that it depends on, which the state lists before it. */
  readonly dependencies?: readonly string[];
  readonly propertyDependencies?: Readonly<Record<string, readonly string[] | null>>;
  readonly custom?: boolean;
  readonly parent?: string;
  readonly provider?: string;
  readonly protect?: boolean;
  readonly deletedWith?: string;
  readonly inputs?: Properties;
  readonly outputs?: Properties;
}

/** An operation whose result an interrupted run did not record. */
export interface PendingOperation {
  readonly type: string;
  readonly resource: ExportedResource;
}

export interface ExportedStack {
  readonly resources: readonly ExportedResource[];
  readonly pending: readonly PendingOperation[];
}

/**
 * Parses the output of `pulumi stack export`.
 *
 * @param secrets "reveal" unwraps the secrets of an export with `--show-secrets`. Encrypted ones are always omitted.
 */
export function parseExport(exported: string, secrets: "reveal" | "omit"): ExportedStack {
  const revive = (_: string, value: unknown): unknown => {
    if (!isSecret(value)) return value;
    const { plaintext } = value;
    return secrets === "reveal" && typeof plaintext === "string" ? JSON.parse(plaintext, revive) : undefined;
  };
  const { deployment } = JSON.parse(exported, revive) as {
    readonly deployment?: { resources?: ExportedResource[]; pending_operations?: PendingOperation[] };
  };
  return { resources: deployment?.resources ?? [], pending: deployment?.pending_operations ?? [] };
}

/** Changes the resources in the output of `pulumi stack export`, for `pulumi stack import`. Secrets stay as they are. */
export function editExport(
  exported: string,
  change: (resources: readonly ExportedResource[]) => readonly ExportedResource[],
): string {
  const { deployment, ...rest } = JSON.parse(exported) as { deployment: Pick<ExportedStack, "resources"> };
  return JSON.stringify({ ...rest, deployment: { ...deployment, resources: change(deployment.resources) } });
}

/** Whether a value is a secret as Pulumi serializes it. */
function isSecret(value: unknown): value is Readonly<Record<string, unknown>> {
  return (
    isRecord(value) &&
    "4dabf18193072939515e22adb298388d" in value &&
    ("plaintext" in value || "ciphertext" in value)
  );
}
