import * as pulumi from "@pulumi/pulumi";
import { isSameData } from "../../../../internal/validation/stable-json.ts";
import { valueAt } from "../../../../internal/kube/model/fields.ts";
import { isRecord } from "../../../../internal/validation/is-record.ts";
import type { LateValues } from "../../../rendering/late-values.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";

/** Immutable fields of `spec`, by kind. The Kubernetes provider deletes an object and creates it again to change one. */
const immutable: Readonly<Record<string, readonly string[]>> = {
  PersistentVolumeClaim: [
    "accessModes",
    "resources.limits",
    "selector",
    "storageClassName",
    "volumeName",
    "volumeMode",
    "dataSource",
    "dataSourceRef",
  ],
  PersistentVolume: [
    "awsElasticBlockStore",
    "azureDisk",
    "azureFile",
    "cephfs",
    "cinder",
    "csi",
    "fc",
    "flexVolume",
    "flocker",
    "gcePersistentDisk",
    "glusterfs",
    "hostPath",
    "iscsi",
    "local",
    "nfs",
    "volumeMode",
    "photonPersistentDisk",
    "portworxVolume",
    "quobyte",
    "rbd",
    "scaleIO",
    "storageos",
    "vsphereVolume",
  ],
  StatefulSet: [
    "podManagementPolicy",
    "revisionHistoryLimit",
    "selector",
    "serviceName",
    "volumeClaimTemplates",
  ],
};

/** Whether a change replaces an object that can hold data. False if a preview does not know a value yet. */
export async function isReplaced(before: object, wanted: KubeObject, late: LateValues): Promise<boolean> {
  const fields = Object.hasOwn(immutable, wanted.kind) ? (immutable[wanted.kind] ?? []) : [];
  return (
    fields.length > 0 &&
    (await hasChanged(
      before,
      wanted,
      fields.map((path) => `spec.${path}`),
      late,
    ))
  );
}

/** Whether the program has changed any of these fields. False if a preview does not know a value yet. */
export async function hasChanged(
  before: object,
  wanted: KubeObject,
  paths: readonly string[],
  late: LateValues,
): Promise<boolean> {
  const pick = (object: object): readonly unknown[] => paths.map((path) => valueAt(object, path));
  const after = await promiseOf(pulumi.output(late.fill(pick(wanted))));
  return after !== undefined && !isSameData(withoutEmpty(pick(before)), withoutEmpty(after));
}

/** The provider's state has no nulls, and a refresh drops empty lists and objects. */
function withoutEmpty(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? null : value.map(withoutEmpty);
  if (!isRecord(value)) return value ?? null;
  const fields = Object.entries(value).map(([name, inner]) => [name, withoutEmpty(inner)] as const);
  const filled = fields.filter(([, inner]) => inner !== null);
  return filled.length === 0 ? null : Object.fromEntries(filled);
}
