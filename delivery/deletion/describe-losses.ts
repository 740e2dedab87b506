import type { Problem } from "../../internal/errors.ts";
import { listed } from "../../internal/validation/listed.ts";
import type { Loss } from "./data-loss.ts";
import { whenDeletedAnnotation } from "../../internal/kube/model/retention.ts";

/** How to consent to the deletion of one object. */
export const annotateFix = `annotate the object with ${whenDeletedAnnotation}=Delete`;

/** The only way to have a Namespace or CRD deleted that another app uses. */
export const sharedFix = "To delete it, first remove the other app's objects";

/** The rest of a sentence about an object that its app does not take with it. */
export const isRetained = "stays in the cluster, because it is retained";

/** The caller supplies the fix, because only it knows how its objects can be kept. */
export interface LossOptions {
  readonly allowRemoval: boolean;
  /** How to keep an object, or to consent to its deletion. No consent helps if it is shared with another app. */
  readonly fix: (object: string, isShared: boolean) => string;
}

const maxListed = 5;

/** One problem for each object whose deletion lacks consent. */
export function lossProblems(
  losses: readonly Loss[],
  { allowRemoval, fix }: LossOptions,
): readonly Problem[] {
  const refused = losses.filter(
    ({ consent }) => consent === "retained" || (consent === "missing" && !allowRemoval),
  );
  return [...Map.groupBy(refused, ({ object }) => object)].map(([object, own]) => {
    const retained = own.filter(({ consent, owner }) => consent === "retained" && owner === undefined);
    const isShared = own.some(({ owner }) => owner !== undefined);
    const note = retained.length === 0 ? "" : `; an annotation retains ${listData(retained)}`;
    const message = `it would be deleted, with ${describeData(own)}${note}`;
    return { code: "KEELSON_REMOVAL_REFUSED", where: object, message, fix: fix(object, isShared) };
  });
}

/** One line for each object: `Namespace shop is deleted, with PersistentVolumeClaim shop/db`. */
export function describeDeleted(losses: readonly Loss[]): readonly string[] {
  return [...Map.groupBy(losses, ({ object }) => object)].map(
    ([object, own]) => `${object} is deleted, with ${describeData(own)}`,
  );
}

/** One line for each object that is kept because of its data. */
export function describeKept(losses: readonly Loss[]): readonly string[] {
  return [...Map.groupBy(losses, ({ object }) => object)].map(([object, own]) => `${object} ${whyKept(own)}`);
}

/** The rest of a sentence about an object that is kept because of these losses. */
export function whyKept(losses: readonly Loss[]): string {
  return `stays in the cluster, because deleting it would delete ${describeData(losses)}`;
}

function describeData(losses: readonly Loss[]): string {
  return losses.every(({ object, data }) => object === data) ? "its data" : listData(losses);
}

function listData(losses: readonly Loss[]): string {
  const names = losses.map(({ data, owner }) => (owner === undefined ? data : `${data} of ${owner}`));
  return listed(names, maxListed);
}
