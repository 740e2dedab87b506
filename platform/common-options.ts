// Options that several add-ons share.
import type { Problem } from "../internal/errors.ts";
import { list, number, satisfying, text } from "../internal/validation/schema.ts";
import { rejectBoth, requireAddOn, type ValidationScope } from "./add-on.ts";

/** How an add-on connects to the kubelets. */
export interface KubeletAccess {
  /**
   * Whether to verify the kubelets' serving certificates. Set it to false if they are self-signed, as on a plain kubeadm
   * cluster.
   * @default true
   */
  readonly verifyKubelets?: boolean;
}

/** Settings of the database that stores metrics or logs. */
export interface DatabaseOptions {
  /** How long data is kept, in whole days. @default "15d" */
  readonly maxAge?: `${number}d`;
  /** @deprecated Use `maxAge`, such as `"15d"`. */
  readonly retentionDays?: number;
  /** The size of the database's volume. @default "10Gi" */
  readonly size?: `${number}${"Mi" | "Gi" | "Ti"}`;
  /** The StorageClass of the volume. @default - the profile's "standard" class, or else the cluster's default */
  readonly storageClass?: string;
  /** The memory request and limit of the database. @default "512Mi" */
  readonly memory?: `${number}${"Mi" | "Gi"}`;
  /** Namespaces whose pods may read from and write to the database, such as that of Grafana. @default [] */
  readonly clients?: readonly string[];
}

export const objectName = text(/^[a-z\d]([a-z\d.-]*[a-z\d])?$/, "a Kubernetes object name");
export const nonEmptyText = text(/\S/, "a non-empty string");

/** A string, an Output or a promise. Messages never show the value. */
export const secretText = satisfying(
  "a non-empty string or an Output of one",
  (value) =>
    typeof value === "object" && value !== null
      ? "apply" in value || "then" in value
      : typeof value === "string" && value !== "",
  { secret: true },
);

export const databaseProperties = {
  maxAge: text(/^[1-9]\d*d$/, 'a duration in whole days, such as "30d"'),
  retentionDays: number({ min: 1, whole: true }),
  size: text(/^[1-9]\d*(\.\d+)?[MGT]i$/, 'a size such as "10Gi"'),
  memory: text(/^[1-9]\d*(\.\d+)?[MG]i$/, 'an amount of memory such as "1Gi"'),
  storageClass: objectName,
  clients: list(objectName),
};

export function validateDatabase(options: DatabaseOptions, scope: ValidationScope): readonly Problem[] {
  return [...rejectBoth(scope, options, "maxAge", "retentionDays"), ...requireStorage(options, scope)];
}

/** A cluster that keelson bootstraps has no StorageClass until something installs one. */
function requireStorage({ storageClass }: DatabaseOptions, scope: ValidationScope): readonly Problem[] {
  if (!scope.isSelfManaged || storageClass !== undefined) return [];
  const fix = `Add storage: true to the platform, or set ${scope.where}.storageClass`;
  return requireAddOn(scope, "storage", "its database needs a persistent volume", fix);
}
