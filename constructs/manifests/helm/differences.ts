/** Warns where a chart depends on something that Helm does and keelson does not. */
import type { Draft } from "../../core/draft.ts";
import type { Analysis } from "./analysis.ts";
import { listIds } from "./fields.ts";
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

/** A chart looks up its own objects to keep their generated values, which keelson does for it. */
function reportLookups(draft: Draft, { lookups, objects }: Analysis): void {
  const names = lookups
    .filter(
      ({ kind, name }) =>
        !objects.some(({ manifest }) => manifest.kind === kind && manifest.metadata.name === name),
    )
    .map(({ kind, namespace, name }) => [kind, namespace, name].filter((part) => part !== "").join("/"));
  if (names.length === 0) return;
  draft.report("lookup-empty", "", {
    message: `the chart calls lookup for ${listIds(names)}, and finds nothing whatever the cluster has`,
    fix: "Pass what the chart would find in its values, or install it with Pulumi's helm.v3.Release",
  });
}
