import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import { at, listAt, nameOf, namespaceOf } from "../../values/manifest-fields.ts";
import type { Rendered } from "../../core/rendered.ts";
import { type Amounts, amountsOf, formatAmount } from "../../../internal/kube/model/resources.ts";
import { type Bounds, boundsByNamespace, withLimitRangeDefaults } from "./limit-ranges.ts";
import {
  containersOf,
  type LooseContainer,
  podAmounts,
} from "../../../internal/kube/model/resources-of-pod.ts";
import { admitted, type AdmittedWorkload } from "../../capacity/admitted.ts";
import type { Workload } from "../../capacity/workloads.ts";

/** Reports pods and claims that violate a LimitRange in their namespace. */
export function findInLimits(
  rendered: readonly Rendered[],
  workloads: readonly Workload[],
): readonly Finding[] {
  if (!rendered.some(({ json }) => json["kind"] === "LimitRange")) return [];
  const boundsIn = boundsByNamespace(rendered);
  return [
    ...admitted(rendered, workloads).flatMap((workload) =>
      inWorkload(workload, boundsIn(workload.namespace)),
    ),
    ...rendered.flatMap((each) => inClaims(each, boundsIn(namespaceOf(each)))),
  ];
}

function inWorkload(workload: AdmittedWorkload, bounds: readonly Bounds[]): readonly Finding[] {
  if (bounds.length === 0) return [];
  const { init, main } = containersOf(workload.pod, (container) => withLimitRangeDefaults(container, bounds));
  const find = (fieldPath: string, message: string, remedy = fix): Finding =>
    findAt(workload.rendered.object, "limits-violated", fieldPath, { message, fix: remedy });
  const ofContainers = (
    [
      ["initContainers", init],
      ["containers", main],
    ] as const
  ).flatMap(([list, containers]) =>
    containers.flatMap((container) => {
      const source = workload.added.get(container.name);
      const index = containers.filter(({ name }) => !workload.added.has(name)).indexOf(container);
      const path = source?.fieldPath ?? `${workload.path}.${list}.${index}.resources`;
      return problemsOf(container, bounds).map((message) =>
        find(
          path,
          `container "${container.name}" ${message}`,
          source && `${source.fix}, or change the LimitRange`,
        ),
      );
    }),
  );
  const whole: LooseContainer = {
    name: workload.name,
    restartPolicy: undefined,
    requests: podAmounts(workload.pod, "requests", (container) => withLimitRangeDefaults(container, bounds)),
    limits: podAmounts(workload.pod, "limits", (container) => withLimitRangeDefaults(container, bounds)),
  };
  const ofPod = bounds
    .filter(({ type }) => type === "Pod")
    .flatMap((each) => violationsOf(whole, each).map((message) => find(workload.path, `the pod ${message}`)));
  return [...ofContainers, ...ofPod];
}

const fix = "Change the resources to fit the LimitRange, or change the LimitRange";

function problemsOf(container: LooseContainer, bounds: readonly Bounds[]): readonly string[] {
  const own = bounds.filter(({ type }) => type === "Container");
  // The API server applies a default limit even if it is below the container's request.
  const crossed = [...container.requests].flatMap(([resource, request]) => {
    const limit = container.limits.get(resource);
    if (limit === undefined || request <= limit) return [];
    const source = own.find(({ defaultLimit }) => defaultLimit.get(resource) === limit)?.owner ?? "";
    return [
      `requests ${formatAmount(resource, request)} of ${resource}, which exceeds the default limit of ${formatAmount(resource, limit)} from LimitRange "${source}"`,
    ];
  });
  return [...crossed, ...own.flatMap((each) => violationsOf(container, each))];
}

function violationsOf(
  { requests, limits }: LooseContainer,
  { owner, min, max, ratio }: Bounds,
): readonly string[] {
  const low = [...min].flatMap(([resource, least]) => {
    const amount = requests.get(resource) ?? 0;
    return amount < least
      ? [
          `requests ${formatAmount(resource, amount)} of ${resource}, which is below the minimum of ${formatAmount(resource, least)} in LimitRange "${owner}"`,
        ]
      : [];
  });
  const high = [...max].flatMap(([resource, most]) => {
    const amount = larger(limits, requests, resource);
    if (amount === undefined)
      return [
        `has no ${resource} limit, but LimitRange "${owner}" requires one of at most ${formatAmount(resource, most)}`,
      ];
    return amount > most
      ? [
          `has a request or limit of ${formatAmount(resource, amount)} of ${resource}, which exceeds the maximum of ${formatAmount(resource, most)} in LimitRange "${owner}"`,
        ]
      : [];
  });
  const wide = [...ratio].flatMap(([resource, most]) => {
    const [limit, request] = [limits.get(resource), requests.get(resource)];
    if (limit === undefined || !request || (limit / request) * 1000 <= most) return [];
    return [
      `has a ${resource} limit of ${limit / request} times its request, which exceeds the maxLimitRequestRatio of ${most / 1000} in LimitRange "${owner}"`,
    ];
  });
  return [...low, ...high, ...wide];
}

function larger(limits: Amounts, requests: Amounts, resource: string): number | undefined {
  const amounts = [limits.get(resource), requests.get(resource)].filter((amount) => amount !== undefined);
  return amounts.length === 0 ? undefined : Math.max(...amounts);
}

function inClaims(rendered: Rendered, bounds: readonly Bounds[]): readonly Finding[] {
  const own = bounds.filter(({ type }) => type === "PersistentVolumeClaim");
  const path = "spec.resources.requests";
  const claims: readonly (readonly [string, string, unknown])[] =
    rendered.json["kind"] === "PersistentVolumeClaim"
      ? [[nameOf(rendered), path, rendered.json]]
      : listAt(rendered.json, "spec", "volumeClaimTemplates").map(
          (template, index) =>
            [
              String(at(template, "metadata", "name")),
              `spec.volumeClaimTemplates.${index}.${path}`,
              template,
            ] as const,
        );
  return claims.flatMap(([name, fieldPath, json]) => {
    const requests = amountsOf(at(json, "spec", "resources", "requests"));
    const claim = { name, restartPolicy: undefined, requests, limits: requests };
    return own.flatMap((each) =>
      violationsOf(claim, each).map((message) =>
        findAt(rendered.object, "limits-violated", `${fieldPath}.storage`, {
          message: `PersistentVolumeClaim "${name}" ${message}`,
          fix,
        }),
      ),
    );
  });
}
