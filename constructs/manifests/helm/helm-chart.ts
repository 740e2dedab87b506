import { type ApiObject, Chart } from "cdk8s";
import { Construct } from "constructs";
import { reportDraft } from "../../checks/findings.ts";
import { Draft } from "../../core/draft.ts";
import type { Manifest } from "../../core/manifest.ts";
import { profileOf } from "../../core/profile.ts";
import { addObjects } from "../add-objects.ts";
import { analyse, type Analysis } from "./analysis.ts";
import { apiVersionsAt } from "./api-versions.ts";
import { openChart } from "./chart-source.ts";
import { reportDifferences } from "./differences.ts";
import { type ChartEngine, chartEngineOf } from "./engine.ts";
import { listIds, withValue } from "./fields.ts";
import { type ChartInputs, describeOpenChart } from "./open-chart.ts";
import { checkProps, type HelmChartProps } from "./props.ts";
import { findHelm } from "./run-helm.ts";
import { type ChartObject, isFromCrdsFolder, phasesOf, type Release } from "./template.ts";
import { findLateInputs } from "./values.ts";

/**
 * The objects of a Helm chart, rendered by `helm` for the namespace and the cluster profile of its scope.
 *
 * @example
 * new HelmChart(chart, "podinfo", {
 *   repo: "https://stefanprodan.github.io/podinfo",
 *   chart: "podinfo",
 *   version: "6.9.2",
 *   values: { replicaCount: 2 },
 * });
 * @throws KeelsonError if helm is missing, or if the chart cannot be downloaded, verified or rendered
 */
export class HelmChart extends Construct {
  /** The chart's objects, including the hooks that can run. Empty if the input is invalid. */
  readonly objects: readonly ApiObject[];

  constructor(scope: Construct, id: string, props: HelmChartProps) {
    super(scope, id);
    const draft = new Draft(this, Array.isArray(props.allow) ? props.allow : []);
    checkProps(draft, id, props);
    this.objects = draft.hasErrors ? [] : addObjects(this, this.#render(draft, props));
    reportDraft(this, draft);
  }

  #render(draft: Draft, props: HelmChartProps): readonly Manifest[] {
    const engine = chartEngineOf(this);
    const { values = {}, regenerate = {} } = props;
    const inputs = { values, regenerate, late: findLateInputs(draft, values) };
    for (const { name } of engine === undefined ? inputs.late : []) {
      draft.report("late-outside-stack", name, {
        message: "a late value is known only when Pulumi deploys the app",
        fix: "Pass a plain value, or deploy the chart with a Workload from keelson/stacks",
      });
    }
    if (draft.hasErrors) return [];
    const analysis = analyseOnce(this.#release(props, engine), inputs, engine);
    reportProblems(draft, analysis, engine);
    const open = describeOpenChart(draft, analysis, inputs);
    if (draft.findings.some(({ severity }) => severity === "error")) return [];
    const manifests = new Map<Manifest, Manifest>(
      analysis.objects.map(({ manifest }) => [manifest, manifest]),
    );
    for (const [id, late] of open.fields.length === 0 ? [] : (engine?.complete(open) ?? [])) {
      const field = analysis.fields.get(id);
      if (field !== undefined)
        manifests.set(field.manifest, withValue(manifests.get(field.manifest), field.path, late) as Manifest);
    }
    return analysis.objects.map((object) =>
      asPartOf(analysis.release, object, manifests.get(object.manifest) ?? object.manifest),
    );
  }

  #release(props: HelmChartProps, engine: ChartEngine | undefined): Release {
    const helm = findHelm(engine);
    return {
      helm,
      source: openChart(props, helm, engine?.cacheFolder),
      path: this.node.path,
      name: props.releaseName ?? this.node.id,
      namespace: props.namespace ?? Chart.of(this).namespace ?? "default",
      kubernetes: profileOf(this).kubernetes,
      apiVersions: [...new Set([...apiVersionsAt(this), ...(props.apiVersions ?? [])])],
      skipCrds: props.skipCrds ?? false,
      isRunByPhase: engine?.runsHooksByPhase ?? false,
      upgradeHooks: [],
    };
  }
}

/** Clusters share a render only if nothing in it is late or generated. */
function analyseOnce(
  release: Release,
  { values, late }: ChartInputs,
  engine: ChartEngine | undefined,
): Analysis {
  if (engine === undefined || late.length > 0) return analyse(release, values, late);
  const key = JSON.stringify([release, values]);
  const analysis = (engine.renders.get(key) as Analysis | undefined) ?? analyse(release, values, late);
  if (analysis.generated.size === 0) engine.renders.set(key, analysis);
  return analysis;
}

function reportProblems(draft: Draft, analysis: Analysis, engine: ChartEngine | undefined): void {
  if (analysis.objects.length === 0) {
    draft.report("invalid-value", "values", {
      message: "the chart renders no objects, so deploying it would delete all that it had",
      fix: "Check the values that enable the chart's templates. To uninstall the chart, remove the construct",
    });
  }
  if (engine === undefined && analysis.generated.size > 0) {
    draft.report("late-outside-stack", "values", {
      message: `the chart generates new values in every render for ${listIds([...analysis.generated])}`,
      fix: "Set them in the chart's values, or deploy the chart with a Workload from keelson/stacks, which keeps them",
    });
  }
  reportDifferences(draft, analysis);
}

/** Adds what `helm install` adds to an object. */
function asPartOf(
  { name, namespace, isRunByPhase }: Release,
  object: ChartObject,
  manifest: Manifest,
): Manifest {
  const { metadata } = manifest;
  const isCrd = isFromCrdsFolder(object);
  const annotations = {
    // Helm never deletes what a crds/ folder has installed.
    ...(isCrd && { "helm.sh/resource-policy": "keep" }),
    ...metadata?.annotations,
    // The same chart under another release name is a rename, in which delete hooks must not run.
    ...(isRunByPhase &&
      phasesOf(manifest) !== undefined && { "keelson.dev/chart": object.source.split("/")[0] ?? "" }),
    "meta.helm.sh/release-name": name,
    "meta.helm.sh/release-namespace": namespace,
  };
  const labels = !isCrd &&
    phasesOf(manifest) === undefined && {
      labels: { ...metadata?.labels, "app.kubernetes.io/managed-by": "Helm" },
    };
  return {
    ...manifest,
    metadata: { ...metadata, ...labels, namespace: metadata?.namespace || namespace, annotations },
  };
}
