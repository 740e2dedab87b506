// The paths from a gateway's address, through its proxies, to the pods behind a route.
import type { Service } from "../../../internal/kube/model/kinds.ts";
import { keyOf } from "../../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../../internal/kube/model/object.ts";
import { gatewayNamespace } from "../../../internal/names/platform-constants.ts";
import { balancerAddressesOf, entranceLinks, hostsOf } from "./entrances.ts";
import { ask, healthPathOf } from "./health-request.ts";
import type { Fault, Link, Path, Sender } from "./path.ts";
import { denialOf } from "./policies.ts";
import { type Backend, type Listener, listenersOf, matches, type Rule, rulesOf } from "./routes.ts";
import { correct, inObject, originsAmong, type Scene } from "./scene.ts";
import {
  endpointLinks,
  endpointsFault,
  listeningLinks,
  probedEndpoints,
  type Target,
  tcpPortsOf,
} from "./services.ts";
import { findIn } from "./snapshot.ts";

/** For each declared route, a path to each of its backends, and one from each of its listeners. */
export function gatewayPaths(scene: Scene): readonly Path[] {
  const declared = new Set(scene.members.map(({ object }) => keyOf(object)));
  return scene.routes
    .filter((route) => declared.has(keyOf(route)) && route.metadata.namespace !== gatewayNamespace)
    .flatMap((route) => {
      const backends = rulesOf(route).flatMap((rule) => rule.backends);
      const named = backends.flatMap((each) => targetOf(scene, each) ?? []);
      const targets = [...new Map(named.map((target) => [target.port, target])).values()];
      return [
        ...backends.map((backend) => ({ links: [], fault: backendFault(scene, route, backend) })),
        ...targets.map((target) => ({ links: listeningLinks(scene, target) })),
        ...listenersOf(scene, route)
          .slice(0, maxListeners)
          .flatMap((listener) => listenerPath(scene, route, listener, targets)),
      ];
    });
}

const maxListeners = 5;

function serviceOf({ services }: Scene, { namespace, name }: Backend): Service | undefined {
  return findIn(services, namespace, name);
}

function targetOf(scene: Scene, backend: Backend): Target | undefined {
  const service = serviceOf(scene, backend);
  return (
    service &&
    tcpPortsOf(service).find(({ port }) => [port.port, port.name].some((each) => each === backend.port))
  );
}

function backendFault(scene: Scene, route: KubeObject, backend: Backend): Fault | undefined {
  const [service, target] = [serviceOf(scene, backend), targetOf(scene, backend)];
  if (target) return endpointsFault(scene, target);
  if (service?.spec?.type === "ExternalName") return undefined;
  const common = inObject(scene, route);
  const message = service
    ? `it names port ${String(backend.port)} of ${nameOf(service)}, which has no such port`
    : `it names Service ${backend.namespace ?? ""}/${backend.name}, which does not exist`;
  return {
    ...common,
    cause: `${keyOf(route)} ${message}`,
    message,
    ...correct("the route or the Service"),
    explains: [`needs ${keyOf(route)}`],
    explainedBy: [...(service ? inObject(scene, service).explainedBy : []), ...common.explainedBy],
  };
}

/** There is none unless a Service of the cluster has the listener's address. */
function listenerPath(
  scene: Scene,
  route: KubeObject,
  listener: Listener,
  targets: readonly Target[],
): readonly Path[] {
  const entrance = scene.services
    .filter((service) => balancerAddressesOf(service).includes(listener.address))
    .flatMap(tcpPortsOf)
    .find(({ port }) => port.port === listener.port);
  const [host] = entrance ? hostsOf(scene, entrance) : [];
  if (entrance === undefined || host === undefined) return [];
  const proxies = originsAmong(
    scene,
    probedEndpoints(scene, entrance).map(({ pod }) => pod),
  );
  const isDenied = (target: Target): boolean =>
    proxies.some(({ pod }) =>
      probedEndpoints(scene, target).some((to) => denialOf(scene, pod, to, "TCP") === "intended"),
    );
  const requests = targets
    .filter((target) => !isDenied(target))
    .flatMap((target) => {
      const path = healthPathOf(scene, target);
      return path !== undefined && leadsOnlyTo(scene, route, listener, path, target)
        ? [{ path, target }]
        : [];
    });
  const links = [
    ...targets.flatMap((target) => [
      ...listeningLinks(scene, target),
      ...proxies.flatMap((proxy) => endpointLinks(scene, proxy, target)),
    ]),
    ...listeningLinks(scene, entrance),
    ...entranceLinks(scene, entrance),
  ];
  const visit = { scene, route, listener, host, proxies: entrance.service };
  const asked = requests.length === 0 && listener.isTls ? [undefined] : requests;
  return [{ links, further: () => asked.map((request) => requestLink(visit, request)) }];
}

