// When an update of `keelson fleet` may render and target only one app, and when a whole update must follow it.
import { isDeepStrictEqual } from "node:util";
import { isHook } from "../../../delivery/hooks.ts";
import type { KubeObject } from "../../../delivery/index.ts";
import type { Turns } from "../../../fleet/store/saved-rollout.ts";
import { keyOf, kindOf } from "../../../internal/kube/model/object-id.ts";
import { parallel } from "../../../internal/waiting/parallel.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import type { EngineStep } from "./engine-steps.ts";
import type { SetState } from "./stack-state.ts";

/** The objects of a release; undefined if they are lost. */
export type ObjectsOf = (release: string) => Promise<readonly KubeObject[] | undefined>;

/**
 * Whether these turns concern no other app and no other resource. An object that comes or goes may move between two apps,
 * and a Service's spec decides the addresses that a program may use.
 *
 * @param sets - All sets of the app.
 */
export async function changesInPlace(
  sets: readonly SetState[],
  turns: Turns,
  objectsOf: ObjectsOf,
): Promise<boolean> {
  // A failed release may have left objects that the applied one lacks.
  if (sets.some(({ outputs }) => outputs.applied === undefined || outputs.unfinished !== undefined))
    return false;
  const applied = new Map(sets.map(({ inputs, outputs }) => [inputs.cluster, outputs.applied]));
  const changes = new Map<string, readonly [string, string]>();
  for (const [cluster, turn] of Object.entries(turns)) {
    const from = applied.get(cluster);
    if (from === undefined || turn === null) return false;
    if (from !== turn.release) changes.set(from + turn.release, [from, turn.release]);
  }
  const options = { what: "compare the app's releases", where: String, limit: 16 };
  const answers = await parallel([...changes.values()], options, async (releases) => {
    const [before, after] = await Promise.all(releases.map(objectsOf));
    return before !== undefined && after !== undefined && isDeepStrictEqual(outline(before), outline(after));
  });
  return answers.every(Boolean);
}

/**
 * The clusters on which the app has got new addresses, or was repaired. A repair may be about an object that waits to move,
 * which only an update with all apps can delete.
 */
export function unfinishedClusters(
  before: readonly SetState[],
  after: readonly SetState[],
  steps: readonly EngineStep[],
): readonly string[] {
  const earlier = new Map(before.map(({ inputs, outputs }) => [inputs.cluster, outputs]));
  const changes = steps.filter(({ kind, op }) => kind === "set" && op === "update");
  const updated = new Set(changes.map(({ urn }) => parseUrn(urn).name.split("/")[0]));
  return after.flatMap(({ inputs: { cluster }, outputs: { applied, services, pending = [] } }) => {
    const old = earlier.get(cluster);
    const isRepaired = updated.has(cluster) && applied === old?.applied && pending.length === 0;
    return isRepaired || !isDeepStrictEqual(services, old?.services) ? [cluster] : [];
  });
}

function outline(objects: readonly KubeObject[]): ReadonlyMap<string, unknown> {
  return new Map(
    objects
      .filter((object) => !isHook(object))
      .map((object) => [keyOf(object), kindOf(object) === "Service" ? object["spec"] : undefined]),
  );
}
