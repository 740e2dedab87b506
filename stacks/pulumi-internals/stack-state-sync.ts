import { spawnSync } from "node:child_process";
import type { Client } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import type { Field } from "../../internal/kube/model/fields.ts";
import { currentRun, hasEngine } from "./current-run.ts";
import { exportOwnStack, readerOptions, stackNames } from "./export-own-stack.ts";
import { stateReader } from "./package-paths.ts";
import { type StoredResource, toStoredResources } from "./stack-state.ts";

/** The types whose outputs are read. The others may be large. */
const typesWithOutputs = [
  "keelson:index:FirstBoot",
  "keelson:index:NetworkCheck",
  "keelson:index:PoolCount",
  "keelson:index:WorkerNode",
  "aws:ec2/instance:Instance",
  "aws:ec2/subnet:Subnet",
  "aws:eks/nodeGroup:NodeGroup",
  "aws:lb/loadBalancer:LoadBalancer",
  "azure:compute/linuxVirtualMachine:LinuxVirtualMachine",
  "gcp:compute/instance:Instance",
  "gcp:compute/networkEndpoint:NetworkEndpoint",
  "gcp:compute/networkEndpointGroup:NetworkEndpointGroup",
  "hcloud:index/server:Server",
  "openstack:compute/instance:Instance",
] as const;

/** A type whose outputs `readStackStateSync` returns. */
export type TypeWithOutputs = (typeof typesWithOutputs)[number];

/** By monitor, because the Automation API runs several programs in one process. */
const states = new WeakMap<object, readonly StoredResource[]>();

/**
 * Like `readStackState`, for a constructor that must know the state before it declares its children. Pulumi's SDK has no
 * synchronous call, so a child process asks the engine. It does so once per run. Only `typesWithOutputs` are sure to have
 * their outputs. Under mocks, the state is empty.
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

/** For keelson's own tests, whose mocks stand for an engine: until the next `setMocks`, the stack has these resources. */
export function mockStackState(resources: readonly StoredResource[]): void {
  const read = resources.map((each) =>
    typesWithOutputs.some((type) => type === each.type) ? each : { ...each, outputs: {} },
  );
  states.set(currentRun(), read);
}

function askEngine(monitor: string): readonly StoredResource[] {
  const args = [stateReader, monitor, typesWithOutputs.join(), ...stackNames()];
  const { status, stdout, stderr, error } = spawnSync(process.execPath, args, readerOptions);
  return toStoredResources(
    status === 0 ? (JSON.parse(stdout) as Field) : exportOwnStack(error?.message ?? stderr.trim()),
  );
}
