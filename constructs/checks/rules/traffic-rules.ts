// Traffic objects that the cluster's gateway would not serve, or not as their authors expect.
import type { GatewayProfile, Profile } from "../../../clusters/profile.ts";
import { entryPointName, publicEntryPoints } from "../../../internal/names/gateway-ports.ts";
import { gatewayNamespace } from "../../../internal/names/platform-constants.ts";
import { findAt, type FindingText } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import { profileOf } from "../../core/profile.ts";
import type { Rendered } from "../../core/rendered.ts";
import { classOf, isIngress, withIngressClass } from "../../core/ingress-class.ts";
import { at, listAt, namespaceOf, textAt, textOf } from "../../values/manifest-fields.ts";
import { findIgnoredProtection } from "./ingress-protection.ts";

const gatewayGroup = "gateway.networking.k8s.io";

/** The annotations of ingress-nginx that decide how a request reaches the app, each with Traefik's equivalent. */
const nginxRouting = {
  "rewrite-target": "a Middleware (stripPrefix or replacePathRegex)",
  "use-regex": "plain paths, or an IngressRoute with PathRegexp",
  "backend-protocol": "the annotation traefik.ingress.kubernetes.io/service.serversscheme on the Service",
  "ssl-passthrough": "an IngressRouteTCP with tls.passthrough",
};

/** Reports Ingresses, routes and Traefik's objects that nothing serves, and Ingresses that would lose their protection. */
export function findInTraffic(rendered: readonly Rendered[]): readonly Finding[] {
  const declared = (kind: string): readonly Rendered[] =>
    rendered.filter(({ object }) => object.kind === kind);
  const app = {
    classes: declared("IngressClass"),
    gateways: declared("Gateway"),
    issuers: declared("ClusterIssuer"),
    services: declared("Service"),
  };
  return rendered.flatMap((each) => {
    const { apiGroup, kind } = each.object;
    if (isIngress(each)) return checkIngress(each, app);
    if (apiGroup === gatewayGroup && kind.endsWith("Route")) return checkParents(each, app);
    if (apiGroup === "cert-manager.io" && kind === "Certificate") return checkCertificate(each, app);
    return apiGroup === "traefik.io" ? checkTraefikObject(each, app) : [];
  });
}

/** The objects of the app that may serve others. */
type App = Readonly<Record<"classes" | "gateways" | "issuers" | "services", readonly Rendered[]>>;

function checkIngress(ingress: Rendered, app: App): readonly Finding[] {
  const profile = profileOf(ingress.object);
  const { gateway } = profile;
  const name = classOf(withIngressClass(ingress));
  if (name === gateway?.ingress?.className) {
    const entryPoints = annotation(ingress.json, "traefik.ingress.kubernetes.io/router.entrypoints");
    return [
      ...findIgnoredProtection(ingress, app.services, "traefik"),
      ...checkEntryPoints(
        ingress,
        entryPoints
          .split(",")
          .map((each) => each.trim())
          .filter(Boolean),
        gateway,
      ),
      ...checkAnnotations(ingress),
      ...checkIssuer(ingress, ["metadata", "annotations", "cert-manager.io/cluster-issuer"], app),
    ];
  }
  const contour = [gateway, gateway?.next].find((each) => each?.implementation === "contour");
  if (name === contour?.className) return findIgnoredProtection(ingress, app.services, "contour");
  return checkOtherClass(ingress, name, gateway?.ingress?.className ?? contour?.className, app);
}

/** `served` is the class that the gateway serves instead of `name`. */
function checkOtherClass(
  ingress: Rendered,
  name: string,
  served: string | undefined,
  app: App,
): readonly Finding[] {
  const profile = profileOf(ingress.object);
  const others = [profile.ingress?.className, ...app.classes.map(({ object }) => object.name)];
  if (!isKnown(profile) || others.some((other) => other !== undefined && (name === "" || name === other)))
    return [];
  const remedy =
    served === undefined
      ? "Add gateway: { ingress: true } to the cluster's platform"
      : `Use the class "${served}"`;
  return unserved(ingress, "spec.ingressClassName", {
    message: `nothing in the cluster serves ${name === "" ? "an Ingress without a class" : `the Ingress class "${name}"`}`,
    fix: `${remedy}. If you installed an ingress controller yourself, describe it in the cluster's profile.ingress`,
  });
}

/** Reports annotations with which the Ingress would be deployed, but its requests would fail. */
function checkAnnotations({ object, json }: Rendered): readonly Finding[] {
  const report = (key: string, flaw: FindingText): readonly Finding[] => [
    findAt(object, "route-unsupported", `metadata.annotations.${key}`, flaw),
  ];
  const ignored = Object.entries(nginxRouting).flatMap(([name, replacement]) => {
    const key = `nginx.ingress.kubernetes.io/${name}`;
    if (["", "false", "http"].includes(annotation(json, key).toLowerCase())) return [];
    const message = "the gateway ignores this annotation, so requests may not reach the app as it expects";
    return report(key, { message, fix: `Replace it with ${replacement}` });
  });
  const key = "traefik.ingress.kubernetes.io/router.middlewares";
  const bare = annotation(json, key)
    .split(/\s*,\s*/)
    .find((name) => name !== "" && !name.includes("@"));
  if (bare === undefined) return ignored;
  const message = `the gateway cannot find the Middleware "${bare}", so the Ingress would answer 404`;
  return [...ignored, ...report(key, { message, fix: "Name it as NAMESPACE-NAME@kubernetescrd" })];
}

