import type * as pulumi from "@pulumi/pulumi";
import { promiseOf } from "./promise-of.ts";
import { registeredOutputs } from "./stack-state.ts";

/** The outputs that a component registered in the last run. They are available until it registers new ones. */
export async function lastOutputs(component: pulumi.Resource): Promise<Readonly<Record<string, unknown>>> {
  // With an Output, the objects would wait for all children of their parent, including themselves.
  return await registeredOutputs((await promiseOf(component.urn)) ?? "");
}
