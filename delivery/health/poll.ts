import type { KeelsonError } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { waitFor } from "../../internal/waiting/wait.ts";
import { explainPods } from "./explain-pods.ts";
import { type Session, signalOf } from "../api/session.ts";
import { isUnreachable } from "../api/unreachable.ts";

/** An API server that restarts is back within this time. */
const unreachableAfterMs = 15_000;

export interface Poll {
  /** What is waited for: `Job shop/migrate to complete`. */
  readonly what: string;
  readonly deadlineMs: number;
  /** Returns the reasons to keep waiting. */
  readonly check: () => Promise<readonly string[]>;
  /** The objects that are waited for. The pods of those that a reason names explain a slow wait. @default [] */
  readonly objects?: readonly KubeObject[];
}

/**
 * Waits until a check has no reasons left. A cluster that stops responding is reported as unreachable, not as slow.
 *
 * @throws KeelsonError KEELSON_TIMEOUT with the last reasons, KEELSON_API_UNAVAILABLE; the errors of the check
 */
export async function poll(session: Session, { what, deadlineMs, check, objects = [] }: Poll): Promise<void> {
  let reasons: readonly string[] = [];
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
      const named = objects.filter((object) =>
        shown.some((reason) => reason.startsWith(`${nameOf(object)}:`)),
      );
      return session.mask([...shown, ...(await explainPods(session, named, signal))].join("; "));
    },
    onWaiting: (why) => {
      session.emit({ type: "waiting", why });
    },
  }).catch((error: unknown) => {
    if (outage.error === undefined || session.signal?.aborted === true) throw error;
  });
  if (outage.error !== undefined) throw outage.error;
}
