import type { Construct } from "constructs";
import { Application } from "../base/application.ts";
import type { Job } from "../job/job.ts";
import { addMigration } from "../job/migration.ts";
import { blueprint } from "../base/recipe.ts";
import type { AppReference } from "../../networking/access.ts";
import { allow } from "../../core/exceptions.ts";
import type { RolloutStrategy } from "../../networking/rollout/rollout.ts";
import { resolveForClient } from "../../networking/uses/resolve.ts";
import { urlOf } from "../../networking/uses/variables.ts";
import type { WebServiceProps } from "./props.ts";
import { webService } from "./recipe.ts";

/**
 * A stateless HTTP service. It renders a Deployment, a Service, a ServiceAccount, a NetworkPolicy and, with several
 * replicas, a PodDisruptionBudget. The pods meet the *restricted* Pod Security Standard, have resource requests and
 * probes, and are spread across nodes and zones. Invalid properties are reported together at synthesis.
 *
 * @example
 * new WebService(chart, "web", {
 *   image: "ghcr.io/acme/web:1.4.2",
 *   port: 8080,
 *   health: { ready: "/readyz" },
 *   access: { from: ["namespace"] },
 * });
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/deployment/
 * @see https://kubernetes.io/docs/concepts/services-networking/service/
 */
export class WebService extends Application implements AppReference {
  /** The container ports behind it. */
  declare readonly port: number;
  /** The progressive delivery strategy, or undefined for a rolling update. */
  readonly rollout: RolloutStrategy | undefined;
  /** The Job of `migrate`. Other workloads wait for it with `node.addDependency`. */
  readonly migration: Job | undefined;

  constructor(scope: Construct, id: string, props: WebServiceProps) {
    super(scope, id, blueprint(webService, scope, props));
    this.migration = addMigration(this, props);
    // With invalid properties no objects are rendered, so a route has nothing to roll out.
    const service = props.rollout && this.node.tryFindChild("service");
    this.rollout = service ? props.rollout : undefined;
    if (service) allow(service, { code: "selects-nothing", reason: "Flagger creates the primary pods" });
  }

  /** The Service's in-cluster URL, such as `http://web.shop`, or that of its gateway port if `resilience` uses one. */
  get url(): string {
    const { host, port } = resolveForClient(this);
    return urlOf(this.scheme ?? "tcp", host as string, port);
  }
}
