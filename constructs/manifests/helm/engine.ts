/** What a deployment engine does for a `HelmChart`, which cannot wait for a value or remember one by itself. */
import type { IConstruct } from "constructs";
import type { Manifest } from "../../core/manifest.ts";
import type { Late } from "../../values/late.ts";

/** The services of a deployment engine for the charts of one app on one cluster. */
export interface ChartEngine {
  /** Prepares a tool and returns its path. It is called only if the PATH has no suitable one. */
  readonly prepareTool: (name: "helm" | "kubectl" | "sops") => string;
  /** The folder that keeps downloaded charts between runs. */
  readonly cacheFolder: string;
  /** Deterministic renders by their inputs. The clusters of one app share this map. */
  readonly renders: Map<string, unknown>;
  /** Opens the renders that earlier runs have kept. @default - none are kept */
  readonly openRenderCache?: (() => RenderCache | undefined) | undefined;
  /** Whether it creates a hook only when its phase has come, which includes the delete hooks. */
  readonly runsHooksByPhase: boolean;
  /** Returns a late value for each open field of a chart, by the field's ID. */
  readonly complete: (chart: OpenChart) => ReadonlyMap<string, Late<unknown>>;
  /** Takes a function that waits for helm and adds a chart's objects, and calls it before the app is used. @default - the constructor waits */
  readonly postpone?: ((complete: () => void) => void) | undefined;
  /** Takes a chart that calls `lookup`, and finishes it before the app is used. @default - no cluster can answer */
  readonly defer?: ((chart: PendingChart) => void) | undefined;
}

/** Keeps texts between runs, and may lose any of them. Keys and texts may hold secrets. */
export interface RenderCache {
  read(key: string): string | undefined;
  write(key: string, text: string): void;
}

/** A chart whose objects are provisional. */
export interface PendingChart {
  /** If it has no objects so far: its release as `<namespace>/<name>`, and the chart's name. */
  readonly unrendered: { readonly id: string; readonly chart: string } | undefined;
  /** Gives the chart its final objects and findings. */
  readonly finish: (cluster: LiveCluster) => Promise<void>;
}

/** Reads the cluster of a chart. Its methods reject with KEELSON_API_UNAVAILABLE if that is unreachable. */
export interface LiveCluster {
  readonly name: string;
  /** Whether nothing will be applied that this run renders. */
  readonly isPreview: boolean;
  /** False in a preview that creates the cluster, or does not know the route to it. */
  readonly exists: () => Promise<boolean>;
  /** Sends a GET request for each path. */
  readonly get: (paths: readonly string[]) => Promise<ReadonlyMap<string, ApiAnswer>>;
  /** Those of these objects that exist, and that would not outlast their chart. */
  readonly findRemovable: (objects: readonly OpenField["object"][]) => Promise<readonly Manifest[]>;
  /** Waits for late values. Undefined if a preview does not know them. */
  readonly resolve: (values: readonly Late<unknown>[]) => Promise<readonly unknown[] | undefined>;
}

/** A response of an API server. */
export interface ApiAnswer {
  readonly status: number;
  readonly body?: object;
}

/** A chart with fields whose values are known only during deployment. */
export interface OpenChart {
  /** The construct's path. */
  readonly path: string;
  readonly lateValues: readonly Late<unknown>[];
  readonly fields: readonly OpenField[];
  /** A digest of the chart's plain values and values files. */
  readonly valuesDigest: string;
  /** A digest of the fixed fields in the Secrets and ConfigMaps that also have generated ones. */
  readonly configDigest: string;
  /** The first `sample` that is never kept on disk. Earlier ones may only confirm a generated value. */
  readonly freshSample: number;
  /**
   * Renders the chart with the resolved late values, and returns the value of each open field by its ID. Another
   * `sample` has other generated values.
   */
  readonly render: (resolved: readonly unknown[], sample?: number) => Promise<ReadonlyMap<string, unknown>>;
}

/** A field that depends on a late value or a looked-up Secret, or that differs between two renders. */
export interface OpenField {
  /** For example `Secret/db:data.password`. */
  readonly id: string;
  readonly object: {
    readonly apiVersion: string;
    readonly kind: string;
    readonly metadata: { readonly name: string; readonly namespace: string };
  };
  readonly path: readonly (string | number)[];
  readonly isGenerated: boolean;
  /** Whether it is an annotation that holds a hash. */
  readonly isChecksum: boolean;
  /** Whether it depends on a `lateSecret` or a looked-up Secret. */
  readonly usesSecret: boolean;
  /** The field's entries in the chart's `regenerate` property. */
  readonly generation: string;
  /** Finds the field's value in the object as the cluster has it. */
  readonly valueIn: (live: object) => unknown;
}

const engineMark = Symbol.for("keelson.chart-engine");

/** Sets the engine for the charts in a scope. */
export function useChartEngine(scope: IConstruct, engine: ChartEngine): void {
  Object.defineProperty(scope, engineMark, { value: engine });
}

/** The engine of the nearest scope that has one. */
export function chartEngineOf(construct: IConstruct): ChartEngine | undefined {
  const scopes = construct.node.scopes as readonly { [engineMark]?: ChartEngine }[];
  return scopes.findLast((scope) => engineMark in scope)?.[engineMark];
}
