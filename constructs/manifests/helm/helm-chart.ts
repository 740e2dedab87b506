import { type ApiObject, Chart } from "cdk8s";
import { Construct } from "constructs";
import { KeelsonError } from "../../../internal/errors.ts";
import { holdsSecretsAnnotation } from "../../../internal/names/annotations.ts";
import { reportDraft } from "../../checks/findings.ts";
import { Draft } from "../../core/draft.ts";
import type { Manifest } from "../../core/manifest.ts";
import { profileOf } from "../../core/profile.ts";
import { addObjects } from "../add-objects.ts";
import { analyse, type Analysis, outline, type Outline } from "./analysis.ts";
import { apiVersionsAt } from "./api-versions.ts";
import { openChart } from "./chart-source.ts";
import { isNewlyWritten } from "./chart-text.ts";
import { resultOf } from "./cluster-answers.ts";
import { analyseDeferred, identityOf, withoutAnswers } from "./deferred.ts";
import { reportDifferences } from "./differences.ts";
import { type ChartEngine, chartEngineOf, type PendingChart } from "./engine.ts";
import { listIds, withValue } from "./fields.ts";
import { withoutBlocking } from "./helm-thread.ts";
import { KeptRenders } from "./kept-renders.ts";
import type { LookingChart } from "./live-analysis.ts";
import { findLookups, type Lookup } from "./lookups.ts";
import { describeOpenChart, secretHolders } from "./open-chart.ts";
import { checkProps, type HelmChartProps } from "./props.ts";
import { verifyDecrypted } from "./real-values.ts";
import { isFromCrdsFolder, Renders } from "./renders.ts";
import { addProvisional } from "./replace-objects.ts";
import { findHelm } from "./run-helm.ts";
import { beforeChildrenAreUsed, startSideBySide } from "./side-by-side.ts";
import { type ChartObject, phasesOf, type Release } from "./template.ts";
import {
  type ChartInputs,
  copyValues,
  fillValues,
  findLateInputs,
  isDecrypted,
  knownValue,
  withPlaceholders,
} from "./values.ts";
import { readValuesFile, reportCiphertext, withDecrypted } from "./values-files.ts";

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
 * @throws KeelsonError if helm or a values file is missing, or if the chart cannot be downloaded, verified or rendered
 */
export class HelmChart extends Construct {
  #objects: readonly ApiObject[] = [];
  /** Set while helm runs beside the charts of other apps. */
  #awaitHelm: (() => void) | undefined;
  /** The findings about the rendered chart, which may come after the constructor has returned. */
  readonly #rendered = new Draft(this);

  constructor(scope: Construct, id: string, props: HelmChartProps) {
    super(scope, id);
    const draft = new Draft(this, props.allow);
    checkProps(draft, id, props);
    if (!draft.hasErrors) this.#render(draft, props);
    reportDraft(this, draft, () => this.#rendered.findings);
  }

  /**
   * The chart's objects, including the hooks that can run. Empty if the input is invalid. In a Workload's `app` function,
   * they are rendered as if `lookup` found nothing.
   */
  get objects(): readonly ApiObject[] {
    this.#awaitHelm?.();
    return this.#objects;
  }

  #render(draft: Draft, props: HelmChartProps): void {
    const engine = chartEngineOf(this);
    const { regenerate = {} } = props;
    const files = (props.valuesFiles ?? []).map((path) => readValuesFile(draft, path));
    reportCiphertext(draft, props.values ?? {}, files);
    const values = withDecrypted(props.values ?? {}, files, engine?.prepareTool);
    const late = findLateInputs(draft, values);
    for (const { name } of engine === undefined ? late : []) {
      draft.report("late-outside-stack", name, {
        message: "a late value is known only when Pulumi deploys the app",
        fix: "Pass a plain value, or deploy the chart with a Workload from keelson/stacks",
      });
    }
    if (draft.hasErrors) return;
    // The program may change its object before the last render.
    const inputs = { values: copyValues(values), regenerate, late };
    this.#start(this.#release(props, files, engine), inputs, engine);
  }

