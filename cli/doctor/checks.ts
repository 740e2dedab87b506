import { KeelsonError } from "../../internal/errors.ts";
import { problemsIn } from "../../internal/validation/problems-in.ts";
import { hasStatus } from "../../internal/kube/errors.ts";
import { pause } from "../../internal/waiting/pause.ts";
import { unlessAborted } from "../../internal/waiting/unless-aborted.ts";
import type { Finding, ProblemKind, Remark } from "./finding.ts";
import type { SupportBundle } from "./support-bundle.ts";

/** Something of which doctor cannot say whether it is healthy. */
export interface NotChecked {
  readonly what: string;
  readonly why: string;
  /** Whether the check has run out of time or lost its connection, so that another run may finish it. @default false */
  readonly isUnfinished?: boolean;
}

export interface TimeLimit {
  /** Aborts when the time for all checks is over. */
  readonly deadline: AbortSignal;
  /** When that is, as a value of `performance.now()`. Probes stop their retries in time. @default - never */
  readonly endsAt?: number;
  /** How long a host or an API server may take to respond before it counts as unreachable, in milliseconds. */
  readonly responseMs: number;
}

/** How long a check may still clean up after the deadline, such as the network check, which deletes its pods. */
const cleanUpMs = 1500;

/** Runs the checks of one cluster. A check that fails or hangs does not affect the others. */
export class Checks {
  readonly name: string;
  readonly limit: TimeLimit;
  /** Aborts at the deadline, or when the user cancels. */
  readonly signal: AbortSignal;
  readonly findings: Finding[] = [];
  readonly notChecked: NotChecked[] = [];
  readonly remarks: Remark[] = [];
  /** Undefined unless the user has asked for one. */
  readonly support: SupportBundle | undefined;

  constructor(name: string, limit: TimeLimit, signal: AbortSignal, support?: SupportBundle) {
    this.support = support;
    this.name = name;
    this.limit = limit;
    this.signal = AbortSignal.any([signal, limit.deadline]);
  }

  /** Records what a check returns or throws. Resolves with whether it has finished and found nothing. */
  async run(what: string, kind: ProblemKind, check: () => Promise<readonly Finding[]>): Promise<boolean> {
    try {
      const found = await this.#untilDeadline(check);
      if (found === undefined) this.giveUp(what, "the time ran out. Allow more with --timeout");
      else this.findings.push(...found.map((finding) => ({ kind, ...finding })));
      return found?.length === 0;
    } catch (error) {
      if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
      const causes: unknown[] = error.cause instanceof AggregateError ? error.cause.errors : [error];
      const refusals = causes.filter((cause) => hasStatus(cause, 403));
      if (refusals[0] && refusals.length === causes.length) this.skip(what, refusals[0].serverMessage);
      else this.findings.push(...problemsIn(error, this.name).map((problem) => ({ kind, ...problem })));
      return false;
    }
  }

  /** Records something that is no problem by itself. */
  remark(remark: Remark): void {
    this.remarks.push(remark);
  }

  /** Keeps what a check has read for the support bundle. */
  keep(file: string, content: unknown): void {
    this.support?.add(`${this.name}/${file}`, content);
  }

  /** Records a check that cannot run. */
  skip(what: string, why: string): void {
    this.notChecked.push({ what, why });
  }

  /** Records a check that did not finish. */
  giveUp(what: string, why: string): void {
    this.notChecked.push({ what, why, isUnfinished: true });
  }

  async #untilDeadline<Result>(check: () => Promise<Result>): Promise<Result | undefined> {
    const { deadline } = this.limit;
    if (deadline.aborted) return undefined;
    const work = check();
    return unlessAborted(deadline, work, async () => {
      await Promise.race([Promise.allSettled([work]), pause(cleanUpMs)]);
    });
  }
}
