import type { Late } from "../values/late.ts";

/** A source of files and environment variables for pods: a `Config`, `Secret`, `SecretRef` or `StoredSecret`. */
export interface ConfigSource {
  /** The kind of object: ConfigMap, Secret, or a SecretProviderClass (`csi`), which provides only files. */
  readonly kind: "configMap" | "secret" | "csi";
  /** The name of the Kubernetes object. Pods can use it only from the same namespace. */
  readonly objectName: string;
  /** The object's namespace, or undefined if it is unknown or chosen when the manifests are applied. */
  readonly namespace: string | undefined;
  /** The available keys, or undefined if they are unknown. */
  readonly keys: readonly string[] | undefined;
  /** The keys that only files can use. @default - none */
  readonly binaryKeys?: readonly string[];
  /** Changes with the content when the name is fixed, and so triggers a rolling update. */
  readonly revision: string | Late<string> | undefined;
}

/** A reference to one key of a `ConfigSource`, for use in `env` or as a single file in `files`. */
export interface ConfigValue {
  readonly source: ConfigSource;
  readonly key: string;
}

/** Checks by shape, because JavaScript callers can pass anything. */
export function isConfigValue(value: unknown): value is ConfigValue {
  return typeof value === "object" && value !== null && "source" in value && isConfigSource(value.source);
}

export function isConfigSource(value: unknown): value is ConfigSource {
  return typeof value === "object" && value !== null && "objectName" in value && "revision" in value;
}
