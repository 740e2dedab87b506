import type { Construct } from "constructs";
import { Application } from "../base/application.ts";
import { blueprint } from "../base/recipe.ts";
import type { JobProps } from "./props.ts";
import { job } from "./recipe.ts";

/**
 * A task that runs to completion once, such as an import. It renders a Kubernetes Job, a ServiceAccount and
 * a NetworkPolicy. The Job's name ends in a hash of its spec, so it runs again only when the spec changes or it
 * has failed. Constructs that depend on it wait until it has completed.
 *
 * @example
 * new Job(chart, "import", { image: "ghcr.io/acme/shop:1.4.2", command: ["/import"] });
 * @see https://kubernetes.io/docs/concepts/workloads/controllers/job/
 */
export class Job extends Application {
  constructor(scope: Construct, id: string, props: JobProps) {
    super(scope, id, blueprint(job, scope, props));
  }
}
