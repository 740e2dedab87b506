import type { GatewayImplementation } from "../../clusters/profile.ts";
import type { Problem } from "../../errors.ts";
import { flag, object, oneOf } from "../../validation/schema.ts";
import { invalid } from "../../validation/validate.ts";
import { requireAddOn, type ValidationScope } from "../add-on.ts";

/** Options of `platform.gateway`. */
export interface GatewayOptions {
  /** The proxy that implements the Gateway API: Traefik, or Contour with Envoy. @default "traefik" */
  readonly implementation?: GatewayImplementation;
  /**
   * Runs a second implementation with the same routes, so that you can make it the `implementation` without downtime.
   * @default - none
   */
  readonly next?: GatewayImplementation;
  /** Whether keelson installs the Gateway API CRDs. Set it to false if something else manages them. @default true */
  readonly definitions?: boolean;
  /**
   * On EKS: makes the load balancer pass on the client's address with the PROXY protocol. Requests fail briefly
   * when you change this on a running gateway. The other clouds need no setting.
   * @default false
   */
  readonly proxyProtocol?: boolean;
}

export const defaultImplementation: GatewayImplementation = "traefik";

const proxy = oneOf("traefik", "contour");
export const gatewaySchema = object(
  {},
  { definitions: flag, implementation: proxy, next: proxy, proxyProtocol: flag },
);

export function validateGateway(
  { implementation = defaultImplementation, next, proxyProtocol = false }: GatewayOptions,
  scope: ValidationScope,
): readonly Problem[] {
  const problems: Problem[] = [];
  if (scope.isSelfManaged && scope.entrance === undefined) {
    const fix =
      "On cloud machines, add loadBalancer: true to the machines of a pool. On other hosts, add platform.loadBalancer. If something else assigns load balancer addresses, use new Platform(cluster, { gateway: true })";
    problems.push(...requireAddOn(scope, "loadBalancer", "the gateway needs a load balancer address", fix));
  }
  if (next === implementation) {
    const problem = invalid(`${scope.where}.next`, `"${next}" is already the current implementation`);
    problems.push({ ...problem, fix: "Remove next" });
  }
  if (proxyProtocol && scope.managedBy !== "aws") {
    const problem = invalid(`${scope.where}.proxyProtocol`, "this option is only for EKS clusters");
    problems.push({
      ...problem,
      fix: "Remove it. Behind a pool's load balancer, and on GKE and AKS, apps get the client's address without it",
    });
  }
  return problems;
}
