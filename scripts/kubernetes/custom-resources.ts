import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import {
  type CustomSchema,
  docComment,
  templateText,
  type TypeNames,
  typeOf,
} from "../../cli/import/schema-types.ts";
import { assumedMinor } from "../../clusters/kubernetes-versions.ts";
import { gatewayApi } from "../../platform/gateway/upstream.ts";
import { goModule } from "./spec.ts";

/** An upstream CRD, and the API version of it that clusters have served longest. */
interface Source {
  readonly module: string;
  readonly release: string;
  readonly file: string;
  readonly version: string;
}

export { gatewayApi };

const prometheus = { module: "github.com/prometheus-operator/prometheus-operator", release: "0.85.0" };
const gatewayFolder = "config/crd/standard/gateway.networking.k8s.io";
const prometheusFolder = "example/prometheus-operator-crd/monitoring.coreos.com";

/** The CRDs that the constructs have types and schemas for. All are licensed under Apache-2.0. */
export const sources: readonly Source[] = [
  { ...gatewayApi, file: `${gatewayFolder}_gateways.yaml`, version: "v1" },
  { ...gatewayApi, file: `${gatewayFolder}_grpcroutes.yaml`, version: "v1" },
  { ...gatewayApi, file: `${gatewayFolder}_httproutes.yaml`, version: "v1" },
  { ...gatewayApi, file: `${gatewayFolder}_referencegrants.yaml`, version: "v1beta1" },
  { ...prometheus, file: `${prometheusFolder}_podmonitors.yaml`, version: "v1" },
  { ...prometheus, file: `${prometheusFolder}_servicemonitors.yaml`, version: "v1" },
  {
    module: "github.com/external-secrets/external-secrets",
    release: "1.3.2",
    file: "config/crds/bases/external-secrets.io_externalsecrets.yaml",
    version: "v1",
  },
  {
    module: "sigs.k8s.io/secrets-store-csi-driver",
    release: "1.4.8",
    file: "config/crd/bases/secrets-store.csi.x-k8s.io_secretproviderclasses.yaml",
    version: "v1",
  },
  {
    module: "sigs.k8s.io/mcs-api",
    release: "0.5.2",
    file: "config/crd/multicluster.x-k8s.io_serviceexports.yaml",
    version: "v1alpha1",
  },
  {
    module: "sigs.k8s.io/mcs-api",
    release: "0.5.2",
    file: "config/crd/multicluster.x-k8s.io_serviceimports.yaml",
    version: "v1alpha1",
  },
];

/** A CRD reduced to one API version. */
export interface Crd {
  readonly spec: {
    readonly group: string;
    readonly names: { readonly kind: string };
    readonly scope: string;
    readonly versions: readonly [
      {
        readonly name: string;
        readonly served: boolean;
        readonly schema: { readonly openAPIV3Schema: CustomSchema };
      },
    ];
  };
}

/** A CRD as upstream publishes it. */
export interface PublishedCrd {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: Omit<Crd["spec"], "versions"> & { readonly versions: readonly Version[] };
}

/** The complete upstream CRDs. Undefined if a Go module is not on this machine. */
export function readPublishedCrds(download: boolean): readonly PublishedCrd[] | undefined {
  const found: PublishedCrd[] = [];
  for (const { module, release, file } of sources) {
    const folder = goModule(module, release, download);
    if (folder === undefined) return undefined;
    found.push(parse(readFileSync(join(folder, file), "utf8")) as PublishedCrd);
  }
  return found;
}

/**
 * The CRDs with one API version each, without the schema keywords that keelson ignores. Undefined if a Go module is
 * missing.
 */
export function readCrds(download: boolean): readonly Crd[] | undefined {
  return readPublishedCrds(download)?.map(({ spec }, index) => {
    const { file = "", version = "" } = sources[index] ?? {};
    const kept = spec.versions.find(({ name }) => name === version);
    if (kept === undefined) throw new Error(`Cannot read ${file}: it has no version ${version}`);
    const schema = { openAPIV3Schema: prune(kept.schema.openAPIV3Schema) as CustomSchema };
    return {
      spec: {
        group: spec.group,
        names: { kind: spec.names.kind },
        scope: spec.scope,
        versions: [{ name: version, served: true, schema }],
      },
    };
  });
}

/** Renders a module with the CRDs as one string, one per line, so that importing it parses nothing. */
export function renderCrds(definitions: readonly Crd[]): string {
  const lines = definitions.map((definition) => JSON.stringify(definition, withoutDescriptions));
  return `${header}
/** Definitions of custom resources as they are published, one per line, without texts and rules in CEL. */
export const customResources = \`
${templateText(lines.join("\n"))}
\`;
`;
}

/** Renders the TypeScript types of the CRDs. */
export function renderCustomTypes(definitions: readonly Crd[]): string {
  const types = definitions.map(({ spec: { group, names, versions } }) => {
    const [{ name, schema }] = versions;
    const { properties = {} } = schema.openAPIV3Schema as {
      properties?: Readonly<Record<string, CustomSchema>>;
    };
    return `${docComment(schema.openAPIV3Schema["description"], "")}export interface ${names.kind} {
  readonly apiVersion: "${group}/${name}";
  readonly kind: "${names.kind}";
  readonly metadata?: ObjectMeta;
  readonly spec: ${typeOf(properties["spec"] ?? {}, typeNames, "  ")};
}
`;
  });
  return `${header}\nimport type { IntOrString, ObjectMeta } from "./types-${assumedMinor}.ts";\n\n${types.join("\n")}`;
}

const typeNames: TypeNames = {
  string: "string",
  intOrString: "IntOrString",
  emptyObject: "Readonly<Record<string, unknown>>",
  besidesEnum: [],
};

interface Version {
  readonly name: string;
  readonly schema: { readonly openAPIV3Schema: CustomSchema };
}

const header = `// Generated by scripts/generate-kubernetes.ts from definitions of custom resources (Apache-2.0):
${[...new Set(sources.map(({ module, release }) => `// ${module} ${release}`))].join("\n")}
`;

const ignoredKeywords = [
  "x-kubernetes-validations",
  "x-kubernetes-map-type",
  "oneOf",
  "anyOf",
  "allOf",
  "not",
  "title",
];

function prune(schema: unknown, isNames = false): unknown {
  if (Array.isArray(schema)) return schema.map((item) => prune(item));
  if (typeof schema !== "object" || schema === null) return schema;
  const kept = Object.entries(schema).filter(([key]) => isNames || !ignoredKeywords.includes(key));
  const inner = kept.filter(([key]) => !(isNames && key === "status" && "spec" in schema));
  return Object.fromEntries(
    inner.map(([key, value]) => [key, prune(value, key === "properties" && !isNames)]),
  );
}

function withoutDescriptions(key: string, value: unknown): unknown {
  return key === "description" && typeof value === "string" ? undefined : value;
}
