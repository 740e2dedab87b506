import type { KeelsonError } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { waitFor } from "../../internal/waiting/wait.ts";
import { explainPods } from "./explain-pods.ts";
import { type Session, signalOf } from "../api/session.ts";
import { isUnreachable } from "../api/unreachable.ts";

/** How long a release waits for each of its steps unless `timeoutSeconds` is set. */
export const defaultTimeoutSeconds = 600;

/** An API server that restarts is back within this time. */
const unreachableAfterMs = 15_000;

/** A reason to keep waiting. If it has an object, that object's pods explain a slow wait. */
type Reason = string | { readonly object: KubeObject; readonly why: string };

export interface Poll {
  /** What is waited for: `Job shop/migrate to complete`. */
  readonly what: string;
  readonly deadlineMs: number;
  /** Returns the reasons to keep waiting. */
  readonly check: () => Promise<readonly Reason[]>;
}

/**
 * Waits until a check has no reasons left. A cluster that stops responding is reported as unreachable, not as slow.
 *
 * @throws KeelsonError KEELSON_TIMEOUT with the last reasons, KEELSON_API_UNAVAILABLE; the errors of the check
 */
export async function poll(session: Session, { what, deadlineMs, check }: Poll): Promise<void> {
  let reasons: readonly Reason[] = [];
  let lastResponse = performance.now();
  const outage: { error?: KeelsonError } = {};
  const probe = async (): Promise<true | undefined> => {
    try {
      reasons = await check();
      lastResponse = performance.now();
      delete outage.error;
      return reasons.length === 0 ? true : undefined;
    } catch (error) {
      if (!isUnreachable(error)) throw error;
      outage.error = error;
      return performance.now() - lastResponse > unreachableAfterMs ? true : undefined;
    }
  };
  await waitFor({
    what: `${what} on cluster "${session.cluster}"`,
    deadlineMs,
    ...signalOf(session),
    probe,
    diagnose: async (signal) => {
      const shown = reasons.slice(0, 5);
      const named = shown.flatMap((reason) => (typeof reason === "string" ? [] : [reason.object]));
      const lines = shown.map((reason) =>
        typeof reason === "string" ? reason : `${nameOf(reason.object)}: ${reason.why}`,
      );
      return session.mask([...lines, ...(await explainPods(session, named, signal))].join("; "));
    },
    onWaiting: (why) => {
      session.emit({ type: "waiting", why });
    },
  }).catch((error: unknown) => {
    if (outage.error === undefined || session.signal?.aborted === true) throw error;
  });
  if (outage.error !== undefined) throw outage.error;
}
