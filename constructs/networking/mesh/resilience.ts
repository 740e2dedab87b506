import { onDemand } from "../../../validation/schema.ts";
import { integer, objectLiteral } from "../../core/check.ts";
import type { Draft } from "../../core/draft.ts";
import type { ServiceResilience } from "./props.ts";

/** `resilience` with its defaults applied. */
export interface ResiliencePolicy {
  readonly timeoutSeconds: number | undefined;
  readonly retries: number;
  readonly circuitBreaker: { readonly errorPercent: number; readonly pauseSeconds: number } | undefined;
}

export const resilienceSchema = onDemand(() =>
  objectLiteral(
    {},
    {
      timeoutSeconds: integer(1, 86_400),
      retries: integer(0, 10),
      circuitBreaker: objectLiteral({ errorPercent: integer(1, 99) }, { pauseSeconds: integer(1, 3600) }),
    },
  ),
);

/** @see https://www.rfc-editor.org/rfc/rfc9110#name-idempotent-methods */
export const idempotentMethods = ["GET", "HEAD", "OPTIONS", "PUT", "DELETE"] as const;

/** The statuses that a mesh retries. Retrying a 504 would multiply the load on a slow service. */
export const retriedStatuses = ["502", "503"] as const;

/** Applies the defaults to a valid `resilience`. */
export function resiliencePolicyOf(draft: Draft, given: ServiceResilience): ResiliencePolicy {
  const { timeoutSeconds, retries, circuitBreaker } = given;
  return {
    timeoutSeconds,
    retries: draft.withDefault("resilience.retries", retries, 2, "a lost pod costs no idempotent request"),
    circuitBreaker: circuitBreaker && {
      errorPercent: circuitBreaker.errorPercent,
      pauseSeconds: draft.withDefault(
        "resilience.circuitBreaker.pauseSeconds",
        circuitBreaker.pauseSeconds,
        10,
        "leaves time for a failing pod to restart",
      ),
    },
  };
}

/**
 * Converts an error rate to the consecutive errors that meshes count: the shortest run whose probability at that rate
 * is at most 1 in 32. For 50 percent this gives 5, which is Istio's default.
 */
export function consecutiveErrors(errorPercent: number): number {
  return Math.ceil(5 / Math.log2(100 / errorPercent));
}
