import type { UpdateOutcome } from "../../../fleet/driver/backend.ts";
import { recordedRelease } from "../../../stacks/provider/apps/recorded-release.ts";
import { isReserved } from "../../../stacks/provider/apps/pending-changes.ts";
import type { Releases } from "../../../fleet/lock/lock.ts";
import {
  type AppliedSetInputs,
  type AppliedSetOutputs,
  waitsForWaves,
} from "../../../stacks/provider/apps/set-properties.ts";
import { type ExportedResource, parseExport } from "../../../stacks/pulumi-internals/stack-export.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import { keptIn, type PackedReleases } from "../../../stacks/state/set-history.ts";

export const setType = "keelson:index:AppliedSet";

/** The AppliedSet of one app on one cluster, as recorded in the stack state. */
export interface SetState {
  /** The URNs of the resources that it depends on. @default - they are not known */
  readonly dependencies?: readonly string[];
  readonly inputs: AppliedSetInputs;
  readonly outputs: Partial<AppliedSetOutputs> & {
    readonly unfinished?: { readonly reason?: string; readonly inputs?: AppliedSetInputs };
  };
}

/** The AppliedSets in the output of `pulumi stack export`, by `<cluster>/<app>`. */
export function setsIn(exported: string): ReadonlyMap<string, SetState> {
  return setsAmong(parseExport(exported, "reveal").resources);
}

/** Like `setsIn`, for an export that is parsed already. */
export function setsAmong(resources: readonly ExportedResource[]): ReadonlyMap<string, SetState> {
  const sets = resources.filter((each) => each.type === setType && each.delete !== true);
  return new Map(
    sets.map(({ urn, inputs, outputs = {}, dependencies }) => {
      // The declared credentials may never have been checked against the cluster. Older states have them among the inputs.
      const access = outputs["access"] ?? outputs["untriedAccess"];
      const checked = { ...inputs, ...(access !== undefined && { access }) } as AppliedSetInputs;
      return [parseUrn(urn).name, { inputs: checked, outputs, ...(dependencies && { dependencies }) }];
    }),
  );
}

/** What has become of the release that a set should have. `failure` is Pulumi's error message. */
export function outcomeOf(
  set: SetState | undefined,
  wanted: string | undefined,
  failure?: string,
): UpdateOutcome {
  const { applied, version, changedAt, pending = [], unfinished } = set?.outputs ?? {};
  if (unfinished !== undefined)
    return { state: "failed", reason: unfinished.reason ?? "applying the release did not finish" };
  if (pending.length > 0 && !isReserved({ pending })) return { state: "silent" };
  return applied === wanted && version !== undefined
    ? { state: "applied", version, changedAt }
    : { state: "failed", reason: failure ?? "the release was not applied" };
}

/** The sets of the apps whose releases wait for their waves. */
export function lockedSets(sets: ReadonlyMap<string, SetState>): ReadonlyMap<string, SetState> {
  return new Map([...sets].filter(([, { inputs }]) => waitsForWaves(inputs)));
}

/** The ID of each cluster, by its name in the state. */
export function clusterIdsIn(
  sets: ReadonlyMap<string, SetState>,
): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries([...sets.values()].map(({ inputs }) => [inputs.cluster, inputs.clusterId]));
}

/** The releases that the state records, by app and cluster. */
export function releasesIn(sets: Iterable<readonly [string, SetState]>): Releases {
  const releases = new Map<string, Record<string, string>>();
  for (const [name, { outputs }] of sets) {
    const [cluster = "", app = ""] = name.split("/");
    const release = recordedRelease(outputs);
    if (release !== undefined)
      releases.set(app, Object.assign(releases.get(app) ?? {}, { [cluster]: release }));
  }
  return Object.fromEntries(releases);
}

/** The releases of a set whose objects the state has. */
export function releasesInState({ inputs, outputs }: SetState): PackedReleases {
  const given = [inputs, outputs.unfinished?.inputs].flatMap((each) => {
    const { release, manifests, secretValues } = each ?? {};
    return release === undefined || manifests === undefined
      ? []
      : [[release, { manifests, secretValues }] as const];
  });
  return { ...keptIn(outputs), ...Object.fromEntries(given) };
}
