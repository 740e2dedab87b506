import type { Construct } from "constructs";
import { Application } from "../base/application.ts";
import type { Job } from "../job/job.ts";
import { addMigration } from "../job/migration.ts";
import { blueprint } from "../base/recipe.ts";
import type { AppReference } from "../../networking/access.ts";
import { addBackups } from "./backup.ts";
import type { StatefulServiceProps } from "./props.ts";
import { statefulService } from "./recipe.ts";

/**
 * A stateful application whose pods have stable names and their own persistent volumes. It renders a StatefulSet, a
 * Service, a headless Service, a ServiceAccount, a NetworkPolicy and, with several replicas, a PodDisruptionBudget.
 * Clients reach any ready pod at `<name>`, and a specific pod at `<name>-0.<name>-peers`.
 *
 * @example
 * new StatefulService(chart, "db", {
 *   image: "ghcr.io/acme/db:1.4.2",
 *   port: 5432,
 *   volumes: { data: { path: "/data", size: "10Gi" } },
 * });
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/
 */
export class StatefulService extends Application implements AppReference {
  /** The main container port, which is also the Service port. */
  declare readonly port: number;
  /** The Job of `migrate`. Other workloads wait for it with `node.addDependency`. */
  readonly migration: Job | undefined;

  constructor(scope: Construct, id: string, props: StatefulServiceProps) {
    const plan = blueprint(statefulService, scope, props);
    super(scope, id, plan);
    addBackups(this, plan.props as StatefulServiceProps);
    this.migration = addMigration(this, props);
  }
}
