import { type handleUnaryCall, Server, ServerCredentials, type ServerUnaryCall } from "@grpc/grpc-js";
import empty from "google-protobuf/google/protobuf/empty_pb.js";
import pluginMessages from "@pulumi/pulumi/proto/plugin_pb.js";
import type * as plugin from "@pulumi/pulumi/proto/plugin_pb.js";
import services from "@pulumi/pulumi/proto/provider_grpc_pb.js";
import messages from "@pulumi/pulumi/proto/provider_pb.js";
import type * as pb from "@pulumi/pulumi/proto/provider_pb.js";
import { KeelsonError } from "../../../internal/errors.ts";
import { checkSdkVersion } from "./check-version.ts";
import { toDiffResponse, toFailures, toServiceError } from "./responses.ts";
import type { EngineConnection } from "./engine-client.ts";
import { describeFailure } from "../core/failure.ts";
import type { Outcome, Provider } from "../provider.ts";
import { isValueRecord, unwrapSecret, type Value } from "../core/values.ts";
import { packageVersion, versionFunction } from "../version.ts";
import { fromStruct, toStruct } from "./wire.ts";
import { configureStore } from "../../state/releases.ts";

const messageLimit = 400 * 1024 * 1024;

/** Serves the provider over gRPC on a loopback port. */
export async function serve(
  provider: Provider,
  engine: EngineConnection,
): Promise<{ port: number; server: Server }> {
  const server = new Server({
    "grpc.max_receive_message_length": messageLimit,
    "grpc.max_send_message_length": messageLimit,
    // A step may take long and send nothing meanwhile.
    "grpc.server_max_unrequested_time_in_server": 1800,
  });
  const handlers = {
    ...providerHandlers(provider, engine),
    ...validationHandlers(provider),
    ...lifecycleHandlers(provider),
  };
  server.addService(services.ResourceProviderService, handlers);
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  return { port, server };
}

/** The calls that are about the provider itself. */
function providerHandlers(provider: Provider, engine: EngineConnection): object {
  return {
    handshake: unaryHandler<pb.ProviderHandshakeRequest>((request) => {
      engine.attach(request.getEngineAddress());
      const response = new messages.ProviderHandshakeResponse();
      response.setAcceptSecrets(true);
      response.setAcceptResources(false);
      response.setAcceptOutputs(false);
      return response;
    }),
    attach: unaryHandler<plugin.PluginAttach>((request) => {
      engine.attach(request.getAddress());
      return new empty.Empty();
    }),
    getPluginInfo: unaryHandler(() => {
      const info = new pluginMessages.PluginInfo();
      info.setVersion(packageVersion);
      return info;
    }),
    getSchema: unaryHandler(() => {
      const response = new messages.GetSchemaResponse();
      response.setSchema(JSON.stringify({ name: "keelson", version: packageVersion }));
      return response;
    }),
    checkConfig: unaryHandler<pb.CheckRequest>((request) => {
      const response = new messages.CheckResponse();
      response.setInputs(request.getNews());
      return response;
    }),
    // A difference makes Pulumi configure the provider again, since the previous run's settings may no longer work.
    diffConfig: unaryHandler<pb.DiffRequest>((request) => diffConfig(request)),
    configure: unaryHandler<pb.ConfigureRequest>(async (request) => {
      const config = fromStruct(request.getArgs());
      configureStore(() => ({ storeKey: settingOf(config, "storeKey") }));
      await provider.configure(config, request.getId() || undefined);
      const response = new messages.ConfigureResponse();
      response.setAcceptsecrets(true);
      response.setSupportspreview(true);
      return response;
    }),
    invoke: unaryHandler<pb.InvokeRequest>((request) => {
      if (request.getTok() !== versionFunction)
        provider.invoke(request.getTok(), fromStruct(request.getArgs()));
      const response = new messages.InvokeResponse();
      response.setReturn(toStruct({}));
      return response;
    }),
    cancel: unaryHandler(() => {
      provider.cancel();
      return new empty.Empty();
    }),
  };
}

