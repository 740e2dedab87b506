import * as pulumi from "@pulumi/pulumi";
import pLimit from "p-limit";
import { programSettled } from "./after-program.ts";
import { originalMessage } from "./run-error.ts";
import { getStore, withLocalStorage } from "./runtime-store.ts";

/** A process has one list of listeners for unhandled rejections, so programs take turns. */
const oneAtATime = pLimit(1);

/**
 * Runs a program that calls `setMocks`, apart from all others in the process, until it has registered its resources.
 * Rejects with its first error, also one inside an Output.
 */
export function runIsolated<Result>(program: () => Promise<Result>): Promise<Result> {
  return oneAtATime(() => withLocalStorage(() => runToEnd(program)));
}

async function runToEnd<Result>(program: () => Promise<Result>): Promise<Result> {
  const errors: unknown[] = [];
  const note = (error: unknown): void => void errors.push(error);
  const ignore = (): void => {};
  // An error in an Output is an unhandled rejection, on which a test runner would fail a test that expects it.
  const listeners = process.listeners("unhandledRejection");
  process
    .removeAllListeners("unhandledRejection")
    .on("unhandledRejection", note)
    .on("rejectionHandled", ignore);
  try {
    const result = program();
    await result.catch(note);
    await programSettled();
    if (errors.length === 0) return await result;
    getStore().leakCandidates.clear();
    const [first] = errors;
    if (first instanceof Error) first.message = originalMessage(first);
    throw first;
  } finally {
    process.off("unhandledRejection", note).off("rejectionHandled", ignore);
    for (const listener of listeners) process.on("unhandledRejection", listener);
  }
}

/** The inputs that mocks receive, with secrets in plain text. The SDK wraps each top-level property that has one. */
export function plainInputs(inputs: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(inputs).map(([key, value]) => [key, pulumi.runtime.unwrapRpcSecret(value)]),
  );
}
