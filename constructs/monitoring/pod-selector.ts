import { ApiObject, Chart } from "cdk8s";
import type { Construct } from "constructs";

/** The characters of the suffixes that Kubernetes generates. They have no vowels, so they rarely match a word. */
const generated = "bcdfghjklmnpqrstvwxz2456789";
const random = `[${generated}]{5}`;
/** Kubernetes cuts a generated name to this length before it appends five random characters. */
const longestPrefix = 58;
/** Flagger's `-primary` and a ReplicaSet's hash, with their hyphens. */
const longestInfix = 20;

/** What each kind of controller appends to its own name to name a pod. */
const suffixes: Readonly<Record<string, string>> = {
  Deployment: `(-primary)?-[${generated}]{6,10}-${random}`,
  StatefulSet: "-[0-9]+",
  DaemonSet: `-${random}`,
  Job: `(-[0-9]+)?-${random}`,
  CronJob: `-[0-9]{8}(-[0-9]+)?-${random}`,
  SparkApplication: "-(driver|[0-9a-f]+-exec-[0-9]+)",
  FlinkDeployment: `-([${generated}]{6,10}-${random}|taskmanager-[0-9]+-[0-9]+)`,
};
const apiGroups = ["apps", "batch", "sparkoperator.k8s.io", "flink.apache.org"];
const kindsWithWholeNames = ["StatefulSet", "SparkApplication", "FlinkDeployment"];

/**
 * PromQL label matchers for the pods of the controllers in a scope, or undefined if it has none. Pods are selected by
 * name, because `namespace` and `pod` are the only labels that an app's own series share with the kubelet's.
 */
export function podSelector(scope: Construct): string | undefined {
  const { namespace = "" } = Chart.of(scope);
  const patterns = scope.node
    .findAll()
    .filter((each) => ApiObject.isApiObject(each))
    .filter(({ apiGroup, metadata }) => apiGroups.includes(apiGroup) && metadata.namespace === namespace)
    .flatMap(({ kind, name }) => patternOf(kind, name) ?? []);
  return patterns.length === 0 ? undefined : `namespace="${namespace}",pod=~"${patterns.join("|")}"`;
}

function patternOf(kind: string, name: string): string | undefined {
  const suffix = suffixes[kind];
  if (suffix === undefined) return undefined;
  const mayBeCut = !kindsWithWholeNames.includes(kind) && name.length + longestInfix > longestPrefix;
  const prefix = (mayBeCut ? name.slice(0, longestPrefix) : name).replaceAll(".", "[.]");
  return mayBeCut ? `${prefix}(-p[a-z]*)?[-0-9${generated}]{5,}` : `${prefix}${suffix}`;
}