/** A cluster whose profile has no issuer may run cert-manager with any. */
function checkCertificate(certificate: Rendered, app: App): readonly Finding[] {
  const isShared = textAt(certificate.json, "spec", "issuerRef", "kind") === "ClusterIssuer";
  if (!isShared || profileOf(certificate.object).certificates === undefined) return [];
  return checkIssuer(certificate, ["spec", "issuerRef", "name"], app);
}

/** Charts' examples name issuers such as `letsencrypt-prod`. */
function checkIssuer(
  { object, json }: Rendered,
  path: readonly string[],
  { issuers }: App,
): readonly Finding[] {
  const { certificates } = profileOf(object);
  const issuer = textAt(json, ...path);
  if (["", certificates?.issuer, ...issuers.map((each) => each.object.name)].includes(issuer)) return [];
  const remedy = certificates
    ? `Use the cluster's issuer "${certificates.issuer}"`
    : "Add certificates to the cluster's platform";
  const flaw = {
    message: `ClusterIssuer "${issuer}" is neither in this app nor in the cluster profile`,
    fix: `${remedy}. If it is created elsewhere, suppress this finding with \`allow\``,
  };
  return [findAt(object, "target-missing", path.join("."), flaw)];
}

function checkTraefikObject(rendered: Rendered, { classes }: App): readonly Finding[] {
  const { object, json } = rendered;
  const { gateway, ingress } = profileOf(object);
  // The object may be meant for another Traefik.
  if (gateway?.namespace !== gatewayNamespace || ingress !== undefined || classes.length > 0) return [];
  const isLabelled = textAt(json, "metadata", "labels", "app.kubernetes.io/managed-by") === "keelson";
  if (!isLabelled && gateway.ingress?.isDefault !== true) {
    return unserved(rendered, "metadata.labels", {
      message: `the gateway does not read this ${object.kind}`,
      fix: "Set gateway: { ingress: true } in the cluster's platform, or add the label app.kubernetes.io/managed-by: keelson",
    });
  }
  if (!["", "traefik"].includes(classOf(json))) {
    return unserved(rendered, "spec.ingressClassName", {
      message: `nothing in the cluster serves an ${object.kind} of the class "${classOf(json)}"`,
      fix: "Remove the class",
    });
  }
  const entryPoints = at(json, "spec", "entryPoints");
  return checkEntryPoints(rendered, Array.isArray(entryPoints) ? entryPoints : [], gateway);
}

function checkEntryPoints(
  rendered: Rendered,
  names: readonly unknown[],
  gateway: GatewayProfile,
): readonly Finding[] {
  const open = publicEntryPoints(gateway.ingress !== undefined);
  const all: readonly unknown[] = [...open, ...Object.values(gateway.services ?? {}).map(entryPointName)];
  const missing = names.find((name) => !all.includes(name));
  if (missing === undefined || gateway.namespace !== gatewayNamespace) return [];
  return unserved(rendered, "", {
    message: `the gateway has no entry point "${textOf(missing)}"`,
    fix: `Use ${open.join(" or ")}. If a patch of the add-on adds it, suppress this finding with \`allow\``,
  });
}

function checkParents(route: Rendered, { gateways }: App): readonly Finding[] {
  const profile = profileOf(route.object);
  const { gateway } = profile;
  if (!isKnown(profile)) return [];
  const shared = [gateway?.name, gateway?.next?.name, gateway?.https?.name].filter(
    (name) => name !== undefined,
  );
  const offered = shared.map((name) => `${gatewayNamespace}/${name}`);
  const known = [...offered, ...gateways.map((each) => `${namespaceOf(each)}/${each.object.name}`)];
  return listAt(route.json, "spec", "parentRefs").flatMap((parent, index) => {
    const name = `${textOf(parent["namespace"], namespaceOf(route))}/${textOf(parent["name"])}`;
    if ((parent["kind"] ?? "Gateway") !== "Gateway" || known.includes(name)) return [];
    const remedy = gateway
      ? `Attach the route to ${offered.join(" or ")}`
      : "Add gateway to the cluster's platform";
    return unserved(route, `spec.parentRefs.${index}`, {
      message: `Gateway "${name}" is neither in this app nor in the cluster profile`,
      fix: `${remedy}. If that Gateway is created elsewhere, suppress this finding with \`allow\``,
    });
  });
}

/** Whether the platform's add-ons describe how traffic enters the cluster. Other clusters may run any controller. */
function isKnown({ gateway, lacks = [] }: Profile): boolean {
  return gateway === undefined ? lacks.length > 0 : gateway.namespace === gatewayNamespace;
}

function unserved({ object }: Rendered, path: string, flaw: FindingText): readonly Finding[] {
  return [findAt(object, "route-unserved", path, flaw)];
}

function annotation(json: Rendered["json"], key: string): string {
  return textAt(json, "metadata", "annotations", key);
}
