import type { CsiSecrets, ExternalSecrets } from "../../clusters/profile.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import type { ExternalSecret, SecretProviderClass } from "../kubernetes/types-custom.ts";

/** The name or path of a secret in the store, optionally with a property and version. */
export type StoredKey =
  | string
  | {
      readonly path: string;
      /** The field to read from a structured secret. @default - the whole secret */
      readonly property?: string;
      /** The version to read. @default - the latest version */
      readonly version?: string;
    };

/** The inputs for rendering an ExternalSecret or SecretProviderClass. */
export interface StoredPlan {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly keys: Readonly<Record<string, StoredKey>>;
  readonly refreshSeconds: number;
}

/** Renders an ExternalSecret that maintains a Secret of the same name. */
export function externalSecretOf(
  { name, labels, keys, refreshSeconds }: StoredPlan,
  { store, kind = "ClusterSecretStore" }: ExternalSecrets,
): ExternalSecret {
  return {
    apiVersion: "external-secrets.io/v1",
    kind: "ExternalSecret",
    metadata: { name, labels },
    spec: {
      refreshInterval: `${refreshSeconds}s`,
      secretStoreRef: { name: store, kind },
      target: { name, creationPolicy: "Owner" },
      data: Object.entries(keys).map(([secretKey, from]) => {
        const { path, property, version } = locationOf(from);
        const part = {
          ...(property !== undefined && { property }),
          ...(version !== undefined && { version }),
        };
        return { secretKey, remoteRef: { key: path, ...part } };
      }),
    },
  };
}

/** Renders a SecretProviderClass. Each provider expects its own YAML format in `parameters`; JSON is valid YAML. */
export function providerClassOf(
  { name, labels, keys }: StoredPlan,
  { provider, parameters = {} }: CsiSecrets,
): SecretProviderClass {
  const places = Object.entries(keys).map(([file, from]) => ({ file, ...locationOf(from) }));
  return {
    apiVersion: "secrets-store.csi.x-k8s.io/v1",
    kind: "SecretProviderClass",
    metadata: { name, labels },
    spec: { provider, parameters: { ...parameters, ...objectsOf[provider](places) } },
  };
}

interface StoreEntry {
  readonly file: string;
  readonly path: string;
  readonly property?: string;
  readonly version?: string;
}

const objectsOf: Readonly<
  Record<CsiSecrets["provider"], (places: readonly StoreEntry[]) => Readonly<Record<string, string>>>
> = {
  vault: (places) => ({
    objects: yamlSafeJson(
      places.map(({ file, path, property }) => ({
        objectName: file,
        secretPath: path,
        ...(property !== undefined && { secretKey: property }),
      })),
    ),
  }),
  aws: (places) => ({
    objects: yamlSafeJson(
      places.map(({ file, path, property, version }) => ({
        objectName: path,
        objectType: "secretsmanager",
        ...(version !== undefined && { objectVersion: version }),
        ...(property === undefined
          ? { objectAlias: file }
          : { jmesPath: [{ path: property, objectAlias: file }] }),
      })),
    ),
  }),
  gcp: (places) => ({
    secrets: yamlSafeJson(
      places.map(({ file, path, version = "latest" }) => ({
        resourceName: `${path}/versions/${version}`,
        path: file,
      })),
    ),
  }),
};

function locationOf(from: StoredKey): Omit<StoreEntry, "file"> {
  return typeof from === "string" ? { path: from } : from;
}
