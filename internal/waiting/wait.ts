import { KeelsonError, messageOf, throwIfAborted } from "../errors.ts";
import type { ErrorCode } from "../errors.ts";
import { problemsIn } from "../validation/problems-in.ts";
import { pause } from "./pause.ts";
import { scaled, timeoutError } from "./timeout-scale.ts";

const firstPauseMs = 200;
const defaultPauseMs = 2000;
const defaultReportMs = 5000;
const longestDiagnosisMs = 5000;
/** The largest part of a wait that diagnoses may take. */
const diagnosisShare = 0.2;
const transient: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "KEELSON_HOST_UNREACHABLE",
  "KEELSON_API_UNAVAILABLE",
  "KEELSON_COMMAND_FAILED",
  "KEELSON_TIMEOUT",
]);

type Diagnosis = string | readonly string[];

export interface Wait<Value> {
  /** What is waited for: `the API server of cp1 to answer`. */
  readonly what: string;
  /** How long to wait, in milliseconds, before the cluster's `timeoutScale` is applied. */
  readonly deadlineMs: number;
  /** Whether the next run may shorten this wait if it times out. `isUnready` recognises the error. @default false */
  readonly isForReadiness?: boolean;
  readonly signal?: AbortSignal;
  /**
   * Checks once; undefined means not yet. So do an unreachable host or API and a failed command, whose message is the
   * diagnosis unless `diagnose` has one. Any other error ends the wait.
   */
  readonly probe: (signal: AbortSignal) => Promise<Value | undefined>;
  /**
   * Explains why the condition does not hold yet. Called every few seconds and at the deadline, with a short timeout.
   * Each item of a list gets a line of its own in the error.
   */
  readonly diagnose?: (signal: AbortSignal) => Promise<Diagnosis>;
  /** Receives the diagnosis every few seconds. */
  readonly onWaiting?: (diagnosis: string) => void;
  /** The maximum pause between probes, in milliseconds. Lower it for a cheap probe. @default 2000 */
  readonly longestPauseMs?: number;
  /** How often a slow wait reports, in milliseconds. @default 5000 */
  readonly reportMs?: number;
}

/**
 * Polls with backoff until the probe returns a value, and reports the diagnosis while it waits.
 *
 * @throws KeelsonError KEELSON_TIMEOUT with the last diagnosis, KEELSON_ABORTED
 */
export async function waitFor<Value>(wait: Wait<Value>): Promise<Value> {
  const deadline = AbortSignal.timeout(scaled(wait.deadlineMs));
  const signal = wait.signal === undefined ? deadline : AbortSignal.any([wait.signal, deadline]);
  const reporter = new Reporter(wait);
  const { longestPauseMs = defaultPauseMs } = wait;
  for (let pauseMs = firstPauseMs; ; pauseMs *= 1.5) {
    throwIfAborted(wait.signal, `wait for ${wait.what}`);
    const seen = await probeOnce(wait, signal);
    if (seen.value !== undefined) return seen.value;
    if (deadline.aborted) throw timedOut(wait, await reporter.last());
    await reporter.report(seen.why, signal);
    await pause(Math.min(pauseMs, longestPauseMs), signal);
  }
}

/** Whether an error is the timeout of a wait with `isForReadiness`. */
export function isUnready(error: unknown): boolean {
  return KeelsonError.is(error) && unready.has(error);
}

const unready = new WeakSet<KeelsonError>();

/** Diagnoses a slow wait every few seconds and once at the deadline. */
class Reporter {
  readonly #wait: Wait<unknown>;
  #due: number;
  #why: Diagnosis = "";

  constructor(wait: Wait<unknown>) {
    this.#wait = wait;
    this.#due = performance.now() + (wait.reportMs ?? defaultReportMs);
  }

  async report(why: string, signal: AbortSignal): Promise<void> {
    if (why !== "") this.#why = why;
    const began = performance.now();
    if (began < this.#due) return;
    await this.#diagnose(signal);
    // A diagnosis is slow if the host is overloaded, and must not take the processor time that the host is short of.
    const tookMs = performance.now() - began;
    this.#due = began + Math.max(this.#wait.reportMs ?? defaultReportMs, tookMs / diagnosisShare);
    if (!signal.aborted)
      this.#wait.onWaiting?.(
        this.#why === "" ? `waiting for ${this.#wait.what}` : [this.#why].flat().join("; "),
      );
  }

  async last(): Promise<Diagnosis> {
    await this.#diagnose(AbortSignal.timeout(scaled(longestDiagnosisMs)));
    return this.#why;
  }

  async #diagnose(signal: AbortSignal): Promise<void> {
    try {
      const found = await this.#wait.diagnose?.(signal);
      if (found !== undefined && found !== "") this.#why = found;
    } catch (error) {
      // The wait is about the probe; a diagnosis that fails must not replace its answer.
      if (this.#why === "") this.#why = messageOf(error);
    }
  }
}

async function probeOnce<Value>(
  wait: Wait<Value>,
  signal: AbortSignal,
): Promise<{ value: Value | undefined; why: string }> {
  try {
    return { value: await wait.probe(signal), why: "" };
  } catch (error) {
    if (signal.aborted) return { value: undefined, why: "" };
    if (problemsIn(error).every(({ code }) => transient.has(code)))
      return { value: undefined, why: messageOf(error) };
    throw error;
  }
}

function timedOut(wait: Wait<unknown>, why: Diagnosis): KeelsonError {
  const seconds = (scaled(wait.deadlineMs) / 1000).toLocaleString("en", {
    maximumFractionDigits: 1,
    useGrouping: false,
  });
  const error = timeoutError(
    `Cannot wait any longer for ${wait.what}: timed out after ${seconds} s${describe(why)}`,
  );
  if (wait.isForReadiness === true) unready.add(error);
  return error;
}

function describe(why: Diagnosis): string {
  if (typeof why !== "string") return why.map((line) => `\n${line}`).join("");
  return why === "" ? "" : ` (${why})`;
}
