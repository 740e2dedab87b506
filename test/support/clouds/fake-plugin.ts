import { isDeepStrictEqual } from "node:util";
import empty from "google-protobuf/google/protobuf/empty_pb.js";
import messages from "@pulumi/pulumi/proto/provider_pb.js";
import type * as pb from "@pulumi/pulumi/proto/provider_pb.js";
import type { Values } from "./json-server.ts";
import { answer, checked, pack, servePlugin, typeIn, valuesOf } from "./plugin-server.ts";

/** How the official plugin creates, updates and deletes one resource type, as far as keelson uses it. */
export interface Kind {
  /** Whether Pulumi auto-names it with a random suffix. */
  readonly isNamed: boolean;
  /** The properties that the API computes. */
  readonly outputs: readonly string[];
  /** The properties that are updated in place. Any other change replaces the resource. @default [] */
  readonly updates?: readonly string[];
  /** The outputs that an update computes again, so that its preview does not know them. @default [] */
  readonly recomputed?: readonly string[];
  create(inputs: Values): Promise<{ readonly id: string; readonly outputs: Values }>;
  update?(id: string, inputs: Values, before: Values): Promise<Values>;
  /** The current state. Undefined if the resource no longer exists. */
  read(id: string, inputs: Values): Promise<Values | undefined>;
  end(id: string, inputs: Values): Promise<void>;
}

export interface FakePlugin {
  readonly version: string;
  /** By Pulumi type. */
  readonly kinds: Readonly<Record<string, Kind>>;
  readonly invoke?: (type: string, inputs: Values) => Promise<Values>;
}

/** Each process serves one plugin. */
let plugin: FakePlugin;

/** Serves a fake Pulumi plugin from this process, in place of one that cannot be built. */
export function serveFakePlugin(given: FakePlugin): void {
  plugin = given;
  void servePlugin(given.version, handlers).then((port) => process.stdout.write(`${port}\n`));
}

/** What Pulumi writes in place of a value that is not known yet. */
const unknown = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";

function kindOf(urn: string): Kind {
  const type = typeIn(urn);
  const kind = plugin.kinds[type];
  if (kind === undefined) throw new Error(`The stand-in knows no ${type}`);
  return kind;
}

function changedIn(before: Values, after: Values): readonly string[] {
  const keys = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  return keys.filter((key) => !isDeepStrictEqual(before[key], after[key]));
}

const handlers = {
  check: answer((request: pb.CheckRequest) => {
    const news = valuesOf(request.getNews());
    const kept = valuesOf(request.getOlds())["name"];
    const name = request.getUrn().split("::").at(-1) ?? "";
    const suffix = Buffer.from(request.getRandomseed_asU8()).toString("hex").slice(0, 7);
    return checked(kindOf(request.getUrn()).isNamed ? { name: kept ?? `${name}-${suffix}`, ...news } : news);
  }),
  diff: answer((request: pb.DiffRequest) => {
    const response = new messages.DiffResponse();
    const changed = changedIn(valuesOf(request.getOldInputs()), valuesOf(request.getNews()));
    const { updates = [], isNamed } = kindOf(request.getUrn());
    const { DIFF_NONE, DIFF_SOME } = messages.DiffResponse.DiffChanges;
    response.setChanges(changed.length === 0 ? DIFF_NONE : DIFF_SOME);
    response.setDiffsList([...changed]);
    response.setReplacesList(changed.filter((key) => !updates.includes(key)));
    // As Pulumi's Terraform bridge does: a name that the program chose cannot exist twice.
    const isAutoNamed = /-[\da-f]{7}$/.test(String(valuesOf(request.getNews())["name"]));
    response.setDeletebeforereplace(isNamed && !isAutoNamed && !changed.includes("name"));
    return response;
  }),
  create: answer(async (request: pb.CreateRequest) => {
    const [kind, inputs] = [kindOf(request.getUrn()), valuesOf(request.getProperties())];
    const response = new messages.CreateResponse();
    if (request.getPreview()) {
      const later = Object.fromEntries(kind.outputs.map((key) => [key, unknown]));
      response.setProperties(pack({ ...later, ...inputs }));
      return response;
    }
    const { id, outputs } = await kind.create(inputs);
    response.setId(id);
    // Pulumi's Terraform bridge stores the ID among the outputs too.
    response.setProperties(pack({ ...inputs, ...outputs, id }));
    return response;
  }),
  update: answer(async (request: pb.UpdateRequest) => {
    const [kind, news] = [kindOf(request.getUrn()), valuesOf(request.getNews())];
    const olds = valuesOf(request.getOlds());
    const response = new messages.UpdateResponse();
    const outputs = request.getPreview()
      ? Object.fromEntries((kind.recomputed ?? []).map((key) => [key, unknown]))
      : await kind.update?.(request.getId(), news, olds);
    // Computed properties keep their values, even if an input has the same name.
    const kept = Object.fromEntries(
      kind.outputs.flatMap((key) => (key in olds ? [[key, olds[key]]] : [])),
    ) as Values;
    response.setProperties(pack({ ...olds, ...news, ...kept, ...outputs }));
    return response;
  }),
  read: answer(async (request: pb.ReadRequest) => {
    const response = new messages.ReadResponse();
    const inputs = valuesOf(request.getInputs());
    const found = await kindOf(request.getUrn()).read(request.getId(), inputs);
    if (found === undefined) return response;
    response.setId(request.getId());
    response.setInputs(request.getInputs());
    response.setProperties(pack({ ...valuesOf(request.getProperties()), ...found }));
    return response;
  }),
  delete: answer(async (request: pb.DeleteRequest) => {
    await kindOf(request.getUrn()).end(request.getId(), valuesOf(request.getProperties()));
    return new empty.Empty();
  }),
  invoke: answer(async (request: pb.InvokeRequest) => {
    const response = new messages.InvokeResponse();
    response.setReturn(pack((await plugin.invoke?.(request.getTok(), valuesOf(request.getArgs()))) ?? {}));
    return response;
  }),
};
