import { spawnSync } from "node:child_process";
import type { Client } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import type { Field } from "../../internal/kube/model/fields.ts";
import { currentRun, hasEngine } from "./current-run.ts";
import { exportOwnStack, readerOptions, stackNames } from "./export-own-stack.ts";
import { stateReader } from "./package-paths.ts";
import { readStackState, type StoredResource, toStoredResources } from "./stack-state.ts";

/** By monitor, because the Automation API runs several programs in one process. */
const states = new WeakMap<object, readonly StoredResource[]>();

/**
 * Like `readStackState`, for a constructor that must know the state before it declares its children. Pulumi's SDK has no
 * synchronous call, so a child process asks the engine. It does so once per run. Under mocks, the state is empty.
 *
 * @throws KeelsonError KEELSON_COMMAND_FAILED
 */
export function readStackStateSync(): readonly StoredResource[] {
  if (!hasEngine()) return states.get(currentRun()) ?? [];
  const monitor = pulumi.runtime.getMonitor() as unknown as Client;
  const state = states.get(monitor) ?? askEngine(monitor.getChannel().getTarget());
  states.set(monitor, state);
  return state;
}

/** Like `readStackState`, but reuses what the program's constructors read. A large state takes seconds to read. */
export async function readSharedState(): Promise<readonly StoredResource[]> {
  if (!hasEngine()) return readStackState();
  // This lets the program declare its other components first.
  await Promise.resolve();
  return states.get(currentRun()) ?? readStackState();
}

/** For keelson's own tests, whose mocks stand for an engine: until the next `setMocks`, the stack has these resources. */
export function mockStackState(resources: readonly StoredResource[]): void {
  states.set(currentRun(), resources);
}

function askEngine(monitor: string): readonly StoredResource[] {
  const args = [stateReader, monitor, ...stackNames()];
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, readerOptions);
  if (status !== 0) return toStoredResources(exportOwnStack(error?.message ?? stderr.trim()));
  // The SDK's own deserialization would throw at an empty asset of any resource.
  const reveal = (_: string, value: unknown): unknown => pulumi.runtime.unwrapRpcSecret(value);
  return toStoredResources(JSON.parse(stdout, reveal) as Field);
}
