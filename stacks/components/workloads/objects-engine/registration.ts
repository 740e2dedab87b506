import { setTimeout } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { ignoreUnreachable } from "../../../guard/access.ts";
import { readLive } from "../../../guard/for-each-live.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import type { ObjectInputs } from "../../../rendering/kubernetes-object.ts";
import type { LateValues } from "../../../rendering/late-values.ts";

/** How an object's resource differs from the usual one. */
export interface Registration {
  readonly inputs: ObjectInputs;
  readonly options: pulumi.CustomResourceOptions;
  /** Runs once the object's dependencies have succeeded, before Pulumi gets to the object. @default - nothing runs */
  readonly prepare?: () => Promise<void>;
}

/** Whether all of these resources succeed. Pulumi itself reports one that fails. */
export async function succeed(
  resources: readonly (pulumi.Resource | Promise<pulumi.Resource | undefined>)[],
): Promise<boolean> {
  const urns = resources.map((each) => Promise.resolve(each).then((made) => made && promiseOf(made.urn)));
  return (await Promise.allSettled(urns)).every(({ status }) => status === "fulfilled");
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

/** Waits until an object is in the cluster, or until Pulumi is done with its resource, which may take much longer. */
export async function waitUntilExists(
  cluster: Cluster,
  object: KubeObject,
  resource: pulumi.Resource,
): Promise<void> {
  const isDone = Promise.allSettled([promiseOf(resource.urn)]).then(() => true);
  // Pulumi has the deadline. If the run fails before it gets to the resource, this timer must not keep the program alive.
  while (!(await Promise.race([isDone, setTimeout(1000, false, { ref: false })]))) {
    const found = await readLive(cluster, [object]).catch(ignoreUnreachable);
    if (found?.[0] !== undefined) return;
  }
}
