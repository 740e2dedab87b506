import type { UpdateOutcome } from "../../../fleet/driver/backend.ts";
import { isReserved } from "../../../stacks/provider/apps/pending-changes.ts";
import { type FleetLock, withReleases } from "../../../fleet/lock/lock.ts";
import type { AppliedSetInputs, AppliedSetOutputs } from "../../../stacks/provider/apps/set-properties.ts";
import type { ReleaseStore } from "../../../delivery/index.ts";
import { parseExport } from "../../../stacks/pulumi-internals/stack-export.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import { objectsInState } from "../../../stacks/state/set-inputs.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";

export const setType = "keelson:index:AppliedSet";

/** The AppliedSet of one app on one cluster, as recorded in the stack state. */
export interface SetState {
  readonly inputs: AppliedSetInputs;
  readonly outputs: Partial<AppliedSetOutputs> & { readonly unfinished?: { readonly reason?: string } };
}

/** The AppliedSets in the output of `pulumi stack export --show-secrets`, by `<cluster>/<app>`. */
export function setsIn(exported: string): ReadonlyMap<string, SetState> {
  const sets = parseExport(exported, "reveal").resources.filter(
    (each) => each.type === setType && each.delete !== true,
  );
  return new Map(
    sets.map(({ urn, inputs, outputs = {} }) => {
      // The credentials among the inputs may never have been checked against the cluster.
      const checked = { ...inputs, ...pickDefined(outputs, ["access"]) } as AppliedSetInputs;
      return [parseUrn(urn).name, { inputs: checked, outputs }];
    }),
  );
}

/** What has become of the release that a set should have. `failure` is Pulumi's error message. */
export function outcomeOf(
  set: SetState | undefined,
  wanted: string | undefined,
  failure?: string,
): UpdateOutcome {
  const { applied, version, pending = [], unfinished } = set?.outputs ?? {};
  if (unfinished !== undefined)
    return { state: "failed", reason: unfinished.reason ?? "applying the release did not finish" };
  if (pending.length > 0 && !isReserved({ pending })) return { state: "silent" };
  return applied === wanted && version !== undefined
    ? { state: "applied", version }
    : { state: "failed", reason: failure ?? "the release was not applied" };
}

/** Adds the running releases of apps that the lock does not list yet, and copies them from the state to the store. */
export async function withRunning(
  lock: FleetLock,
  sets: ReadonlyMap<string, SetState>,
  store: Pick<ReleaseStore, "put">,
): Promise<FleetLock> {
  const known = new Set(Object.keys(lock.releases));
  const running = new Map<string, Record<string, string>>();
  for (const [name, { inputs, outputs }] of sets) {
    const [cluster = "", app = ""] = name.split("/");
    if (known.has(app) || isReserved(outputs)) continue;
    const objects = objectsInState(inputs);
    const digest = objects === undefined ? (outputs.applied ?? inputs.release) : await store.put(objects);
    if (digest !== undefined) running.set(app, Object.assign(running.get(app) ?? {}, { [cluster]: digest }));
  }
  let complete = lock;
  for (const [app, digests] of running) complete = withReleases(complete, app, digests);
  return complete;
}
