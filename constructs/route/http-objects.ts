import type { Profile } from "../../clusters/profile.ts";
import { canaryOf, releasedIn } from "./canary.ts";
import type { Resilience, RouteRule } from "./props.ts";
import { httpRouteOf, ingressOf, redirectOf, type RouteObjects, type RoutePlan } from "./render.ts";
import { withResilience } from "./resilience.ts";
import { entranceOf, tlsObjects } from "./tls.ts";

/** All objects of a route for HTTP. The profile has a gateway or an ingress controller. */
export function httpObjects(
  plan: RoutePlan<RouteRule>,
  profile: Profile,
  resilience: Resilience = {},
): RouteObjects {
  const { gateway, ingress = { className: "", namespace: "" }, certificates, rollouts } = profile;
  if (gateway === undefined) {
    const issuer = plan.tls === true && certificates ? { issuer: certificates.issuer } : {};
    return { ingress: ingressOf(plan, { ...issuer, ...ingress }) };
  }
  const entrance = entranceOf(plan, gateway);
  const released = releasedIn(plan.rules);
  const rules = plan.rules.filter((rule) => !released.some((each) => each.rules.includes(rule)));
  const canaries = released.map(
    (each) =>
      [
        `canary-${each.target.service.name}`,
        canaryOf(plan, each, entrance, rollouts?.namespace ?? ""),
      ] as const,
  );
  return {
    ...tlsObjects(plan, profile),
    ...(plan.tls !== false && { redirect: redirectOf(plan, gateway) }),
    ...(rules.length > 0 && withResilience(httpRouteOf({ ...plan, rules }, entrance), resilience, profile)),
    ...Object.fromEntries(canaries),
  };
}
