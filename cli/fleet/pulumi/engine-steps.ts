import { KeelsonError } from "../../../internal/errors.ts";
import type { PulumiRunner } from "../../../stacks/pulumi-cli/runner.ts";
import {
  isBackendFailure,
  isStackLocked,
  repeatsFailure,
} from "../../../stacks/pulumi-internals/backend-errors.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import { readEvent, subjectOf, type UpEvent } from "../../up/events.ts";
import { setType } from "./stack-state.ts";
import { showCrash } from "../crashes.ts";

/** What Pulumi did, or would do, with a resource. */
export interface EngineStep {
  /** The Pulumi operation, such as `same`, `create`, `update`, `replace` or `delete`. */
  readonly op: string;
  readonly urn: string;
  /** A `component` exists only in the state. Machines, identities and other providers' resources are `other`. */
  readonly kind: "set" | "component" | "other";
  readonly hasFailed: boolean;
}

/** The result of a preview or an update. */
export interface EngineRun {
  readonly steps: readonly EngineStep[];
  readonly failure?: KeelsonError;
}

/** Receives what the provider says about a set, except for errors. */
export type SetMessageListener = (text: string, severity: string) => void;

/** How many of Pulumi's last messages an error includes. */
const shownMessages = 30;

/**
 * Runs a preview or an update and collects its steps. They are read from a pipe, because an `--event-log` file could
 * contain secrets.
 *
 * @throws KeelsonError KEELSON_COMMAND_FAILED if Pulumi was killed or its backend has failed, KEELSON_LOCKED
 */
export async function runForSteps(
  pulumi: Pick<PulumiRunner, "stream">,
  args: readonly string[],
  onSetMessage?: SetMessageListener,
): Promise<EngineRun> {
  const steps: EngineStep[] = [];
  const errors: string[] = [];
  const others: string[] = [];
  const onMessage = ({ urn, text, severity }: Extract<UpEvent, { type: "message" }>): void => {
    if (severity === "error") errors.push(urn === undefined ? text : `${subjectOf({ urn })}: ${text}`);
    else if (urn?.includes(setType) === true) onSetMessage?.(text, severity);
    // Pulumi does not mark the output of a program that fails to start as an error, so the stack's other messages are kept too.
    else if (severity !== "warning" && (urn === undefined || parseUrn(urn).type === "pulumi:pulumi:Stack"))
      others.push(text);
  };
  const { exitCode, stderr } = await pulumi.stream([...args, "--json", "--color=never"], (line) => {
    const step = metadataIn(line);
    const event = step === undefined ? readEvent(line) : undefined;
    if (step !== undefined && !isInert(step))
      steps.push({ op: step.op, urn: step.urn, kind: kindOf(step), hasFailed: step.hasFailed });
    if (event?.type !== "message" || repeatsFailure(event.text)) return;
    if (onSetMessage === undefined) showCrash(event);
    onMessage(event);
  });
  if (exitCode === 0) return { steps };
  // Pulumi's own failures have small exit codes, or 255.
  const isKilled = exitCode > 128 && exitCode < 255;
  const output = isKilled
    ? `it was ended by signal ${exitCode - 128}`
    : [...[...others, ...errors].slice(-shownMessages), stderr].join("\n").trim();
  const failure = new KeelsonError(
    "KEELSON_COMMAND_FAILED",
    `Cannot run "pulumi ${args[0] ?? ""}": ${output}`,
  );
  if (isStackLocked(output)) {
    throw new KeelsonError("KEELSON_LOCKED", failure.message, {
      fix: "Wait for the other run or interrupt it, and run the same command again. Run `pulumi cancel` only if that run was killed",
    });
  }
  // A kill, an expired login or an outage of the backend must not roll the release back.
  if (isKilled || isBackendFailure(output)) throw failure;
  return { steps, failure };
}

interface Metadata extends Omit<EngineStep, "kind"> {
  readonly type: string;
  readonly old?: { readonly custom?: boolean } | null;
  readonly new?: { readonly custom?: boolean } | null;
}

function metadataIn(line: string): Metadata | undefined {
  try {
    const { resourcePreEvent, resOpFailedEvent } = JSON.parse(line) as Partial<
      Record<string, { metadata: Metadata }>
    >;
    const event = resourcePreEvent ?? resOpFailedEvent;
    return event && { ...event.metadata, hasFailed: event === resOpFailedEvent };
  } catch {
    return undefined;
  }
}

/** Reads change nothing, and Pulumi performs them regardless of `--target`. */
function isInert({ op }: Metadata): boolean {
  return op === "read" || op === "refresh";
}

function kindOf(step: Metadata): EngineStep["kind"] {
  if (step.type === setType) return "set";
  return (step.new ?? step.old)?.custom === true ? "other" : "component";
}
