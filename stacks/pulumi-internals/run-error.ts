import * as pulumi from "@pulumi/pulumi";
import { KeelsonError, ProblemsError } from "../../errors.ts";

/** For `catch`: Pulumi prints an error's `stack`, and a stack trace would only bury the fix. */
export function asRunError(error: unknown): never {
  if (!KeelsonError.is(error)) throw error;
  const advice = error instanceof ProblemsError ? "" : `\n${error.fix} [${error.code}]`;
  const message = `${error.message}${advice}`;
  throw Object.assign(new pulumi.RunError(message), { stack: message });
}
