import type { IConstruct } from "constructs";
import type { SloObjectives } from "./slo.ts";

/**
 * Traefik's metrics per router. Unlike those per Service, they count each request once however often it was retried, and
 * include the gateway's own responses, such as the 503 for a backend without pods.
 */
export const routerMetrics = {
  requests: "traefik_router_requests_total",
  durations: "traefik_router_request_duration_seconds",
  failed: 'code=~"5.."',
  /** Streams last as long as the client wants, so their duration says nothing. */
  timed: 'protocol="http"',
} as const;

/** The requests of one route, as the gateway's metrics show them. */
export interface Traffic {
  readonly namespace: string;
  readonly route: string;
  /** PromQL label matchers for the route's series of `routerMetrics`. */
  readonly selector: string;
  readonly slo: SloObjectives;
}

const trafficMark = Symbol.for("keelson.route-metrics");

/** Records a route's traffic for dashboards. */
export function setTraffic(route: IConstruct, traffic: Traffic): void {
  Object.defineProperty(route, trafficMark, { value: traffic });
}

/** The traffic of the routes in a scope. */
export function trafficIn(scope: IConstruct): readonly Traffic[] {
  return scope.node.findAll().flatMap((each) => (each as { [trafficMark]?: Traffic })[trafficMark] ?? []);
}
