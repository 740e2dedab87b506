import { listed } from "../../internal/validation/listed.ts";
import type { Assessment, Result } from "./assess.ts";
import { benchmark, type Observation, statuses } from "./control.ts";

// What the text and the HTML report share.

export const disclaimer = `The numbers are those of the ${benchmark}. This is keelson's own assessment, not a certification.`;

/** Such as `2 failed, 20 manual, 109 passed`. */
export function totals({ results }: Assessment): string {
  return statuses
    .map((status) => ({ status, count: results.filter((result) => result.status === status).length }))
    .filter(({ count }) => count > 0)
    .map(({ status, count }) => `${count} ${status === "exception" && count > 1 ? "exceptions" : status}`)
    .join(", ");
}

/** A result's observations, worst first, with the hosts that observed the same joined into one. */
export function merged({ observations }: Result): readonly Observation[] {
  return statuses.flatMap((status) => {
    const own = observations.filter((each) => each.status === status);
    return [...Map.groupBy(own, ({ observed }) => observed)].map(([observed, same]) => ({
      status,
      observed,
      where: listed(same.map(({ where }) => where)),
    }));
  });
}

/** Why controls are unknown or skipped. One unreachable host affects dozens, so each cause is given once. */
export function gaps({ results }: Assessment): readonly Pick<Observation, "where" | "observed">[] {
  const missing = results
    .flatMap(({ id, observations }) => observations.map((each) => ({ ...each, id })))
    .filter(({ status }) => status === "unknown" || status === "skipped");
  return [...Map.groupBy(missing, ({ where }) => where)].flatMap(([where, own]) =>
    [...Map.groupBy(own, ({ observed }) => observed)].map(([observed, same]) => {
      const ids = same.map(({ id }) => id);
      return { where, observed: `${observed} (${listed(ids, 3)})` };
    }),
  );
}
