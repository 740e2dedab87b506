// Pulumi's Kubernetes provider replaces an object without asking keelson. But before the engine deletes a resource in
// order to replace it, it calls Diff for each dependent, with the inputs that depend on that resource unknown. A
// DeletionGuard has constant inputs that depend on the objects that must stay, and refuses that Diff.
import { groupOf } from "../../delivery/object-id.ts";
import { KeelsonError } from "../../errors.ts";
import type { DeclaredSubjects } from "./declared-subjects.ts";
import { hasUnknown, isValueRecord, reveal, type Value } from "./values.ts";

const refusals = {
  pinsNamespaces: [
    "a Namespace, which would delete everything in it",
    "Replace the objects in the Namespace instead",
  ],
  pinsData: [
    "an object that may hold data, such as a claim, a StatefulSet, a CRD or a custom resource",
    "To allow it, set allowRemoval: true on the Workload",
  ],
} as const;

/** An input of a DeletionGuard that keeps objects from being replaced. */
export type Pin = keyof typeof refusals;

export const pins = Object.keys(refusals) as readonly Pin[];

const dataKinds = new Set([
  "PersistentVolumeClaim",
  "PersistentVolume",
  "StatefulSet",
  "CustomResourceDefinition",
]);

/** The input that protects an object; undefined if recreating it loses nothing. */
export function pinOf({
  apiVersion,
  kind,
}: {
  readonly apiVersion: string;
  readonly kind: string;
}): Pin | undefined {
  if (apiVersion === "v1" && kind === "Namespace") return "pinsNamespaces";
  const group = groupOf(apiVersion);
  return dataKinds.has(kind) || (group.includes(".") && !group.endsWith(".k8s.io")) ? "pinsData" : undefined;
}

/**
 * Takes the arguments of `keelson:index:holdPins`. A program holds pins only while it registers the app's objects, because
 * the engine calls the same Diff later for everything that `--target` names.
 */
export function holdPins(subjects: DeclaredSubjects, args: Value): void {
  const { guard, held } = reveal(args) as { guard: string; held: readonly Pin[] };
  for (const pin of pins) {
    if (held.includes(pin)) subjects.add(`${pin} ${guard}`);
    else subjects.delete(`${pin} ${guard}`);
  }
}

/** @throws KeelsonError KEELSON_REMOVAL_REFUSED if the engine is about to replace a pinned object */
export function assertPinsHold(subjects: DeclaredSubjects, urn: string, news: Value): void {
  // The replacement of a whole cluster has its own guards.
  if (!isValueRecord(news) || hasUnknown(news["clusterId"])) return;
  const broken = pins.find((pin) => hasUnknown(news[pin]) && subjects.has(`${pin} ${urn}`));
  if (broken === undefined) return;
  const [what, instead] = refusals[broken];
  throw new KeelsonError("KEELSON_REMOVAL_REFUSED", `Cannot replace ${what}`, {
    fix: `Run \`pulumi up\` without --replace, and undo a taint with \`pulumi state untaint\`. ${instead}`,
  });
}
