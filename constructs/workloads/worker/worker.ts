import type { Construct } from "constructs";
import { Application } from "../base/application.ts";
import type { Job } from "../job/job.ts";
import { addMigration } from "../job/migration.ts";
import { blueprint } from "../base/recipe.ts";
import type { WorkerProps } from "./props.ts";
import { worker } from "./recipe.ts";

/**
 * A long-running background process without a Service, such as a queue consumer. It renders a Deployment, a
 * ServiceAccount, a NetworkPolicy and, with several replicas, a PodDisruptionBudget.
 *
 * @example
 * new Worker(chart, "mailer", { image: "ghcr.io/acme/mailer:1.4.2" });
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/deployment/
 */
export class Worker extends Application {
  /** The Job of `migrate`. Other workloads wait for it with `node.addDependency`. */
  readonly migration: Job | undefined;

  constructor(scope: Construct, id: string, props: WorkerProps) {
    super(scope, id, blueprint(worker, scope, props));
    this.migration = addMigration(this, props);
  }
}
