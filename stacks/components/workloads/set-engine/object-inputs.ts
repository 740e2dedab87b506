import * as pulumi from "@pulumi/pulumi";
import { unknownValue } from "../../../../delivery/diff.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import type { LateValues } from "../../../rendering/late-values.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import { type PackedObjects, packManifests } from "../../../state/manifests.ts";
import type { AppliedSetArgs } from "./applied-set.ts";

/** The objects that a set applies. */
export interface Declared {
  /** The objects with tokens in place of their late values. */
  readonly objects: readonly KubeObject[];
  readonly filled: pulumi.Output<readonly KubeObject[]>;
  readonly late: LateValues;
}

/** The inputs that lead a set to its objects. `store` is set if a lock file selects them from that release store. */
export function objectInputs(
  declared: Promise<Declared>,
  filled: Declared["filled"],
  store: string | undefined,
): Pick<AppliedSetArgs, "manifests" | "secretValues" | "store" | "preview"> {
  const preview = pulumi.runtime.isDryRun() && {
    preview: pulumi.secret(declared.then((each) => draftOf(each, store !== undefined))),
  };
  if (store !== undefined) return { store, ...preview };
  const concealed = pulumi.output(declared.then(({ objects, late }) => [...late.concealedIn(objects)]));
  // Unlike pulumi.all, this does not copy the objects.
  const packed = pulumi.secret(
    filled.apply((all) => concealed.apply((values) => packManifests(all, values))),
  );
  return { manifests: packed.manifests, secretValues: packed.secretValues, ...preview };
}

/** The objects as far as a preview knows them. Empty if the other inputs have them, and tell which values to mask. */
async function draftOf(
  { objects, filled, late }: Declared,
  isInStore: boolean,
): Promise<Partial<PackedObjects>> {
  const concealed = late.concealedIn(objects);
  const isNeeded = isInStore ? concealed.length > 0 : !(await promiseOf(filled.apply(() => true)));
  if (!isNeeded) return {};
  const draft = await promiseOf(pulumi.output(late.fill(objects, valueOrMark) as object));
  const values = await Promise.all(concealed.map(valueOrMark));
  return packManifests(
    draft as readonly KubeObject[],
    values.filter((value) => value !== unknownValue),
  );
}

async function valueOrMark(output: pulumi.Output<unknown>): Promise<unknown> {
  const known = await promiseOf(output.apply((value) => ({ value })));
  return known === undefined ? unknownValue : known.value;
}
