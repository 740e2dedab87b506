import * as pulumi from "@pulumi/pulumi";
import { promiseOf } from "./promise-of.ts";

/** The outputs that a component registered in the last run. They are available until it registers new ones. */
export async function lastOutputs(component: pulumi.Resource): Promise<Readonly<Record<string, unknown>>> {
  // With an Output, the objects would wait for all children of their parent, including themselves.
  const urn = await promiseOf(component.urn);
  const found = (await pulumi.runtime.invoke("pulumi:pulumi:getResource", { urn })) as {
    readonly state?: Readonly<Record<string, unknown>>;
  };
  return found.state ?? {};
}
