import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import type { HelmChartProps } from "../../../constructs/index.ts";
import { resolve } from "../../../internal/toolchain/resolve.ts";

/** What test/e2e/programs/chart deploys. */
export interface ChartProgram extends HelmChartProps {
  readonly engine: "objects" | "set";
  /** Passed as a `lateSecret` in the values. */
  readonly token?: string;
  /**
   * The Workloads by name, each with its namespace and whether it has the chart. All of them adopt existing objects.
   * @default - "shop" has the chart in the namespace "default"
   */
  readonly workloads?: Readonly<Record<string, { readonly namespace?: string; readonly hasChart?: boolean }>>;
}

/** Puts the toolchain's helm on the PATH for the tests of a `describe`. */
export function useHelm(): void {
  const path = process.env["PATH"] ?? "";
  before(async () => {
    process.env["PATH"] = `${(await resolve("helm")).directory}${delimiter}${path}`;
  });
  after(() => {
    process.env["PATH"] = path;
  });
}

/** Writes version 1.0.0 of a chart named "db" into a new folder below `parent`. */
export function writeChart(parent: string, files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(parent, "chart-"));
  const all = { "Chart.yaml": "apiVersion: v2\nname: db\nversion: 1.0.0\n", ...files };
  for (const [name, text] of Object.entries(all)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return folder;
}

/** The template of a ConfigMap or Secret. `fields` are the lines of its `section`. */
export function dataTemplate(
  kind: string,
  name: string,
  section: string,
  ...fields: readonly string[]
): string {
  return `---\napiVersion: v1\nkind: ${kind}\nmetadata:\n  name: ${name}\n${section}:\n  ${fields.join("\n  ")}\n`;
}

/** The CRD of the kind Base in example.com/v1. */
export function crdFile(description = "first"): string {
  const schema = { openAPIV3Schema: { type: "object", description } };
  return JSON.stringify({
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "bases.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { kind: "Base", plural: "bases" },
      versions: [{ name: "v1", served: true, storage: true, schema }],
    },
  });
}

/** The template of a Job that is a hook. */
export function hookTemplate(name: string, phases: string, weight = 0): string {
  const annotations = { "helm.sh/hook": phases, "helm.sh/hook-weight": String(weight) };
  const pod = {
    restartPolicy: "Never",
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      {
        name: "hook",
        image: "acme/db:1",
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
      },
    ],
  };
  const job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name, annotations },
    spec: { template: { spec: pod } },
  };
  return `---\n${JSON.stringify(job, undefined, 1)}\n`;
}
