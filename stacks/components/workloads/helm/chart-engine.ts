import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import type {
  ChartEngine,
  OpenChart,
  PendingChart,
  RenderCache,
} from "../../../../constructs/manifests/helm/engine.ts";
import { type Late, lateValue } from "../../../../constructs/values/late.ts";
import { text } from "../../../../internal/kube/model/fields.ts";
import { collectedNeeds } from "../../../../internal/toolchain/air-gap/needs.ts";
import { prepareToolNow } from "../../../../internal/toolchain/on-demand.ts";
import { cacheDirectory } from "../../../../internal/toolchain/settings.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import type { LateValues } from "../../../rendering/late-values.ts";
import { currentRun, isMocked } from "../../../pulumi-internals/current-run.ts";
import { engineLog } from "../../../pulumi-internals/engine-log.ts";
import { readStackStateSync } from "../../../pulumi-internals/stack-state-sync.ts";
import { type FieldValues, generatedValues } from "./generated-secrets.ts";
import { RenderFolder } from "./render-cache.ts";

/** Where the charts of an app are deployed. */
export interface ChartTarget extends Pick<ChartEngine, "renders" | "runsHooksByPhase" | "postpone"> {
  readonly workload: string;
  readonly cluster: Cluster;
  readonly late: LateValues;
  readonly parent: pulumi.Resource;
  /** Receives the charts that wait for the cluster's answers to `lookup`. */
  readonly pending: PendingChart[];
}

/** Completes the charts of one app on one cluster with Pulumi. */
export function chartEngine(target: ChartTarget): ChartEngine {
  // Neither mocks nor `keelson bundle create` may contact a cluster, and both expect a finished Workload from its constructor.
  const isDeployed = !isMocked() && collectedNeeds() === undefined;
  return {
    prepareTool: (name) => (tools[name] ??= prepareToolNow(name)),
    cacheFolder: join(cacheDirectory(), "charts"),
    renders: target.renders,
    openRenderCache: () => renderCacheOf(target.workload),
    runsHooksByPhase: target.runsHooksByPhase,
    complete: (chart) => complete(chart, target),
    postpone: isDeployed ? target.postpone : undefined,
    defer: isDeployed ? (chart) => void target.pending.push(chart) : undefined,
  };
}

const tools: Partial<Record<string, string>> = {};
const caches = new WeakMap<object, Map<string, RenderCache>>();

/** A constructor cannot wait for a secret, so it is the key of a history in the state. A new stack has none. */
function renderCacheOf(workload: string): RenderCache | undefined {
  const sets = readStackStateSync().filter(({ outputs }) => text(outputs, "historyKey") !== "");
  const own = sets.filter(({ name }) => name.endsWith(`/${workload}`));
  const [secret] = (own.length > 0 ? own : sets).map(({ outputs }) => text(outputs, "historyKey")).sort();
  if (secret === undefined) return undefined;
  const known = caches.get(currentRun()) ?? new Map<string, RenderCache>();
  const onProblem = (message: string): void => void engineLog.warn(message);
  const cache =
    known.get(secret) ?? new RenderFolder({ folder: join(cacheDirectory(), "renders"), secret, onProblem });
  caches.set(currentRun(), known.set(secret, cache));
  return cache;
}

function complete(
  chart: OpenChart,
  { cluster, late, parent }: ChartTarget,
): ReadonlyMap<string, Late<unknown>> {
  const resolved: pulumi.Output<readonly unknown[]> = pulumi.all(
    chart.lateValues.map((value) => late.outputOf(value)),
  );
  const values: pulumi.Output<FieldValues> = chart.fields.some(({ isGenerated }) => isGenerated)
    ? generatedValues(chart, resolved, cluster, parent)
    : resolved.apply(async (given) => Object.fromEntries(await chart.render(given)));
  return new Map(
    chart.fields.map(({ id, isGenerated, isChecksum, usesSecret }) => {
      const value = values.apply((all) => all[id]);
      // The checksum of random values reveals nothing, and a secret would hide the pod's annotations in previews.
      const isSecret = isGenerated ? !isChecksum : usesSecret;
      return [id, isSecret ? late.conceal(value) : lateValue(pulumi.unsecret(value), { secret: false })];
    }),
  );
}
