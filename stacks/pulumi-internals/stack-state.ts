import * as pulumi from "@pulumi/pulumi";
import { isRecord } from "../../validation/is-record.ts";
import type { Field } from "../../delivery/fields.ts";
import { isMocked } from "./current-run.ts";

/** A resource in the stack's state. Its outputs may hold secrets in plain text. */
export interface StoredResource {
  readonly urn: string;
  /** The URN up to the resource's own type: the same for all children of a component. */
  readonly scope: string;
  readonly type: string;
  readonly name: string;
  readonly outputs: Field;
}

/**
 * Reads the resources in the stack's current state. Pulumi does not tell a program what it is going to delete, so
 * keelson itself compares the state with the program.
 */
export async function readStackState(): Promise<readonly StoredResource[]> {
  const { outputs } = await invokeForStack();
  return Object.entries(isRecord(outputs) ? outputs : {}).map(([urn, resource]) => ({
    ...parseUrn(urn),
    outputs: isRecord(resource) && isRecord(resource["outputs"]) ? resource["outputs"] : {},
  }));
}

/** Whether the program has registered a resource in this run. */
export function isRegistered(urn: string): Promise<boolean> {
  return pulumi.runtime.invoke("pulumi:pulumi:getResource", { urn }).then(
    () => true,
    () => false,
  );
}

/** The parts of a URN. */
export function parseUrn(urn: string): Omit<StoredResource, "outputs"> {
  const [stack = "", project = "", chain = "", ...name] = urn.split("::");
  const type = chain.slice(chain.lastIndexOf("$") + 1);
  return { urn, scope: `${stack}::${project}::${chain.slice(0, -type.length)}`, type, name: name.join("::") };
}

/** The scope of the children of a component. */
export function scopeBelow(urn: string): string {
  const { scope, type } = parseUrn(urn);
  return `${scope}${type}$`;
}

/** The names under which the backend may know this stack, the likelier one first. */
export function stackNames(): readonly [string, ...string[]] {
  const [organization, stack] = [pulumi.getOrganization(), pulumi.getStack()];
  const fullName = `${organization}/${pulumi.getProject()}/${stack}`;
  // A self-managed backend in the layout from before project-scoped stacks knows a stack by its bare name only.
  return organization === "organization" ? [fullName, stack] : [fullName];
}

async function invokeForStack(): Promise<Field> {
  const read = async (stackName: string): Promise<Field> =>
    ((await pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", { stackName })) ?? {}) as Field;
  // Without an engine the program runs under mocks, which may reject functions that they do not know.
  if (isMocked()) return await read(pulumi.getStack()).catch(() => ({}));
  const [name, otherName] = stackNames();
  return await read(name).catch((error: unknown) => {
    if (otherName !== undefined) return read(otherName);
    throw error;
  });
}
