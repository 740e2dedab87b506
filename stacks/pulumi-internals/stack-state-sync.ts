import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import type { Client } from "@grpc/grpc-js";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../errors.ts";
import { parseUrn, stackNames, type StoredResource } from "./stack-state.ts";
import { isMocked } from "./current-run.ts";

/** The types whose outputs are read. The others may be large. */
const typesWithOutputs = [
  "keelson:index:PoolCount",
  "keelson:index:WorkerNode",
  "aws:eks/nodeGroup:NodeGroup",
];

/** It uses only the SDK's gRPC stubs, which load in a fraction of the time that its runtime takes. */
const script = `
const [sdk, address, types, ...stackNames] = process.argv.slice(1);
const load = require("node:module").createRequire(sdk);
const { Struct } = load("google-protobuf/google/protobuf/struct_pb");
const { ResourceInvokeRequest } = load("./proto/resource_pb.js");
const { ResourceMonitorClient } = load("./proto/resource_grpc_pb.js");
const insecure = load("@grpc/grpc-js").credentials.createInsecure();
const monitor = new ResourceMonitorClient(address, insecure, { "grpc.max_receive_message_length": -1 });
const read = ([stackName, ...others]) => {
  const request = new ResourceInvokeRequest();
  request.setTok("pulumi:pulumi:readStackResourceOutputs");
  request.setArgs(Struct.fromJavaScript({ stackName }));
  monitor.invoke(request, (error, response) => {
    const failure = error?.details ?? response.getFailuresList()[0]?.getReason();
    if (failure !== undefined && others.length > 0) return read(others);
    monitor.close();
    if (failure !== undefined) return process.stderr.write(failure, () => process.exit(1));
    const all = Object.entries(response.getReturn()?.toJavaScript().outputs ?? {});
    process.stdout.write(JSON.stringify(all.map(([urn, each]) => [urn, types.split(",").includes(each.type) ? each.outputs : {}])));
  });
};
read(stackNames);`;

const timeoutMs = 120_000;

/** By monitor, because the Automation API runs several programs in one process. */
const states = new WeakMap<object, readonly StoredResource[]>();

/**
 * Like `readStackState`, for a constructor that must know the state before it declares its children. Pulumi's SDK has no
 * synchronous call, so a child process asks the engine. It does so once per run. Only `typesWithOutputs` have their
 * outputs. Under mocks, the state is empty.
 *
 * @throws KeelsonError KEELSON_COMMAND_FAILED
 */
export function readStackStateSync(): readonly StoredResource[] {
  if (isMocked()) return [];
  const monitor = pulumi.runtime.getMonitor() as unknown as Client;
  const state = states.get(monitor) ?? askEngine(monitor.getChannel().getTarget());
  states.set(monitor, state);
  return state;
}

function askEngine(monitor: string): readonly StoredResource[] {
  const sdk = createRequire(import.meta.url).resolve("@pulumi/pulumi");
  const { status, stdout, stderr, error } = spawnSync(
    process.execPath,
    ["--input-type=commonjs", "--eval", script, sdk, monitor, typesWithOutputs.join(), ...stackNames()],
    {
      encoding: "utf8",
      timeout: timeoutMs,
      maxBuffer: Infinity,
    },
  );
  if (status !== 0) {
    throw new KeelsonError(
      "KEELSON_COMMAND_FAILED",
      `Cannot read the state of stack "${pulumi.getStack()}": ${error?.message ?? stderr.trim()}`,
      { fix: "Check that `pulumi stack export` works, then run the same command again" },
    );
  }
  const found = JSON.parse(stdout) as [string, StoredResource["outputs"] | undefined][];
  return found.map(([urn, outputs]) => ({ ...parseUrn(urn), outputs: outputs ?? {} }));
}
