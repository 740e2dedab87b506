import * as pulumi from "@pulumi/pulumi";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import type { LateValues } from "../../../rendering/late-values.ts";
import type { ObjectInputs } from "../../../rendering/kubernetes-object.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";

/** How an object's resource differs from the usual one. */
export interface Registration {
  readonly inputs: ObjectInputs;
  readonly options: pulumi.CustomResourceOptions;
  /** Runs once the object's dependencies have succeeded, before Pulumi gets to the object. @default - nothing runs */
  readonly prepare?: () => Promise<void>;
}

/** Whether all of these resources succeed. Pulumi itself reports one that fails. */
export async function succeed(resources: readonly pulumi.Resource[]): Promise<boolean> {
  const ended = await Promise.allSettled(resources.map(({ urn }) => promiseOf(urn)));
  return ended.every(({ status }) => status === "fulfilled");
}

/** An object with its late values. Undefined if a preview does not know one. */
export function resolved(object: KubeObject, late: LateValues): Promise<KubeObject | undefined> {
  return promiseOf(pulumi.output(late.fill(object)) as pulumi.Output<KubeObject>);
}

/** Adds annotations to inputs whose own annotations are not a promise. */
export function annotated(inputs: ObjectInputs, added: Readonly<Record<string, string>>): ObjectInputs {
  return {
    ...inputs,
    metadata: { ...inputs.metadata, annotations: { ...inputs.metadata.annotations, ...added } },
  };
}
