// HTTPRoutes and Ingresses in one form. Pure.
import { integer, itemsAt, text, valueAt } from "../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { findIn, type Snapshot } from "./snapshot.ts";

/** Where clients connect for a route. */
export interface Listener {
  readonly address: string;
  readonly port: number;
  readonly isTls: boolean;
  readonly host: string;
}

export interface Rule {
  readonly route: KubeObject;
  /** Empty if it applies to all hosts. */
  readonly hosts: readonly string[];
  readonly path: string;
  readonly isExact: boolean;
  /** Whether it passes on every request for its path, and without a change. */
  readonly isPlain: boolean;
  readonly backends: readonly Backend[];
}

export interface Backend {
  readonly namespace: string | undefined;
  readonly name: string;
  /** The number or the name of the Service's port. */
  readonly port: unknown;
}

export function rulesOf(route: KubeObject): readonly Rule[] {
  return itemsAt(route, "spec.rules").flatMap((rule) =>
    route.kind === "Ingress" ? ingressRules(route, rule) : httpRules(route, rule),
  );
}

/** The listeners of a route that have an address, each for one of its host names that is no wildcard. */
export function listenersOf({ gateways }: Snapshot, route: KubeObject): readonly Listener[] {
  const hosts = [...new Set(rulesOf(route).flatMap((rule) => rule.hosts))].filter(
    (host) => !host.includes("*"),
  );
  if (route.kind === "Ingress") {
    const address = text(itemsAt(route, "status.loadBalancer.ingress")[0], "ip");
    const secured = itemsAt(route, "spec.tls")
      .filter((tls) => text(tls, "secretName") !== "")
      .flatMap((tls) => itemsAt(tls, "hosts"));
    // Without a Secret, it may be served with the default certificate, or only without TLS.
    return hosts
      .filter((host) => secured.includes(host) || itemsAt(route, "spec.tls").length === 0)
      .map((host) => {
        const isTls = secured.includes(host);
        return { address, port: isTls ? 443 : 80, isTls, host };
      });
  }
  return itemsAt(route, "spec.parentRefs").flatMap((parent) => {
    if (!["", "Gateway"].includes(text(parent, "kind"))) return [];
    const gateway = findIn(
      gateways,
      text(parent, "namespace") || route.metadata.namespace,
      text(parent, "name"),
    );
    const address = text(itemsAt(gateway, "status.addresses")[0], "value");
    return itemsAt(gateway, "spec.listeners")
      .filter((listener) => ["", text(listener, "name")].includes(text(parent, "sectionName")))
      .filter((listener) => [undefined, integer(listener, "port")].includes(integer(parent, "port")))
      .filter(
        (listener) =>
          ["HTTP", "HTTPS"].includes(text(listener, "protocol")) && isAttachable(listener, gateway, route),
      )
      .flatMap((listener) => {
        const common = {
          address,
          port: integer(listener, "port") ?? 0,
          isTls: text(listener, "protocol") === "HTTPS",
        };
        return hosts
          .filter((host) => covers(text(listener, "hostname"), host))
          .map((host) => ({ ...common, host }));
      });
  });
}

/** Whether a request for this host and path can match a rule. */
export function matches({ hosts, path, isExact }: Rule, host: string, requested: string): boolean {
  const [own = ""] = requested.split("?");
  const isPath = isExact ? own === path : `${own}/`.startsWith(path.replace(/\/?$/u, "/"));
  return isPath && (hosts.length === 0 || hosts.some((each) => covers(each, host)));
}

function covers(pattern: string, host: string): boolean {
  return ["", host].includes(pattern) || (pattern.startsWith("*.") && host.endsWith(pattern.slice(1)));
}

/** A listener with a namespace selector is left out, because it may not be meant for the route. */
function isAttachable(listener: unknown, gateway: KubeObject | undefined, route: KubeObject): boolean {
  const from = text(listener, "allowedRoutes.namespaces.from") || "Same";
  const kinds = itemsAt(listener, "allowedRoutes.kinds").map((each) => text(each, "kind"));
  return (
    (kinds.length === 0 || kinds.includes(route.kind)) &&
    (from === "All" || (from === "Same" && gateway?.metadata.namespace === route.metadata.namespace))
  );
}

function httpRules(route: KubeObject, rule: unknown): readonly Rule[] {
  const references = itemsAt(rule, "backendRefs").filter((each) => integer(each, "weight") !== 0);
  const backends = references
    .filter((each) => ["", "Service"].includes(text(each, "kind")) && text(each, "group") === "")
    .map((each) => ({
      namespace: text(each, "namespace") || route.metadata.namespace,
      name: text(each, "name"),
      port: valueAt(each, "port"),
    }));
  const isUnchanged =
    [rule, ...references].every((each) => itemsAt(each, "filters").length === 0) &&
    backends.length === references.length;
  const hosts = itemsAt(route, "spec.hostnames").map(String);
  const all = itemsAt(rule, "matches");
  return (all.length === 0 ? [{}] : all).map((match) => {
    const type = text(match, "path.type");
    const isPattern = type === "RegularExpression";
    const hasConditions = ["headers", "queryParams", "method"].some(
      (field) => valueAt(match, field) !== undefined,
    );
    const path = (isPattern ? "" : text(match, "path.value")) || "/";
    return {
      route,
      hosts,
      path,
      isExact: type === "Exact",
      isPlain: isUnchanged && !isPattern && !hasConditions,
      backends,
    };
  });
}

function ingressRules(route: KubeObject, rule: unknown): readonly Rule[] {
  const { namespace, annotations = {} } = route.metadata;
  // A controller's annotations can rewrite or redirect requests.
  const isPlain = !Object.keys(annotations).some((key) => key.includes("ingress.kubernetes.io/"));
  return itemsAt(rule, "http.paths").map((each) => {
    const name = text(each, "backend.service.name");
    const port = valueAt(each, "backend.service.port.number") ?? valueAt(each, "backend.service.port.name");
    return {
      route,
      hosts: [text(rule, "host")].filter(Boolean),
      path: text(each, "path") || "/",
      isExact: text(each, "pathType") === "Exact",
      isPlain,
      // With this port, the name is that of an action of the AWS Load Balancer Controller.
      backends: name === "" || port === "use-annotation" ? [] : [{ namespace, name, port }],
    };
  });
}
