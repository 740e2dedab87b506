import type { GatewayImplementation } from "../../../clusters/profile.ts";
import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";
import { at, listAt, namespaceOf, partAt, textAt } from "../../values/manifest-fields.ts";

/** The prefixes of ingress-nginx, Traefik 1, AWS, F5's NGINX, HAProxy, Kong, APISIX, Skipper and Pomerium, old and new. */
const controllers =
  /ingress\.kubernetes\.io\/|^(traefik\.frontend\.|nginx\.(org|com)\/)|haproxy|konghq|apisix|zalando|pomerium/;
const restrictions =
  /[/.](basic-)?o?auth\b|jwt|oidc|(?<!limit-)(white|allow|black|deny|block)[-_]?list|inbound-cidrs|security-groups|mutual-auth|\/allow(ed_|_any_)|\/(polic(y|ies)|plugins|plugin-config-name|client-ca|skipper-filter)$/i;
/** NGINX's and HAProxy's directives that restrict access. */
const directives =
  /(?<![\w-])(allow|deny|reject|internal|(auth|access_by_lua)(_\w+)?|ssl_verify_client|return\s+4\d\d)(\s|;|$)/;
const traefikRestrictions =
  /^traefik\.ingress\.kubernetes\.io\/((router|service)\.middlewares|router\.tls\.options)$/;

/**
 * Reports the annotations with which another controller would restrict access to an Ingress that the gateway serves.
 * Kong, HAProxy and Traefik also read them from the Services behind it.
 */
export function findIgnoredProtection(
  ingress: Rendered,
  services: readonly Rendered[],
  proxy: GatewayImplementation,
): readonly Finding[] {
  const paths = listAt(ingress.json, "spec", "rules").flatMap((rule) => listAt(rule, "http", "paths"));
  const backends = [at(ingress.json, "spec", "defaultBackend"), ...paths.map((path) => path["backend"])];
  const names = new Set(backends.map((backend) => textAt(backend, "service", "name")));
  const behind = services.filter(
    (each) => names.has(textAt(each.json, "metadata", "name")) && namespaceOf(each) === namespaceOf(ingress),
  );
  return [ingress, ...behind].flatMap((each) => findInAnnotations(each, ingress.object.name, proxy));
}

function findInAnnotations(
  { object, json }: Rendered,
  ingress: string,
  proxy: GatewayImplementation,
): readonly Finding[] {
  const middlewares = "traefik.ingress.kubernetes.io/router.middlewares";
  const restricts = (key: string, value: string): boolean => {
    if (traefikRestrictions.test(key)) return proxy !== "traefik";
    if (key === "alb.ingress.kubernetes.io/scheme") return value === "internal";
    if (!controllers.test(key) || ["", "none", "false", "0.0.0.0/0"].includes(value)) return false;
    return /snippet|config-backend/.test(key) ? directives.test(value) : restrictions.test(key);
  };
  const replacement =
    proxy === "traefik"
      ? `a Middleware (basicAuth, forwardAuth or ipAllowList), named in the Ingress's ${middlewares}`
      : "an HTTPProxy";
  return Object.entries(partAt(json, "metadata", "annotations"))
    .filter(([key, value]) => restricts(key, String(value)))
    .map(([key]) =>
      findAt(object, "route-unprotected", `metadata.annotations.${key}`, {
        message: `the gateway ignores this annotation, so it would serve Ingress "${ingress}" without that authentication or allowlist`,
        fix: `Replace it with ${replacement}. If the app may be public, remove it, or suppress this finding with \`allow\``,
      }),
    );
}