/** No other app may get the request, so every rule that could take it must lead to the target. */
function leadsOnlyTo(
  scene: Scene,
  route: KubeObject,
  listener: Listener,
  path: string,
  target: Target,
): boolean {
  const isOnListener = (other: KubeObject): boolean =>
    other === route ||
    rulesOf(other).some(({ backends }) => backends.length > 0) ||
    listenersOf(scene, other).some(({ port }) => port === listener.port);
  const rules = scene.routes
    .filter(isOnListener)
    .flatMap(rulesOf)
    .filter((rule) => matches(rule, listener.host, path));
  const leads = ({ isPlain, backends }: Rule): boolean =>
    isPlain && backends.length > 0 && backends.every((each) => targetOf(scene, each)?.port === target.port);
  const own = rules.filter((rule) => rule.route === route && leads(rule));
  const longest = Math.max(...own.map((rule) => rule.path.length));
  return own.length > 0 && rules.every((rule) => leads(rule) || rule.path.length < longest);
}

interface Visit {
  readonly scene: Scene;
  readonly route: KubeObject;
  readonly listener: Listener;
  readonly host: Sender;
  readonly proxies: Service;
}

/** Without a request, it only reads the certificate. */
function requestLink(
  visit: Visit,
  request: { readonly path: string; readonly target: Target } | undefined,
): Link {
  const { scene, route, listener, host } = visit;
  const endpoints = request ? probedEndpoints(scene, request.target) : [];
  const url = `${listener.isTls ? "https" : "http"}://${listener.host}`;
  const common = { ...inObject(scene, route), cause: `request ${keyOf(route)}` };
  return {
    pods: endpoints.map(({ pod }) => pod),
    test: async (_, seconds) => {
      const response = await ask(host.runner, listener, request?.path, seconds * 2000);
      if (response === undefined) return "unknown";
      const { status = 200, certificate } = response;
      if (certificate !== undefined)
        return {
          ...common,
          message: `the certificate of ${url} ${certificate}`,
          ...certificateAdvice(route),
        };
      // Any other status may come from a rule about who may ask, or how often.
      const isFailure = status === "none" || status === 404 || status >= 500;
      if (request === undefined || !isFailure || !(await answersDirectly(visit, request))) return undefined;
      const answer = status === "none" ? "gets no answer" : `gets status ${String(status)}`;
      const message = `GET ${url}${request.path} at the gateway ${listener.address} ${answer}, although the app's pod answers it`;
      return { ...common, message, ...proxyAdvice(visit.proxies) };
    },
  };
}

/** The app itself may not know the host name. */
async function answersDirectly(
  { scene, listener }: Visit,
  { path, target }: { readonly path: string; readonly target: Target },
): Promise<boolean> {
  for (const { pod, address, port } of probedEndpoints(scene, target)) {
    const runner = scene.senders.get(pod.spec?.nodeName ?? "")?.runner;
    if (runner === undefined) continue;
    const to = { address, port, isTls: false, host: listener.host };
    const { status } = (await ask(runner, to, path, 4000)) ?? {};
    return typeof status === "number" && status < 400;
  }
  return false;
}

function certificateAdvice({ metadata: { namespace = "" } }: KubeObject): Pick<Fault, "fix" | "run"> {
  return {
    fix: "Put a valid certificate and its key into the Secret that the Gateway or the Ingress names. If cert-manager issues it, fix what the status of its Certificate reports",
    run: ["kubectl", "get", "secrets", "--field-selector=type=kubernetes.io/tls", "-n", namespace],
  };
}

function proxyAdvice({ metadata: { namespace }, spec }: Service): Pick<Fault, "fix" | "run" | "next"> {
  const selector = Object.entries(spec?.selector ?? {})
    .map((pair) => pair.join("="))
    .join();
  return {
    fix: "Fix the cause that the proxies' log shows",
    run: ["kubectl", "logs", "-l", selector, "-n", namespace, "--prefix", "--tail=30"],
    next: {
      advice: "If it shows none, their routes are out of date. Restart them with",
      run: ["kubectl", "rollout", "restart", "deployments,daemonsets", "-l", selector, "-n", namespace],
    },
  };
}
