import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonError } from "../../../internal/errors.ts";
import { mockStackState } from "../../../stacks/pulumi-internals/stack-state-sync.ts";
import type { StoredResource } from "../../../stacks/pulumi-internals/stack-state.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import { type MockedEngine, mockEngine, type Registered } from "../engine/mocked-engine.ts";
import { cloudOutputs } from "./mocked-clouds.ts";

/** One run of a cloud program under mocks. */
export interface MockedRun {
  /** The resources whose type ends with this name, sorted by their names. */
  readonly all: (type: string) => readonly Registered[];
  readonly manifests: MockedEngine["manifests"];
  /** The messages and fixes of the errors that would end the program. */
  readonly error: string;
  readonly warnings: string;
  /** The outputs that components registered, by type. */
  readonly outputs: Readonly<Record<string, object>>;
  /** What the next run finds. */
  readonly state: readonly StoredResource[];
}

interface Monitor {
  registerResourceOutputs: (
    request: { getUrn: () => string; getOutputs: () => { toJavaScript: () => object } },
    done: (error: null, response: object) => void,
  ) => void;
}

interface RunOptions {
  readonly state?: readonly StoredResource[];
  readonly lookups?: MockedEngine["lookups"];
  /** The outputs that components registered in the earlier run, by type. */
  readonly remembered?: Readonly<Record<string, object>>;
}

/** Runs a program against the state of an earlier run, in a cloud that answers some lookups. */
export async function mockedRun(program: () => unknown, options: RunOptions = {}): Promise<MockedRun> {
  const { state = [], lookups = {} } = options;
  const engine = await mockEngine({
    remembered: { ...cloudOutputs, ...options.remembered },
    autoNames: /:NetworkEndpointGroup$/,
  });
  Object.assign(engine.lookups, lookups);
  mockStackState(state);
  const outputs: Record<string, object> = {};
  (pulumi.runtime.getMonitor() as unknown as Monitor).registerResourceOutputs = (request, done) => {
    outputs[parseUrn(request.getUrn()).type] = request.getOutputs().toJavaScript();
    done(null, {});
  };
  const errors = new Set<string>();
  const record = (error: unknown): void =>
    void errors.add(KeelsonError.is(error) ? `${error.message}\n${error.fix}` : String(error));
  // A refusal rejects promises inside the SDK, which is how it ends a real program.
  const listeners = process.listeners("unhandledRejection");
  process.removeAllListeners("unhandledRejection").on("unhandledRejection", record);
  try {
    await Promise.resolve().then(program).catch(record);
    await pulumi.runtime.disconnect();
    await new Promise(setImmediate);
  } finally {
    process.removeAllListeners("unhandledRejection");
    for (const listener of listeners) process.on("unhandledRejection", listener);
    engine.close();
  }
  const registered = engine.registered.toSorted((a, b) => a.name.localeCompare(b.name));
  return {
    all: (type) => registered.filter((each) => each.type.endsWith(`:${type}`)),
    manifests: (app) => engine.manifests(app),
    outputs,
    error: [...errors].join("\n"),
    warnings: engine.warnings.join("\n"),
    state: registered.map((each) => stored(each, registered, state)),
  };
}

/** The state after a run that must succeed. */
export async function stateAfter(program: () => unknown, options?: RunOptions): Promise<MockedRun["state"]> {
  const { error, state } = await mockedRun(program, options);
  assert.equal(error, "");
  return state;
}

function stored(
  resource: Registered,
  all: readonly Registered[],
  before: MockedRun["state"],
): StoredResource {
  const { type, name, inputs, ignored } = resource;
  const former = before.find((each) => each.type === type && each.name === name)?.outputs ?? {};
  const kept = Object.fromEntries(Object.entries(former).filter(([key]) => ignored.includes(key)));
  const subnet = all.find(
    (each) => each.type.endsWith(":Subnet") && `${each.name}-id` === inputs["subnetId"],
  );
  const computed = {
    id: `${name}-id`,
    name,
    arn: `arn:aws:service:${String(inputs["region"])}:1:${name}`,
    ...(subnet && { availabilityZone: subnet.inputs["availabilityZone"] }),
  };
  return {
    ...parseUrn(`urn:pulumi:stack::project::${type}::${name}`),
    outputs: { ...computed, ...inputs, ...kept },
  };
}
