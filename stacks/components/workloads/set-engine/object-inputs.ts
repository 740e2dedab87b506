import * as pulumi from "@pulumi/pulumi";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import type { LateValues } from "../../../rendering/late-values.ts";
import { packManifests } from "../../../state/manifests.ts";
import type { AppliedSetArgs } from "./applied-set.ts";

interface Declared {
  /** The objects with tokens in place of their late values. */
  readonly objects: readonly KubeObject[];
  readonly filled: pulumi.Output<readonly KubeObject[]>;
  readonly late: LateValues;
}

/** The inputs that lead a set to its objects. `store` is set if a lock file selects them from that release store. */
export function objectInputs(
  { objects, filled, late }: Declared,
  store: string | undefined,
): Pick<AppliedSetArgs, "manifests" | "secretValues" | "store" | "preview"> {
  const preview = pulumi.runtime.isDryRun() && { preview: {} };
  if (store !== undefined) return { store, ...preview };
  const concealed = pulumi.all([...late.concealedIn(objects)]);
  // Unlike pulumi.all, this does not copy the objects.
  const packed = pulumi.secret(
    filled.apply((all) => concealed.apply((values) => packManifests(all, values))),
  );
  return { manifests: packed.manifests, secretValues: packed.secretValues, ...preview };
}
