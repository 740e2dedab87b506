import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import { at, listAt, nameOf, namespaceOf, partAt } from "../../values/manifest-fields.ts";
import type { Rendered } from "../../core/rendered.ts";
import { type Amounts, amountsOf, formatAmount, times } from "../../../internal/kube/model/resources.ts";
import { boundsByNamespace, withLimitRangeDefaults } from "./limit-ranges.ts";
import { containersOf, podAmounts } from "../../../internal/kube/model/resources-of-pod.ts";
import { admitted, type AdmittedWorkload } from "../../capacity/admitted.ts";
import type { Workload } from "../../capacity/workloads.ts";

/** How much of a ResourceQuota one object uses. */
interface QuotaUsage {
  readonly owner: string;
  readonly amounts: Amounts;
}

/**
 * Reports ResourceQuotas that the namespace's volumes or pods can exceed, counting autoscaler maximums and rolling
 * update surge and injected containers. Also reports pods that lack a request or limit that a quota requires.
 */
export function findInQuotas(
  rendered: readonly Rendered[],
  workloads: readonly Workload[],
): readonly Finding[] {
  const quotas = rendered.filter(({ json }) => json["kind"] === "ResourceQuota");
  if (quotas.length === 0) return [];
  const boundsIn = boundsByNamespace(rendered);
  const all = admitted(rendered, workloads);
  return quotas.flatMap((quota) => {
    const namespace = namespaceOf(quota);
    // A scoped quota counts only some pods, so it is not checked.
    if (at(quota.json, "spec", "scopes") ?? at(quota.json, "spec", "scopeSelector")) return [];
    const hard = amountsOf(at(quota.json, "spec", "hard"));
    const own = all.filter((workload) => workload.namespace === namespace);
    const bounds = boundsIn(namespace);
    const fill = (
      container: Parameters<typeof withLimitRangeDefaults>[0],
    ): ReturnType<typeof withLimitRangeDefaults> => withLimitRangeDefaults(container, bounds);
    const shares = [
      ...own.map((workload) => podShare(workload, fill)),
      ...claimShares(rendered, own, namespace),
    ];
    return [
      ...[...hard].flatMap((bound) => findExceededQuota(quota, bound, shares)),
      ...own.flatMap((workload) => findMissingRequests(workload, quota, [...hard.keys()], fill)),
    ];
  });
}

type Fill = NonNullable<Parameters<typeof containersOf>[1]>;

function podShare(workload: AdmittedWorkload, fill: Fill): QuotaUsage {
  const amounts = new Map<string, number>([["pods", 1000]]);
  for (const [resource, amount] of podAmounts(workload.pod, "requests", fill)) {
    amounts.set(`requests.${resource}`, amount);
    if (["cpu", "memory", "ephemeral-storage"].includes(resource)) amounts.set(resource, amount);
  }
  for (const [resource, amount] of podAmounts(workload.pod, "limits", fill)) {
    amounts.set(`limits.${resource}`, amount);
  }
  const { maxPods, surge, kind, name } = workload;
  const count =
    surge > 0 ? `${maxPods} pods + ${surge} surge` : `${maxPods} ${maxPods === 1 ? "pod" : "pods"}`;
  const sidecars = containersOf(workload.pod).init.filter((each) => workload.added.has(each.name));
  const added = sidecars.map((each) => `, with the injected ${each.name}`).join("");
  return { owner: `${kind} "${name}" (${count}${added})`, amounts: times(amounts, maxPods + surge) };
}

