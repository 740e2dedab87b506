// What the change of a CRD means for its custom resources, including those of other apps.
import { itemsAt, text, valueAt } from "../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isRecord } from "../../internal/validation/is-record.ts";

const shownFields = 5;

/** Names the fields that existing objects lose, or the version that a rollback cannot remove. */
export function describeCrdChange(live: KubeObject, wanted: KubeObject): string | undefined {
  const [before, after] = [live, wanted].map((crd) =>
    itemsAt(crd, "spec.versions").find((version) => valueAt(version, "storage") === true),
  );
  if (before === undefined || after === undefined) return undefined;
  const name = text(after, "name");
  if (itemsAt(live, "spec.versions").every((version) => text(version, "name") !== name))
    return `${name} becomes the storage version, so Kubernetes refuses a rollback to a CRD without it`;
  // Between versions, a conversion webhook may move the fields.
  if (text(before, "name") !== name) return undefined;
  const schema = "schema.openAPIV3Schema";
  const lost = prunedFields(valueAt(before, schema), valueAt(after, schema), "").filter(
    (path) => !/^\.(apiVersion|kind|metadata)(\.|$)/u.test(path),
  );
  if (lost.length === 0) return undefined;
  const more = lost.length > shownFields ? ` and ${String(lost.length - shownFields)} more fields` : "";
  return `every ${text(wanted, "spec.names.kind")} in the cluster loses ${lost.slice(0, shownFields).join(", ")}${more}`;
}

/** The API server drops the fields that a schema neither declares nor preserves. */
function prunedFields(before: unknown, after: unknown, path: string): readonly string[] {
  if (!isRecord(before) || !isRecord(after)) return [];
  const [old = {}, current = {}] = [before, after].map(({ properties }) =>
    isRecord(properties) ? properties : {},
  );
  const keepsOthers =
    after["x-kubernetes-preserve-unknown-fields"] === true || "additionalProperties" in after;
  return [
    ...Object.entries(old).flatMap(([name, schema]) =>
      Object.hasOwn(current, name) || keepsOthers
        ? prunedFields(schema, current[name], `${path}.${name}`)
        : [`${path}.${name}`],
    ),
    ...["items", "additionalProperties"].flatMap((key) =>
      prunedFields(before[key], after[key], `${path}[*]`),
    ),
  ];
}
