import { setImmediate } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { promiseOf } from "./promise-of.ts";
import { isProgramProcess } from "./workspace.ts";
import { getStore } from "./runtime-store.ts";

/**
 * Runs `check` when a program that the Pulumi CLI started has finished. Pulumi's SDK waits for `beforeExit`
 * handlers before it lets the engine delete anything, and an error in one prevents the deletions.
 */
export function afterProgram(check: () => Promise<void>): void {
  if (!isProgramProcess()) return;
  const hasFailed = watchForFailure();
  process.once("beforeExit", (exitCode) => {
    if (exitCode !== 0 || hasFailed() || pulumi.runtime.getStackResource() === undefined) return;
    void check();
  });
}

/**
 * A program that throws has not declared all its apps, and Pulumi deletes nothing after it. The SDK catches the error
 * and sets the exit code only after `beforeExit`.
 */
function watchForFailure(): () => boolean {
  let hasFailed = false;
  const note = (): void => {
    hasFailed = true;
  };
  process.on("uncaughtExceptionMonitor", note);
  // The only listener would keep Node from ending a process that the SDK does not run.
  if (process.listenerCount("unhandledRejection") > 0) process.on("unhandledRejection", note);
  return () => hasFailed;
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
