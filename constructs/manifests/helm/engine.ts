/** What a deployment engine does for a `HelmChart`, which cannot wait for a value or remember one by itself. */
import type { IConstruct } from "constructs";
import type { Late } from "../../values/late.ts";

/** The services of a deployment engine for the charts of one app on one cluster. */
export interface ChartEngine {
  /** Prepares a tool and returns its path. It is called only if the PATH has no suitable one. */
  readonly prepareTool: (name: "helm" | "kubectl") => string;
  /** The folder that keeps downloaded charts between runs. */
  readonly cacheFolder: string;
  /** Deterministic renders by their inputs. The clusters of one app share this map. */
  readonly renders: Map<string, unknown>;
  /** Whether it creates a hook only when its phase has come, which includes the delete hooks. */
  readonly runsHooksByPhase: boolean;
  /** Returns a late value for each open field of a chart, by the field's ID. */
  readonly complete: (chart: OpenChart) => ReadonlyMap<string, Late<unknown>>;
}

/** A chart with fields whose values are known only during deployment. */
export interface OpenChart {
  /** The construct's path. */
  readonly path: string;
  readonly lateValues: readonly Late<unknown>[];
  readonly fields: readonly OpenField[];
  /** A digest of the chart's plain values. */
  readonly valuesDigest: string;
  /** A digest of the fixed fields in the Secrets and ConfigMaps that also have generated ones. */
  readonly configDigest: string;
  /** Renders the chart with the resolved late values, and returns the value of each open field by its ID. */
  readonly render: (resolved: readonly unknown[]) => ReadonlyMap<string, unknown>;
}

/** A field that depends on a late value, or that differs between two renders. */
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
  /** Whether it depends on a `lateSecret`. */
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
