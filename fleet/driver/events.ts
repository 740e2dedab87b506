import type { ExitCode } from "../waves/next-step.ts";
import type { TargetState } from "../waves/rollout.ts";

/** An event of a rollout. The CLI prints it as text or, with `--json`, as one object per line. */
export type FleetEvent =
  | {
      readonly type: "begins";
      readonly app: string;
      /** The clusters of each wave. */
      readonly waves: readonly (readonly string[])[];
      /** The names of the waves, which need not be unique. */
      readonly names: readonly string[];
      /** The initial state of each cluster. */
      readonly states: Readonly<Record<string, TargetState>>;
      readonly resumed: boolean;
      /** Set if it replaces a rollout that was waiting for approval or a maintenance window. */
      readonly supersedes?: true;
    }
  | {
      readonly type: "wave";
      readonly app: string;
      readonly wave: string;
      readonly do: "advance" | "verify" | "revert";
      readonly clusters: readonly string[];
    }
  | {
      readonly type: "cluster";
      readonly app: string;
      readonly cluster: string;
      readonly state: TargetState;
      readonly reason?: string;
    }
  /** A wave is outside of its maintenance window. `opens` is when the next one opens, if that is within two weeks. */
  | {
      readonly type: "window";
      readonly app: string;
      readonly wave: string;
      readonly ignored: boolean;
      readonly opens?: string;
    }
  | { readonly type: "approval"; readonly app: string; readonly wave: string }
  | { readonly type: "ends"; readonly app: string; readonly exitCode: ExitCode; readonly reason?: string };
