/** Decides how a chart that calls `lookup` is rendered, once the state of its cluster is known. */
import { KeelsonError } from "../../../internal/errors.ts";
import type { Analysis } from "./analysis.ts";
import { unexplainedLookups } from "./differences.ts";
import type { LiveCluster, PendingChart } from "./engine.ts";
import { analyseLive, analyseOffline, type LookingChart } from "./live-analysis.ts";
import { listLookups, type Lookup } from "./lookups.ts";
import { withTemporaryFolder } from "./run-helm.ts";
import type { Release } from "./template.ts";

/**
 * The analysis with the cluster's answers. It is the one without them if the cluster does not exist yet, or if it is
 * unreachable and either nothing is applied or the chart only looks for generated values.
 *
 * @throws KeelsonError KEELSON_API_UNAVAILABLE, and the errors of `analyseLive`
 */
export async function analyseDeferred(
  chart: LookingChart,
  lookups: readonly Lookup[],
  cluster: LiveCluster,
): Promise<Analysis> {
  const { release } = chart;
  try {
    if (await cluster.exists()) return await analyseLive(chart, cluster);
  } catch (cause) {
    if (!KeelsonError.is(cause) || cause.code !== "KEELSON_API_UNAVAILABLE") throw cause;
    const offline = await analyseOffline(chart);
    if (!KeelsonError.is(offline) && (cluster.isPreview || unexplainedLookups(offline).length === 0))
      return { ...offline, unreachable: cluster.name };
    throw new KeelsonError(
      cause.code,
      `Cannot render chart "${release.path}": it calls lookup for ${listLookups(lookups)}, and cluster "${cluster.name}" is unreachable`,
      { fix: `Run the command again when the cluster is reachable. ${cause.message}`, cause },
    );
  }
  const offline = await analyseOffline(chart);
  if (KeelsonError.is(offline)) throw withoutAnswers(offline, lookups);
  return offline;
}

/** Adds to a chart's error that its calls have found nothing. */
export function withoutAnswers(error: KeelsonError, lookups: readonly Lookup[]): KeelsonError {
  if (lookups.length === 0) return error;
  return new KeelsonError(error.code, error.message, {
    fix: `${error.fix}. The chart calls lookup for ${listLookups(lookups)}, which finds something only when a Workload deploys it to a cluster that exists`,
  });
}

/** Identifies a release without rendering it. */
export function identityOf({ helm, source, path, name, namespace }: Release): PendingChart["unrendered"] {
  const metadata = withTemporaryFolder((folder) =>
    helm({
      action: `read chart "${path}"`,
      args: ["show", "chart", source.pathIn(folder)],
      fix: "Correct its Chart.yaml",
    }),
  );
  return { id: `${namespace}/${name}`, chart: /^name: "?(.*?)"?$/mu.exec(metadata)?.[1] ?? "" };
}
