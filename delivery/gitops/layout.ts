// The names of an export's files, and of the objects that tell a controller about them.
import { createHash } from "node:crypto";
import { groupOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { SopsKeys } from "./exported-app.ts";

/** One file of an export. */
export interface ExportFile {
  /** Relative to the stack's folder within the cluster's. */
  readonly path: string;
  readonly content: object;
  /** The keys to encrypt it with, if it is a Secret. */
  readonly sops?: SopsKeys | undefined;
}

/** Where a controller finds the files of one stack for one cluster. */
export interface ExportPlace {
  /** The project and the stack as a DNS label. It starts the names of the controller's objects. */
  readonly name: string;
  /** The path of the stack's folder in the repository or artifact. */
  readonly path: string;
  /** The namespace of the controller's objects. */
  readonly namespace: string;
}

/** A name of at most 63 characters, because controllers also use it as a label. */
export function joinName(...parts: readonly string[]): string {
  const name = parts.join(".");
  return name.length <= 63 ? name : `${name.slice(0, 54).replace(/[.-]+$/u, "")}-${hashOf(name)}`;
}

/** A file name that only this object of an app has, also on a file system that ignores case. */
export function fileNameOf({ apiVersion, kind, metadata }: KubeObject, appNamespace: string): string {
  const { name, namespace = appNamespace } = metadata;
  const group = groupOf(apiVersion);
  const type = `${kind.toLowerCase()}${group.includes(".") ? `.${group}` : ""}`;
  const wanted = [type, ...(namespace === appNamespace ? [] : [namespace]), name].join("_");
  const isPortable = /^[a-z0-9.-]+$/u.test(name) && wanted.length <= 120;
  return `${isPortable ? wanted : `${wanted.replaceAll(/[^\w.-]/gu, "-").slice(0, 110)}_${hashOf(wanted)}`}.yaml`;
}

/** A kustomization.yaml in a folder that ends with a slash. It also stops Flux from applying that folder's other files. */
export function listing(folder: string, resources: readonly string[]): ExportFile {
  const content = { apiVersion: "kustomize.config.k8s.io/v1beta1", kind: "Kustomization", resources };
  return { path: `${folder}kustomization.yaml`, content };
}

function hashOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 8);
}