  #start(release: Release, inputs: ChartInputs, engine: ChartEngine | undefined): void {
    const work = (): Examined => examine(release, inputs, engine);
    if (engine?.postpone === undefined || isNewlyWritten(release.source)) {
      this.#add(work(), inputs, engine);
      return;
    }
    const started = startSideBySide(engine.renders, work);
    if (started.isDone()) {
      this.#add(started.result(), inputs, engine);
      return;
    }
    const complete = (): void => {
      if (this.#awaitHelm === undefined) return;
      // A chart keeps failing until the program has asked for its objects, so that it never passes for one without any.
      started.result();
      this.#awaitHelm();
    };
    const stopWatching = beforeChildrenAreUsed(this.node, complete);
    this.#awaitHelm = () => {
      this.#awaitHelm = undefined;
      stopWatching();
      this.#add(started.result(), inputs, engine);
    };
    engine.postpone(complete);
  }

  #add(examined: Examined, inputs: ChartInputs, engine: ChartEngine | undefined): void {
    if ("analysis" in examined)
      this.#objects = addObjects(this, this.#complete(examined.analysis, inputs, engine));
    else engine?.defer?.(this.#pending(examined.chart, examined.lookups, engine));
  }

  #pending(chart: LookingChart, lookups: readonly Lookup[], engine: ChartEngine): PendingChart {
    const { release, inputs, offline } = chart;
    const rendered = KeelsonError.is(offline) ? [] : offline.objects;
    const { objects, replace } = addProvisional(
      this,
      rendered.map((object) => asPartOf(release, object, object.manifest, false)),
    );
    this.#objects = objects;
    return {
      unrendered: KeelsonError.is(offline) ? identityOf(release) : undefined,
      finish: async (cluster) => {
        const analysis = await analyseDeferred(chart, lookups, cluster);
        await withoutBlocking(() => {
          verifyDecrypted(analysis, inputs);
        });
        this.#objects = replace(this.#complete(analysis, inputs, engine));
      },
    };
  }

  #complete(analysis: Analysis, inputs: ChartInputs, engine: ChartEngine | undefined): readonly Manifest[] {
    const draft = this.#rendered;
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
    const holders = secretHolders(analysis, open);
    return analysis.objects.map((object) =>
      asPartOf(
        analysis.release,
        object,
        manifests.get(object.manifest) ?? object.manifest,
        holders.has(object.manifest),
      ),
    );
  }

  #release(
    props: HelmChartProps,
    valuesFiles: Release["valuesFiles"],
    engine: ChartEngine | undefined,
  ): Release {
    const helm = findHelm(engine);
    const chart = { helm, source: openChart(props, helm, engine?.cacheFolder), path: this.node.path };
    return {
      ...chart,
      renders: new Renders(engine?.renders, KeptRenders.open(engine?.openRenderCache?.(), chart)),
      name: props.releaseName ?? this.node.id,
      namespace: props.namespace ?? Chart.of(this).namespace ?? "default",
      kubernetes: profileOf(this).kubernetes,
      apiVersions: [...new Set([...apiVersionsAt(this), ...(props.apiVersions ?? [])])],
      valuesFiles,
      skipCrds: props.skipCrds ?? false,
      isRunByPhase: engine?.runsHooksByPhase ?? false,
      upgradeHooks: [],
    };
  }
}

/** A chart is either analysed, or needs its cluster for that. */
type Examined =
  | { readonly analysis: Analysis }
  | { readonly chart: LookingChart; readonly lookups: readonly Lookup[] };

function examine(release: Release, inputs: ChartInputs, engine: ChartEngine | undefined): Examined {
  const { offline, lookups } = outlineOffline(release, inputs, engine);
  if (engine?.defer !== undefined && lookups.length > 0)
    return { chart: { release, inputs, offline }, lookups };
  const analysis = KeelsonError.is(offline) ? offline : resultOf(() => analyseOnce(release, inputs, engine));
  if (KeelsonError.is(analysis)) throw withoutAnswers(analysis, lookups);
  verifyDecrypted(analysis, inputs);
  return { analysis };
}

/** A chart may fail only because `lookup` has found nothing. */
function outlineOffline(
  release: Release,
  { values, late }: ChartInputs,
  engine: ChartEngine | undefined,
): { readonly offline: Outline | KeelsonError; readonly lookups: readonly Lookup[] } {
  const shared =
    late.length === 0 ? (engine?.renders.get(keyOf(release, values)) as Analysis | undefined) : undefined;
  const offline = shared ?? resultOf(() => outline(release, values, late));
  if (!KeelsonError.is(offline)) {
    const { lookups } = offline;
    return {
      offline,
      lookups: lookups.length > 0 ? lookups : decryptedLookups(offline.release, values, late),
    };
  }
  if (offline.code === "KEELSON_TIMEOUT") throw offline;
  const search = { isRenderable: false, checksSchema: false };
  return { offline, lookups: findLookups(release, withPlaceholders(values, late), search) };
}

/** The calls that only the values of encrypted files lead to. Their names may hold such a value, so they are left out. */
function decryptedLookups(release: Release, values: unknown, late: ChartInputs["late"]): readonly Lookup[] {
  if (!late.some(isDecrypted)) return [];
  const known = fillValues(values, late, late.map(knownValue));
  const lookups = findLookups(release, known, { isRenderable: false, checksSchema: false });
  return lookups.map(({ kind }) => ({ kind, namespace: "", name: "" }));
}

function keyOf(release: Release, values: unknown): string {
  return JSON.stringify([release, values]);
}

/** Clusters share a render only if nothing in it is late or generated. */
function analyseOnce(
  release: Release,
  { values, late }: ChartInputs,
  engine: ChartEngine | undefined,
): Analysis {
  if (engine === undefined || late.length > 0) return analyse(release, values, late);
  const key = keyOf(release, values);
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
  holdsSecrets: boolean,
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
    ...(holdsSecrets && { [holdsSecretsAnnotation]: "true" }),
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
