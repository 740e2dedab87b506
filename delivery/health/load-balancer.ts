import { text } from "../../internal/kube/model/fields.ts";
import type { Service } from "../../internal/kube/model/kinds.ts";

/** The first IP address or host name of a Service's load balancer. */
export function loadBalancerAddressOf(status: Service["status"]): { readonly loadBalancer?: string } {
  const [first] = status?.loadBalancer?.ingress ?? [];
  const loadBalancer = first?.ip ?? first?.hostname;
  return loadBalancer === undefined ? {} : { loadBalancer };
}

/** Whether an object is a Service of type LoadBalancer. */
export function isLoadBalancerService(object: { readonly kind: string }): boolean {
  return object.kind === "Service" && text(object, "spec.type") === "LoadBalancer";
}
