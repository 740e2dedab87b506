import type { Evidence } from "./evidence/gather.ts";

/** The edition whose control numbers keelson cites. */
export const benchmark = "CIS Kubernetes Benchmark 1.12";

/** From worst to best. A control has the worst status of its observations. */
export const statuses = ["failed", "unknown", "manual", "skipped", "exception", "passed"] as const;

export type Status = (typeof statuses)[number];

/** One recommendation of the benchmark, in keelson's words. */
export interface Control {
  readonly id: string;
  /** The state that the control asks for. */
  readonly title: string;
  /** Whether the benchmark classes the control as automated. @default false */
  readonly scored?: true;
  readonly check: Check;
  /** How to correct a failure, or what to review. */
  readonly fix: string;
  /** Why keelson deviates from the control on purpose. @default - it does not */
  readonly exception?: string;
}

export type Check = (evidence: Evidence) => readonly Observation[];

export interface Verdict {
  readonly status: Status;
  /** The value that was found. */
  readonly observed: string;
}

export interface Observation extends Verdict {
  /** A host, a node or the cluster. */
  readonly where: string;
}

export function passIf(isMet: boolean, observed: string): Verdict {
  return { status: isMet ? "passed" : "failed", observed };
}

export function manual(observed: string): Verdict {
  return { status: "manual", observed };
}
