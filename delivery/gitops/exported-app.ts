import type { KubeObject } from "../../internal/kube/model/object.ts";

/** A GitOpsWorkload as it was rendered for one cluster. */
export interface ExportedApp {
  readonly workload: string;
  readonly cluster: string;
  readonly namespace: string;
  /** With their declared dependencies in annotations, and with the values of Secrets in plain text. */
  readonly objects: readonly KubeObject[];
  /** The GitOpsWorkloads that must be ready before this one. */
  readonly dependsOn: readonly string[];
  readonly allowRemoval: boolean;
  readonly sops?: SopsKeys;
}

/** What the Secrets of an app on one cluster are encrypted with. */
export interface SopsKeys {
  /** Public age keys. */
  readonly recipients: readonly string[];
  /** The secret key of the digests that show whether a Secret has changed. */
  readonly digestKey: string;
}

/** What a program reports when `keelson export` runs it against mocks. */
export interface ProgramExport {
  readonly apps: ExportedApp[];
  /** The places of the values that have not resolved. */
  readonly unknown: string[];
  readonly warnings: string[];
  /** Whether it has called a function of a provider, which returns nothing under mocks. */
  callsFunctions: boolean;
}

/** The CLI and the program may have different copies of this module. */
const mark = Symbol.for("keelson.program-export");

const holder = globalThis as { [mark]?: ProgramExport };

/** Makes the GitOpsWorkloads of this process report to the returned object. */
export function startExport(): ProgramExport {
  return (holder[mark] = { apps: [], unknown: [], warnings: [], callsFunctions: false });
}

/** Where GitOpsWorkloads report; undefined unless `keelson export` runs the program. */
export function currentExport(): ProgramExport | undefined {
  return holder[mark];
}
