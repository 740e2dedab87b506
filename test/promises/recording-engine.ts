import { globSync } from "node:fs";
import { dirname } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { isValueRecord, reveal, Secret, type Value } from "../../stacks/provider/core/values.ts";
import { fromStruct } from "../../stacks/provider/protocol/wire.ts";
import type { MadeUpClouds } from "./made-up-clouds.ts";

/**
 * The releases that have recorded this file or folder, each in a folder of its name. A release without a version number
 * is named after its commit, and records only what differs from the version before it.
 */
export function releasesWith(name: string): readonly string[] {
  return globSync(`*/${name}`, { cwd: import.meta.dirname })
    .map(dirname)
    .toSorted();
}

/** A version's program, which has a resource of every kind; its argument is the release store. */
export async function programOf(version: string): Promise<(store: string) => unknown> {
  const { declare } = (await import(`./${version}/program.ts`)) as { declare: (store: string) => unknown };
  return declare;
}

/** What the engine keeps of a resource, with what it is called. */
export interface Recorded {
  readonly type: string;
  readonly name: string;
  readonly id: string;
  readonly inputs: Value;
  readonly outputs: Value;
}

/** Makes a resource of keelson's, or finds the one that there is. */
export type Answer = (resource: Pick<Recorded, "type" | "name" | "inputs">) => Promise<Recorded>;

const prefix = "keelson:index:";
const providerType = "pulumi:providers:keelson";

/** A cloud replaces these when an input changes, and a node goes with each. */
const machineTypes = new Set(["hcloud:index/server:Server", "aws:eks/nodeGroup:NodeGroup"]);

/** Runs a program whose resources get their state from `answer`. Resolves with keelson's resources and the clouds' machines. */
export async function runProgram(
  declare: () => unknown,
  answer: Answer,
  clouds: Pick<MadeUpClouds, "outputsOf">,
): Promise<readonly Recorded[]> {
  const inputs = new Map<string, Value>();
  const recorded: Recorded[] = [];
  const newResource: pulumi.runtime.Mocks["newResource"] = async ({ type, name, inputs: plain, custom }) => {
    const known = inputs.get(`${type} ${name}`);
    // The settings of a provider are kept as well.
    if (type === providerType && known !== undefined) {
      recorded.push({ type: "provider", name, id: "provider", inputs: known, outputs: {} });
    }
    if (machineTypes.has(type) && known !== undefined) {
      recorded.push({ type: "machine", name, id: type, inputs: known, outputs: {} });
    }
    if (!type.startsWith(prefix) || custom !== true || known === undefined) {
      // Hetzner's ids are numbers.
      const id = type.startsWith("hcloud:") ? "4711" : `${name}-id`;
      return { id, state: { ...(plain as object), ...clouds.outputsOf(type, name) } };
    }
    const made = await answer({ type: type.slice(prefix.length), name, inputs: known });
    recorded.push(made);
    const outputs = isValueRecord(made.outputs) ? Object.entries(made.outputs) : [];
    const state = outputs.map(([key, value]) => [
      key,
      value instanceof Secret ? pulumi.secret(reveal(value)) : reveal(value),
    ]);
    return { id: made.id, state: { ...(plain as object), ...(Object.fromEntries(state) as object) } };
  };
  pulumi.runtime.setConfig("keelson:defaults", "compatible");
  await pulumi.runtime.setMocks(
    {
      newResource,
      call: ({ inputs: given }) => ({ ...(given as object), token: "made-up token of a cloud" }),
    },
    "shop",
    "prod",
  );
  const monitor = pulumi.runtime.getMonitor() as unknown as {
    registerResource: (request: Request, ...rest: unknown[]) => unknown;
  };
  const register = monitor.registerResource.bind(monitor);
  monitor.registerResource = (request, ...rest) => {
    inputs.set(`${request.getType()} ${request.getName()}`, fromStruct(request.getObject()));
    return register(request, ...rest);
  };
  declare();
  await pulumi.runtime.disconnect();
  return recorded.sort((left, right) => (labelOf(left) < labelOf(right) ? -1 : 1));
}

export function labelOf({ type, name }: Pick<Recorded, "type" | "name">): string {
  return `${type} ${name}`;
}

interface Request {
  getType(): string;
  getName(): string;
  getObject(): Parameters<typeof fromStruct>[0];
}
