/** Warns where a chart depends on something that Helm does and keelson does not. */
import type { Draft } from "../../core/draft.ts";
import { type Analysis, keptObjects } from "./analysis.ts";
import { listIds } from "./fields.ts";
import { isTarget, listLookups, type Lookup } from "./lookups.ts";
import { isDeleteHook } from "./template.ts";

/** Reports delete hooks that will not run, lookups that find nothing, and objects that Helm would change in an upgrade. */
export function reportDifferences(draft: Draft, analysis: Analysis): void {
  reportHooks(draft, analysis);
  reportLookups(draft, analysis);
  const { ignored, failure } = analysis.upgrade;
  if (ignored.length === 0 && failure === undefined) return;
  const cause = failure
    ?.replace(/^Cannot render chart ".*?": /u, "")
    .replaceAll(/\s+/gu, " ")
    .slice(0, 200);
  draft.report("upgrade-as-install", "", {
    message:
      cause === undefined
        ? `Helm would render ${listIds(ignored)} differently in an upgrade, but keelson always renders them as in an installation`
        : `keelson always renders this chart as in an installation, because it fails with .Release.IsUpgrade: ${cause}`,
    fix: "Check what the chart's templates do with .Release.IsUpgrade and .Release.IsInstall, and set values that have the same effect",
  });
}

/** The unanswered calls of `lookup`, without those for generated values. */
export function unexplainedLookups(analysis: Analysis): readonly Lookup[] {
  const kept = keptObjects(analysis);
  return analysis.lookups.filter(
    (lookup) => !kept.some((manifest) => isTarget(lookup, manifest, analysis.release.namespace)),
  );
}

/** Helm runs tests only on request, and a rollback is an upgrade here, so nothing is missing without those hooks. */
function reportHooks(draft: Draft, { release, objects, skipped }: Analysis): void {
  const all = [...objects.map(({ manifest }) => manifest), ...skipped];
  const names = all.filter(isDeleteHook).map(({ kind, metadata }) => `${kind}/${metadata?.name ?? ""}`);
  if (release.isRunByPhase || names.length === 0) return;
  draft.report("hook-skipped", "", {
    message: `the delete hooks ${listIds(names)} will not run when the chart is removed`,
    fix: 'Deploy the chart with a Workload that has engine: "set", or do the cleanup that its documentation describes',
  });
}

function reportLookups(draft: Draft, analysis: Analysis): void {
  const { unreachable, withheld = [] } = analysis;
  const lookups = unreachable === undefined ? unexplainedLookups(analysis) : analysis.lookups;
  if (lookups.length > 0) {
    const cause =
      unreachable === undefined ? "there is no cluster to ask" : `cluster "${unreachable}" is unreachable`;
    draft.report("lookup-empty", "", {
      message: `the chart calls lookup for ${listLookups(lookups)}, and finds nothing, because ${cause}. So its checks of those objects do not run`,
      fix:
        unreachable === undefined
          ? "A Workload answers these calls once its cluster exists. Elsewhere, pass what the chart would find in its values"
          : "Run the command again when the cluster is reachable",
    });
  }
  if (withheld.length === 0) return;
  draft.report("lookup-empty", "", {
    message: `Helm would render ${listIds(withheld)} differently, because here lookup does not find the chart's own objects with generated or late values`,
    fix: "Set values that have the same effect",
  });
}
