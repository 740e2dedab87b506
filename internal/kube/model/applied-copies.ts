import { isRecord } from "../../validation/is-record.ts";

/** The annotations in which kubectl, kapp, Rancher, Banzai Cloud's operators and OpenShift repeat an object's content. */
const copies: ReadonlySet<string> = new Set([
  "kubectl.kubernetes.io/last-applied-configuration",
  "kapp.k14s.io/original",
  "objectset.rio.cattle.io/applied",
  "banzaicloud.com/last-applied",
  "openshift.io/token-secret.value",
]);

/** Removes the copies that an object saved from a cluster has of itself. They hold a Secret's values, and nothing encrypts them. */
export function withoutAppliedCopies<T extends object>(object: T): T {
  if (!("metadata" in object) || !isRecord(object.metadata)) return object;
  const { annotations, ...metadata } = object.metadata;
  const all = isRecord(annotations) ? Object.entries(annotations) : [];
  const kept = all.filter(([name]) => !copies.has(name));
  if (kept.length === all.length) return object;
  return {
    ...object,
    metadata: { ...metadata, ...(kept.length > 0 && { annotations: Object.fromEntries(kept) }) },
  };
}
