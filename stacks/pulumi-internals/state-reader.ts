// Prints a stack's resources as JSON, by URN. Usage: state-reader MONITOR STACK_NAME…
// It uses only the SDK's gRPC stubs, which load in a fraction of the time that its runtime takes.
import { createRequire } from "node:module";
import type * as Grpc from "@grpc/grpc-js";
import type * as Services from "@pulumi/pulumi/proto/resource_grpc_pb.js";
import type * as Messages from "@pulumi/pulumi/proto/resource_pb.js";
import type * as Structs from "google-protobuf/google/protobuf/struct_pb.js";

// The stubs accept only objects from the SDK's own copies of these libraries.
const load = createRequire(createRequire(import.meta.url).resolve("@pulumi/pulumi"));
const { credentials } = load("@grpc/grpc-js") as typeof Grpc;
const { Struct } = load("google-protobuf/google/protobuf/struct_pb") as typeof Structs;
const { ResourceInvokeRequest } = load("./proto/resource_pb.js") as typeof Messages;
const { ResourceMonitorClient } = load("./proto/resource_grpc_pb.js") as typeof Services;

const [address = "", ...stackNames] = process.argv.slice(2);
const monitor = new ResourceMonitorClient(address, credentials.createInsecure(), {
  "grpc.max_receive_message_length": -1,
});
read(stackNames);

function read([stackName = "", ...others]: readonly string[]): void {
  const request = new ResourceInvokeRequest();
  request.setTok("pulumi:pulumi:readStackResourceOutputs");
  request.setArgs(Struct.fromJavaScript({ stackName }));
  monitor.invoke(request, (error, response) => {
    const found = error === null ? response.getReturn()?.toJavaScript()["outputs"] : undefined;
    if (found !== undefined) print(found);
    else if (others.length > 0) read(others);
    else fail(error?.details ?? response.getFailuresList()[0]?.getReason() ?? "it returned no resources");
  });
}

function print(resources: unknown): void {
  monitor.close();
  process.stdout.write(JSON.stringify(resources));
}

function fail(reason: string): void {
  monitor.close();
  process.stderr.write(reason);
  process.exitCode = 1;
}
