// The objects that decide where an app's traffic goes.
import type { KubeApi } from "../../../internal/kube/api.ts";
import { hasStatus } from "../../../internal/kube/errors.ts";
import { integer, itemsAt, text, valueAt } from "../../../internal/kube/model/fields.ts";
import * as kinds from "../../../internal/kube/model/kinds.ts";
import { selects } from "../../../internal/kube/model/label-selector.ts";
import { groupOf } from "../../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { referencedNames } from "../../../internal/kube/model/pod-config.ts";
import { hasEnded } from "../../../internal/kube/model/pod-state.ts";
import { podTemplateIn } from "../../../internal/kube/model/pod-template.ts";
import type { Member } from "../members.ts";

export interface Snapshot {
  /** What the apps and add-ons declare. */
  readonly members: readonly Member[];
  readonly services: readonly kinds.Service[];
  readonly slices: readonly KubeObject[];
  /** Without those that have ended or are stopping. */
  readonly pods: readonly kinds.Pod[];
  readonly policies: readonly KubeObject[];
  readonly namespaces: readonly KubeObject[];
  readonly gateways: readonly KubeObject[];
  /** All HTTPRoutes and Ingresses. */
  readonly routes: readonly KubeObject[];
  /** Those from which the workloads take variables. */
  readonly configMaps: readonly kinds.ConfigMap[];
}

export type ServicePort = NonNullable<NonNullable<kinds.Service["spec"]>["ports"]>[number];

/** Where a port of a Service sends connections. */
export interface Endpoint {
  readonly address: string;
  readonly port: number;
  /** @default - it is no pod */
  readonly pod?: kinds.Pod | undefined;
}

export async function readSnapshot(api: KubeApi, members: readonly Member[]): Promise<Snapshot> {
  const ifServed = (kind: kinds.Kind): Promise<readonly KubeObject[]> =>
    api.list(kind).catch((error: unknown) => {
      if (hasStatus(error, 404)) return [];
      throw error;
    });
  const [services, pods, configMaps, slices, policies, namespaces, gateways, httpRoutes, ingresses] =
    await Promise.all([
      api.list(kinds.Service),
      readPods(api),
      readConfigMaps(api, members),
      ifServed(kinds.EndpointSlice),
      api.list(kinds.NetworkPolicy),
      api.list(kinds.Namespace),
      ifServed(kinds.Gateway),
      ifServed(kinds.namespacedKind(kinds.Gateway.apiVersion, "HTTPRoute", "httproutes")),
      ifServed(kinds.namespacedKind("networking.k8s.io/v1", "Ingress", "ingresses")),
    ]);
  const routes = [...httpRoutes, ...ingresses];
  return { members, services, slices, pods, policies, namespaces, gateways, routes, configMaps };
}

/** The pods that have not ended, and are not stopping. */
export async function readPods(api: KubeApi): Promise<readonly kinds.Pod[]> {
  return (await api.list(kinds.Pod)).filter((pod) => !hasEnded(pod) && !pod.metadata.deletionTimestamp);
}

/** The members that keep pods running. Pure. */
export function workloadsIn(members: readonly Member[]): readonly Member[] {
  return members.filter(({ object }) => groupOf(object.apiVersion) === "apps" && podTemplateIn(object));
}

/** The pods that a label selector selects in an object's namespace. Pure. */
export function podsOf(
  { pods }: Snapshot,
  { metadata }: KubeObject,
  selector: unknown,
): readonly kinds.Pod[] {
  return pods.filter(
    (pod) => pod.metadata.namespace === metadata.namespace && selects(selector, pod.metadata.labels),
  );
}

/** Pure. */
export function findIn<T extends KubeObject>(
  all: readonly T[],
  namespace: unknown,
  name: unknown,
): T | undefined {
  return all.find(({ metadata }) => metadata.namespace === namespace && metadata.name === name);
}

/** The ready endpoints of a Service's port, in its first IP family. Pure. */
export function endpointsOf(
  { slices, pods }: Snapshot,
  service: kinds.Service,
  { name: portName = "" }: ServicePort,
): readonly Endpoint[] {
  const { name, namespace } = service.metadata;
  const [family = "IPv4"] = itemsAt(service, "spec.ipFamilies");
  return slices
    .filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.[serviceLabel] === name)
    .filter((slice) => slice["addressType"] === family)
    .flatMap((slice) => {
      const named = itemsAt(slice, "ports").find((each) => text(each, "name") === portName);
      const port = integer(named, "port");
      if (port === undefined) return [];
      return itemsAt(slice, "endpoints")
        .filter((each) => valueAt(each, "conditions.ready") !== false)
        .map((each) => ({
          address: String(itemsAt(each, "addresses")[0]),
          port,
          pod: findIn(pods, namespace, text(each, "targetRef.name")),
        }));
    });
}

const serviceLabel = "kubernetes.io/service-name";

async function readConfigMaps(api: KubeApi, members: readonly Member[]): Promise<readonly kinds.ConfigMap[]> {
  const own = members.map(({ object }) => object).filter(({ kind }) => kind === "ConfigMap");
  const found = workloadsIn(members).flatMap(({ object }) => {
    const { namespace = "" } = object.metadata;
    return referencedNames(podTemplateIn(object)?.spec["containers"], "ConfigMap").map(
      async (name) =>
        (findIn(own, namespace, name) as kinds.ConfigMap | undefined) ??
        (await api.get(kinds.ConfigMap, { name, namespace })),
    );
  });
  return (await Promise.all(found)).filter((each) => each !== undefined);
}
