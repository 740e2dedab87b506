import { KeelsonError } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { waitFor } from "../../internal/waiting/wait.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { type PodReport, PodWatch } from "./pod-watch.ts";
import { type Session, signalOf } from "../api/session.ts";
import { isUnreachable } from "../../internal/kube/unreachable.ts";

/** How long a release waits for each of its steps unless `timeoutSeconds` is set. */
export const defaultTimeoutSeconds = 600;

/** The default of `patienceMs`. */
export const defaultPatienceMs = 60_000;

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
  /** @default - a watch that only explains this wait */
  readonly pods?: PodWatch;
}

/**
 * Waits until a check has no reasons left. A cluster that stops responding is reported as unreachable, not as slow.
 *
 * @throws KeelsonError KEELSON_TIMEOUT with the last reasons, KEELSON_RELEASE_FAILED if the pods keep crashing,
 * KEELSON_API_UNAVAILABLE; the errors of the check
 */
export async function poll(
  session: Session,
  { what, deadlineMs, check, pods = new PodWatch(session) }: Poll,
): Promise<void> {
  let reasons: readonly Reason[] = [];
  let report: PodReport = { causes: new Map(), hasCrashes: false, keepsCrashing: false };
  let lastResponse = performance.now();
  const outage: { error?: KeelsonError } = {};
  const probe = async (): Promise<true | undefined> => {
    try {
      reasons = await check();
      lastResponse = performance.now();
      delete outage.error;
      if (reasons.length > 0 && report.keepsCrashing) throw crashError(session, pods);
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
      report = await pods.inspect(objectsOf(reasons), signal);
      const lines = linesOf(session, reasons, report);
      return report.causes.size === 0 ? lines.join("; ") : lines;
    },
    onWaiting: (why) => {
      session.emit({ type: "waiting", why });
    },
  }).catch(async (error: unknown) => {
    if (outage.error === undefined || session.signal?.aborted === true)
      throw await explained(error, pods, report, objectsOf(reasons));
  });
  if (outage.error !== undefined) throw outage.error;
}

/** One line for each object. Those whose pods show a cause come first, and start with it. */
function linesOf({ mask }: Session, reasons: readonly Reason[], { causes }: PodReport): readonly string[] {
  const lines = new Map(causes);
  const others = reasons.flatMap((reason) => {
    if (typeof reason === "string") return [reason];
    const cause = causes.get(keyOf(reason.object));
    if (cause === undefined) return [`${nameOf(reason.object)}: ${reason.why}`];
    lines.set(keyOf(reason.object), `${cause}; ${mask(reason.why)}`);
    return [];
  });
  return [...lines.values(), ...others.slice(0, 5).map(mask)];
}

function objectsOf(reasons: readonly Reason[]): readonly KubeObject[] {
  return reasons.flatMap((reason) => (typeof reason === "string" ? [] : [reason.object]));
}

function crashError({ cluster }: Session, { advice }: PodWatch): KeelsonError {
  return new KeelsonError(
    "KEELSON_RELEASE_FAILED",
    `Cannot complete the release on cluster "${cluster}": its new pods keep crashing`,
    { fix: `${advice}. If they recover by themselves, set the Workload's set.crashingPods to "wait"` },
  );
}

/** A timeout already has the causes that pods show, from its last diagnosis. */
async function explained(
  error: unknown,
  pods: PodWatch,
  last: PodReport,
  awaited: readonly KubeObject[],
): Promise<unknown> {
  if (!KeelsonError.is(error)) return error;
  const { code, message, fix } = error;
  if (code === "KEELSON_TIMEOUT" && last.hasCrashes) {
    await pods.conclude();
    return new KeelsonError(code, message, { fix: pods.advice, cause: error });
  }
  const unexplained =
    code === "KEELSON_TIMEOUT" ? awaited.filter((each) => !last.causes.has(keyOf(each))) : [];
  const causes =
    code === "KEELSON_RELEASE_FAILED"
      ? [...(await pods.conclude()).causes.values()]
      : await pods.warningsAbout(unexplained);
  return causes.length === 0
    ? error
    : new KeelsonError(code, [message, ...causes].join("\n"), { fix, cause: error });
}
