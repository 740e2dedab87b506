import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { quote } from "../../internal/shell/quote.ts";
import { currentRun, hasEngine } from "./current-run.ts";
import { promiseOf } from "./promise-of.ts";
import { inlineWorkspace, isProgramProcess } from "./workspace.ts";
import { getStore } from "./runtime-store.ts";
import { engineLog } from "./engine-log.ts";

/** With this exit code, Pulumi's language host adds no message of its own. After the last step, the engine adds a short one. */
const failedAfterLogging = 32;

/** The first uncaught error of a program that the Pulumi CLI started. */
let uncaught: Error | undefined;
const failedResources: pulumi.Resource[] = [];
const heldErrors = new WeakMap<object, readonly (readonly [message: string, resource: pulumi.Resource])[]>();

/**
 * Shows an error, and fails the run only after Pulumi has made all other changes and deletions. A program tells the engine
 * that it is done, and exits after the last step. The engine then still checks its result (`resmon.Cancel` in
 * pkg/resource/deploy/source_eval.go), which for an inline program is whether it has logged an error.
 *
 * The language host that is built from source does not pass that signal on, so Pulumi then skips the deletions.
 */
export async function failAfterRun(message: string, resource: pulumi.Resource): Promise<void> {
  if (inlineWorkspace.getStore() !== undefined) {
    heldErrors.set(currentRun(), [...(heldErrors.get(currentRun()) ?? []), [message, resource]]);
    return;
  }
  if (isProgramProcess()) {
    if (failedResources.length === 0) {
      process.on("exit", exitAsFailed);
      afterProgram(adviseOnDeletions);
    }
    failedResources.push(resource);
  }
  await engineLog.error(message, resource);
}

/** Logs the errors of `failAfterRun`, which `withKeelson` would have taken for errors of the program. */
export async function logHeldErrors(): Promise<void> {
  for (const [message, resource] of heldErrors.get(currentRun()) ?? [])
    await engineLog.error(message, resource);
}

async function adviseOnDeletions(): Promise<void> {
  const urns = await Promise.all(failedResources.map(({ urn }) => promiseOf(urn)));
  const flags = urns.map((urn = "") => `--exclude ${quote(urn)}`).join(" ");
  await engineLog.info(`If Pulumi skips this update's deletions, run \`pulumi up ${flags}\``);
}

function exitAsFailed(): void {
  process.exitCode ||= failedAfterLogging;
}

/**
 * Runs `check` when a program that the Pulumi CLI started has finished. Pulumi's SDK waits for `beforeExit`
 * handlers before it lets the engine delete anything, and an error in one prevents the deletions.
 */
export function afterProgram(check: () => Promise<void>): void {
  if (!isProgramProcess()) return;
  watchForFailure();
  process.once("beforeExit", (exitCode) => {
    if (exitCode !== 0 || uncaught !== undefined || pulumi.runtime.getStackResource() === undefined) return;
    void check();
  });
}

/** Makes the program fail if it ends, so that Pulumi deletes nothing. Returns a function that stops this. */
export function failOnExit(error: Error): () => void {
  const fail = (): void => {
    throw error;
  };
  // An error in this listener would keep process.exit() from ending the program.
  const setExitCode = (): void => {
    process.exitCode ||= 1;
  };
  process.prependOnceListener("beforeExit", fail).once("exit", setExitCode);
  return () => process.off("beforeExit", fail).off("exit", setExitCode);
}

/**
 * A program that throws has not declared all its apps, and Pulumi deletes nothing after it. The SDK catches the error
 * and sets the exit code only after `beforeExit`.
 */
function watchForFailure(): void {
  const note = (error: unknown): void => {
    uncaught ??= asError(error);
  };
  process.on("uncaughtExceptionMonitor", note);
  // The only listener would keep Node from ending a process that the SDK does not run.
  if (process.listenerCount("unhandledRejection") > 0) process.on("unhandledRejection", note);
}

function asError(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}

/** How far a program has come. The SDK goes on registering the resources that were declared before an error. */
export interface ProgramProgress {
  /** Whether it has returned, and its outputs have resolved. */
  readonly hasEnded: () => boolean;
  readonly error: () => Error | undefined;
}

/** Follows the current program. An inline program shares its process, so only its own result counts. */
export function watchProgram(): ProgramProgress {
  const stack = pulumi.runtime.getStackResource();
  let hasEnded = false;
  let thrown: Error | undefined;
  if (stack !== undefined && hasEngine())
    promiseOf(stack.outputs).then(
      () => (hasEnded = true),
      (error: unknown) => (thrown = asError(error)),
    );
  return { hasEnded: () => hasEnded, error: () => uncaught ?? thrown };
}

/** Waits until a program that shares its process has resolved its outputs and registered its resources. */
export async function programSettled(outputs?: unknown): Promise<void> {
  const runtime = pulumi.runtime as unknown as { waitForRPCs(): Promise<void> };
  await promiseOf(pulumi.output(outputs));
  const { settings } = getStore();
  let last: unknown;
  while (last !== settings.rpcDone) {
    await runtime.waitForRPCs();
    last = settings.rpcDone;
    // The last response may start an `apply` that declares more, and Node reports rejections only between tasks.
    await setImmediate();
  }
}