function claimShares(
  rendered: readonly Rendered[],
  workloads: readonly Workload[],
  namespace: string,
): readonly QuotaUsage[] {
  const single = rendered
    .filter((each) => each.json["kind"] === "PersistentVolumeClaim" && namespaceOf(each) === namespace)
    .map((claim) => ({
      owner: `PersistentVolumeClaim "${nameOf(claim)}"`,
      amounts: claimAmounts(claim.json),
    }));
  const templates = workloads.flatMap(({ rendered: { json }, name, maxPods }) =>
    listAt(json, "spec", "volumeClaimTemplates").map((template) => ({
      owner: `volume claim template "${String(at(template, "metadata", "name"))}" of "${name}" (${maxPods} pods)`,
      amounts: times(claimAmounts(template), maxPods),
    })),
  );
  const databases = workloads
    .filter(({ kind }) => kind === "Cluster")
    .map(({ rendered: { json }, name, maxPods }) => {
      const { size: storage, storageClass: storageClassName } = partAt(json, "spec", "storage");
      const claim = { spec: { storageClassName, resources: { requests: { storage } } } };
      return { owner: `Cluster "${name}" (${maxPods} pods)`, amounts: times(claimAmounts(claim), maxPods) };
    });
  return [...single, ...templates, ...databases];
}

function claimAmounts(claim: unknown): Amounts {
  const storage = amountsOf(at(claim, "spec", "resources", "requests")).get("storage") ?? 0;
  const storageClass = at(claim, "spec", "storageClassName");
  const own = [
    ["requests.storage", storage],
    ["persistentvolumeclaims", 1000],
  ] as const;
  const prefix = `${String(storageClass)}.storageclass.storage.k8s.io/`;
  const ofClass =
    typeof storageClass === "string" ? own.map(([name, amount]) => [prefix + name, amount] as const) : [];
  return new Map([...own, ...ofClass]);
}

function findExceededQuota(
  quota: Rendered,
  [resource, bound]: readonly [string, number],
  shares: readonly QuotaUsage[],
): readonly Finding[] {
  const consumers = shares
    .map(({ owner, amounts }) => ({ owner, amount: amounts.get(resource) ?? 0 }))
    .filter(({ amount }) => amount > 0)
    .toSorted((a, b) => b.amount - a.amount);
  const total = consumers.reduce((whole, { amount }) => whole + amount, 0);
  if (total <= bound) return [];
  const [wanted, allowed, over] = [total, bound, total - bound].map((amount) =>
    formatAmount(resource, amount),
  );
  const list = consumers
    .slice(0, 3)
    .map(({ owner, amount }) => `${owner} uses ${formatAmount(resource, amount)}`);
  const rest = consumers.length > 3 ? `, and ${consumers.length - 3} more` : "";
  return [
    findAt(quota.object, "quota-exceeded", `spec.hard.${resource}`, {
      message: `namespace "${namespaceOf(quota)}" can use up to ${String(wanted)}, which exceeds its ResourceQuota of ${String(allowed)} by ${String(over)}: ${list.join(", ")}${rest}`,
      fix: `Raise the quota to ${String(wanted)}, or reduce the replicas or resource requests`,
    }),
  ];
}

/** The API server rejects a pod that lacks a request or limit that the quota tracks. */
function findMissingRequests(
  workload: AdmittedWorkload,
  quota: Rendered,
  counted: readonly string[],
  fill: Fill,
): readonly Finding[] {
  const { init, main } = containersOf(workload.pod, fill);
  const kinds = counted.flatMap((name) => {
    if (/^(cpu|memory)$/.test(name)) return [["requests", name] as const];
    const [, of, resource] = /^(requests|limits)\.(cpu|memory|ephemeral-storage)$/.exec(name) ?? [];
    return of === undefined || resource === undefined
      ? []
      : [[of === "limits" ? of : "requests", resource] as const];
  });
  const bySource = Map.groupBy([...init, ...main], ({ name }) => workload.added.get(name));
  return [...bySource].flatMap(([source, containers]) => {
    const missing = kinds.filter(([of, resource]) => containers.some((each) => !each[of].has(resource)));
    if (missing.length === 0) return [];
    const names = missing.map(([of, resource]) => `${of}.${resource}`).join(", ");
    const who = source ? `container "${containers[0]?.name ?? ""}"` : "a container";
    const { fieldPath = `${workload.path}.containers`, fix = "Set it in every container's resources" } =
      source ?? {};
    return [
      findAt(workload.rendered.object, "request-missing", fieldPath, {
        message: `ResourceQuota "${nameOf(quota)}" requires ${names}, but ${who} does not set it, so the API server will reject the pods`,
        fix: `${fix}, or add a LimitRange with defaults to the namespace`,
      }),
    ];
  });
}
