import type { ConfigSource } from "../../config/source.ts";
import type { AppReference } from "../access.ts";
import type { Exception } from "../../core/finding.ts";
import type { Patch } from "../../core/patch/user-patch.ts";
import type { Ingress } from "../../kubernetes/types.ts";
import type { GRPCRoute, HTTPRoute } from "../../kubernetes/types-custom.ts";
import type { Slo } from "../../monitoring/slo.ts";

/** Properties of a `Route`: a host, and either `to` or `rules`. */
export type RouteProps = RouteOptions & Targets<RouteRule>;

/** The properties of a `Route`, except for its backends. */
export interface RouteOptions extends CommonOptions {
  /** Timeouts, retries, circuit breaking and rate limiting at the gateway. @default - the gateway's defaults */
  readonly resilience?: Resilience;
  /** Availability and latency objectives, with alerts when their error budgets burn too fast. @default - none */
  readonly slo?: Slo;
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: RoutePatch;
}

/**
 * Traffic policies for all rules of a route. Counters are kept per gateway replica and per rule. Traefik supports all
 * of them, Contour `timeoutSeconds` and `retries`, and other gateways only `timeoutSeconds`.
 */
export interface Resilience {
  /** How long to wait for the backend's response headers before returning 504. @default - no timeout */
  readonly timeoutSeconds?: number;
  /**
   * How many times to retry on another pod after a connection failure. A request that reached a pod is never retried.
   * If no pod can be reached, Traefik 3.7.6 and later repeat these attempts up to 16 times.
   *
   * @default 15
   */
  readonly retries?: number;
  /**
   * Returns 503 for `pauseSeconds` (default 10) once more than `errorPercent` of the responses are 5xx.
   *
   * @default - no circuit breaker
   */
  readonly circuitBreaker?: { readonly errorPercent: number; readonly pauseSeconds?: number };
  /**
   * Returns 429 to a client IP address that exceeds `perSecond` requests. `burst` defaults to `perSecond`.
   *
   * @default - no limit
   */
  readonly rateLimit?: { readonly perSecond: number; readonly burst?: number };
}

/** Properties of a `GrpcRoute`: a host, and either `to` or `rules`. */
export type GrpcRouteProps = GrpcRouteOptions & Targets<GrpcRouteRule>;

/** The properties of a `GrpcRoute`, except for its backends. */
export interface GrpcRouteOptions extends CommonOptions {
  /** Patches the rendered object, for fields that have no property. @default - no patches */
  readonly patch?: { readonly route?: Patch<GRPCRoute> };
}

/** A route's destination: either `to` for all requests, or `rules`. */
export type Targets<Rule> =
  | {
      /** The backend, or weighted backends, for all requests. */
      readonly to: Backend | readonly Backend[];
      readonly rules?: never;
    }
  | {
      readonly to?: never;
      /** The routing rules. If several match a request, the most specific one wins, regardless of their order. */
      readonly rules: readonly Rule[];
    };

/** Matches HTTP requests and sends them to a backend. */
export interface RouteRule {
  /** A path prefix that matches whole segments, or `{ exact }` for an exact match. @default "/" */
  readonly path?: `/${string}` | { readonly exact: `/${string}` };
  /** The HTTP method to match. @default - any method */
  readonly method?: "GET" | "HEAD" | "POST" | "PUT" | "DELETE" | "OPTIONS" | "PATCH";
  /** Headers that must match exactly, by name. @default - none */
  readonly headers?: Readonly<Record<string, string>>;
  /** The request timeout in seconds. 0 disables it. @default - the gateway's default */
  readonly timeoutSeconds?: number;
  /** The backend, or weighted backends, for matching requests. */
  readonly to: Backend | readonly Backend[];
}

/** Matches gRPC calls and sends them to a backend. */
export interface GrpcRouteRule {
  /** The fully qualified gRPC service name, such as `acme.shop.Cart`. @default - any service */
  readonly service?: string;
  /** The gRPC method name. @default - any method */
  readonly method?: string;
  /** Metadata headers that must match exactly, by name. @default - none */
  readonly headers?: Readonly<Record<string, string>>;
  /** The backend, or weighted backends, for matching requests. */
  readonly to: Backend | readonly Backend[];
}

/** A WebService or StatefulService, one of its named ports, or any Service by its name. */
export type Backend = AppReference | RoutedPort | RoutedService;

/** A Service that no workload construct creates, such as that of a Helm chart. */
export interface RoutedService {
  /** The name of the Service. */
  readonly service: string;
  /** The number of the Service's port. */
  readonly port: number;
  /** @default - the route's namespace */
  readonly namespace?: string | undefined;
  /** The backend's share of the traffic, relative to the other backends in the list. @default 1 */
  readonly weight?: number;
}

/** A backend with an explicit port or weight. */
export interface RoutedPort {
  /** The workload to route to. */
  readonly service: AppReference;
  /** The name of one of the workload's ports. @default - its main port */
  readonly port?: string;
  /** The backend's share of the traffic, relative to the other backends in the list. @default 1 */
  readonly weight?: number;
}

/** Patches for a `Route`. The cluster profile determines whether it renders an HTTPRoute or an Ingress. */
export interface RoutePatch {
  readonly route?: Patch<HTTPRoute>;
  readonly ingress?: Patch<Ingress>;
}

interface CommonOptions {
  /** One or more host names. `*.example.com` matches all subdomains. */
  readonly host: string | readonly string[];
  /**
   * Terminates TLS and redirects HTTP to HTTPS. `true` uses the gateway's shared certificate if that covers the hosts, and
   * otherwise requests one from the cluster's cert-manager issuer. To use your own, pass a secret with `tls.crt` and `tls.key`.
   *
   * @default false
   */
  readonly tls?: boolean | ConfigSource;
  /**
   * The name of the Kubernetes objects. Set it to keep the name stable when you rename or move the construct.
   *
   * @default - the construct ids below the chart, joined with `-`
   */
  readonly name?: string;
  /** Findings to suppress for this construct, each with a reason. @default - none */
  readonly allow?: readonly Exception[];
}
