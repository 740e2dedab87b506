import { CommandError, type ErrorCode, KeelsonError, ProblemsError } from "../../../internal/errors.ts";
import type { Value } from "./values.ts";

const shownLines = 12;

/**
 * An operation failed after it changed something. Pulumi keeps the resource in the state, and the next run resumes it.
 */
export class PartialFailure extends Error {
  readonly id: string;
  readonly outputs: Value;
  readonly refreshBeforeUpdate: boolean;

  constructor(message: string, state: { id: string; outputs: Value; refreshBeforeUpdate: boolean }) {
    super(message);
    this.name = "PartialFailure";
    this.id = state.id;
    this.outputs = state.outputs;
    this.refreshBeforeUpdate = state.refreshBeforeUpdate;
  }
}

/** Formats an error for the user, with its message, code and fix. */
export function describeFailure(error: unknown): string {
  if (error instanceof ProblemsError) return error.message;
  if (error instanceof CommandError) return `${error.message} [${error.code}]\n${outputOf(error)}`;
  if (KeelsonError.is(error)) return `${error.message} [${error.code}]\n${error.fix}`;
  if (error instanceof Error)
    return `${error.stack ?? error.message} [${"KEELSON_INTERNAL" satisfies ErrorCode}]`;
  return String(error);
}

function outputOf({ stderr, stdout, fix }: CommandError): string {
  const lines = (stderr.trim() || stdout.trim()).split("\n").slice(-shownLines);
  return lines[0] === "" ? fix : lines.map((line) => `  ${line}`).join("\n");
}
