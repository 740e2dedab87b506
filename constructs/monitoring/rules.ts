import { Chart } from "cdk8s";
import type { Construct } from "constructs";
import type { Draft } from "../core/draft.ts";
import { allow } from "../core/exceptions.ts";
import type { Identity } from "../core/identity.ts";
import { PatchedObject } from "../core/manifest.ts";
import { profileOf } from "../core/profile.ts";
import { loadedConfigMap } from "./config-map.ts";

/** A Prometheus recording or alerting rule. */
export interface Rule {
  readonly record?: string;
  readonly alert?: string;
  readonly expr: string;
  readonly for?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** Whether the cluster can evaluate the rules of the property at `fieldPath`. If not, reports why. */
export function canEvaluateRules(draft: Draft, construct: Construct, fieldPath: string): boolean {
  const { monitoring } = profileOf(construct);
  if (monitoring === undefined) {
    draft.report("part-missing", fieldPath, {
      message: "no alert will fire, because the cluster profile has no monitoring",
      fix: 'Add monitoring to the cluster\'s platform. For your own Prometheus Operator, call useProfile(app, { kubernetes: "1.35", monitoring: { namespace: "monitoring", labels: {} } })',
    });
    return false;
  }
  if (monitoring.finds === "annotations" && monitoring.loadsConfigMaps !== true) {
    draft.report("part-missing", fieldPath, {
      message: "no alert will fire, because the cluster's Prometheus loads no rules from applications",
      fix: "Use the monitoring add-on or the Prometheus Operator. If the cluster has the add-on, update the stack that installs it",
    });
    return false;
  }
  return hasNamespace(draft, construct, fieldPath);
}

/** Whether the construct's chart has a namespace, which queries need to select its series. If not, reports that. */
export function hasNamespace(draft: Draft, construct: Construct, fieldPath: string): boolean {
  if (Chart.of(construct).namespace !== undefined) return true;
  draft.report("invalid-value", fieldPath, {
    message: "the queries select series by namespace, but the chart has none",
    fix: 'Set a namespace on the chart, as in new Chart(app, "shop", { namespace: "shop" })',
  });
  return false;
}

/**
 * Adds a rule group as the object `<name>-<id>`: a ConfigMap for the monitoring add-on, or else a PrometheusRule. Check
 * `canEvaluateRules` first.
 */
export function addRules(
  scope: Construct,
  id: string,
  owner: Pick<Identity, "name" | "labels">,
  rules: readonly Rule[],
): void {
  const { monitoring } = profileOf(scope);
  const name = `${owner.name}-${id}`;
  const spec = { groups: [{ name: `${Chart.of(scope).namespace ?? ""}/${name}`, rules }] };
  if (monitoring?.loadsConfigMaps === true) {
    new PatchedObject(scope, id, () => loadedConfigMap({ ...owner, name }, "rules", spec), []);
    return;
  }
  const metadata = { name, labels: { ...owner.labels, ...monitoring?.labels } };
  const manifest = { apiVersion: "monitoring.coreos.com/v1", kind: "PrometheusRule", metadata, spec };
  const { object } = new PatchedObject(scope, id, () => manifest, []);
  allow(object, { code: "unchecked-kind", reason: "keelson's tests validate this object against its CRD" });
}
