import { exportedEntryPoints } from "./entry-points.ts";

/** Modules of the constructs that users cannot import, but other folders of keelson do. */
const internal = [
  "values/late",
  "values/json",
  "checks/patch-app",
  "manifests/helm/engine",
  "manifests/readers",
  "core/patch/merge-patch",
  "core/plain-object",
  "core/workload-namespace",
  "restore-guard",
  "networking/cluster-set/names",
  "core/ingress-class",
  "core/finding",
];

/** The modules of `constructs/` that have a file of their own in the package. */
export const constructEntryPoints: readonly string[] = [
  ...exportedEntryPoints.flatMap((name) => /^constructs\/(.+)/.exec(name)?.[1] ?? []),
  ...internal,
];