/** The calls from which Pulumi plans its steps. */
function validationHandlers(provider: Provider): object {
  return {
    check: unaryHandler<pb.CheckRequest>(async (request) => {
      const response = new messages.CheckResponse();
      const urn = request.getUrn();
      const sent = checkSdkVersion(fromStruct(request.getNews()), fromStruct(request.getOlds()));
      const news = provider.takeFacts(urn, sent);
      const problems = provider.check(urn, news);
      const isCreated = (request.getOlds()?.getFieldsMap().getLength() ?? 0) === 0;
      if (problems.length === 0) await provider.admit(urn, news, { isCreated });
      response.setInputs(toStruct(provider.toStore(urn, news)));
      response.setFailuresList(toFailures(problems));
      return response;
    }),
    diff: unaryHandler<pb.DiffRequest>(async (request) => {
      const outputs = fromStruct(request.getOlds());
      const inputs = request.hasOldInputs() ? fromStruct(request.getOldInputs()) : outputs;
      const stored = { id: request.getId(), inputs, outputs };
      const news = provider.fromEngine(request.getUrn(), fromStruct(request.getNews()), outputs);
      await provider.ensureRead(request.getUrn(), stored, news);
      return toDiffResponse(provider.diff(request.getUrn(), stored, news));
    }),
  };
}

/** The calls that read or change hosts and clusters. */
function lifecycleHandlers(provider: Provider): object {
  return {
    create: unaryHandler<pb.CreateRequest>(async (request) => {
      const inputs = provider.fromEngine(request.getUrn(), fromStruct(request.getProperties()));
      const outcome = await provider.create(targetOf(request), inputs, request.getPreview());
      const response = new messages.CreateResponse();
      response.setId(outcome.id);
      return fill(response, outcome);
    }),
    update: unaryHandler<pb.UpdateRequest>(async (request) => {
      const stored = storedOf(request.getId(), request.getOldInputs(), request.getOlds());
      const inputs = provider.fromEngine(request.getUrn(), fromStruct(request.getNews()), stored.outputs);
      const outcome = await provider.update(targetOf(request), stored, inputs, request.getPreview());
      return fill(new messages.UpdateResponse(), outcome);
    }),
    read: unaryHandler<pb.ReadRequest>(async (request) => {
      const stored = storedOf(request.getId(), request.getInputs(), request.getProperties());
      const outcome = await provider.read(targetOf(request), stored);
      const response = new messages.ReadResponse();
      if (outcome === undefined) return response;
      response.setId(outcome.id);
      response.setInputs(request.getInputs());
      return fill(response, outcome);
    }),
    delete: unaryHandler<pb.DeleteRequest>(async (request) => {
      const stored = storedOf(request.getId(), request.getOldInputs(), request.getProperties());
      await provider.delete(targetOf(request), stored);
      return new empty.Empty();
    }),
  };
}

function unaryHandler<Request>(respond: (request: Request) => unknown): handleUnaryCall<Request, unknown> {
  return (call: ServerUnaryCall<Request, unknown>, callback) => {
    Promise.resolve(call.request)
      .then(respond)
      .then(
        (response) => {
          callback(null, response);
        },
        (error: unknown) => {
          callback(toServiceError(KeelsonError.is(error) ? new Error(describeFailure(error)) : error));
        },
      );
  };
}

function targetOf(request: { getUrn(): string; getTimeout(): number }): { urn: string; timeout: number } {
  return { urn: request.getUrn(), timeout: request.getTimeout() };
}

function storedOf(
  id: string,
  inputs: ReturnType<pb.DeleteRequest["getOldInputs"]>,
  outputs: ReturnType<pb.DeleteRequest["getProperties"]>,
): { id: string; inputs: Value; outputs: Value } {
  return { id, inputs: fromStruct(inputs), outputs: fromStruct(outputs) };
}

function fill<Response extends pb.CreateResponse | pb.UpdateResponse | pb.ReadResponse>(
  response: Response,
  { outputs, refreshBeforeUpdate }: Outcome,
): Response {
  response.setProperties(toStruct(outputs));
  response.setRefreshBeforeUpdate(refreshBeforeUpdate);
  return response;
}

function diffConfig(request: pb.DiffRequest): ReturnType<typeof toDiffResponse> {
  const [before, after] = [fromStruct(request.getOlds()), fromStruct(request.getNews())];
  const properties = ["apiProxy", "storeKey"]
    .filter((path) => settingOf(before, path) !== settingOf(after, path))
    .map((path) => ({ path, kind: "update", replaces: false, input: true }) as const);
  return toDiffResponse({ properties, replaces: [] });
}

function settingOf(config: Value, name: string): Value | undefined {
  return unwrapSecret(isValueRecord(config) ? config[name] : undefined);
}
