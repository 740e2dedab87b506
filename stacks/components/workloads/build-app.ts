import { App, Chart } from "cdk8s";
import type { Profile } from "../../../clusters/profile.ts";
import { useWorkloadNamespace } from "../../../constructs/core/workload-namespace.ts";
import { useProfile } from "../../../constructs/index.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { LateValues } from "../../rendering/late-values.ts";
import { renderApp, type Rendered } from "../../rendering/render.ts";
import type { AppContext, WorkloadArgs } from "./workload-args.ts";

/** The constructs of an app for one cluster. */
export interface BuiltApp {
  readonly app: App;
  readonly namespace: string;
  /** Rejects if the app function adds constructs after an `await`. */
  readonly complete: Promise<void>;
  /** Renders the app's objects, and the Namespace that its Workload creates. */
  readonly render: () => Rendered;
}

/** Runs the app function of a Workload or a GitOpsWorkload for one cluster. */
export function buildApp(
  workload: string,
  args: Pick<WorkloadArgs, "app" | "namespace">,
  context: AppContext,
  { late, prepare }: { readonly late: LateValues; readonly prepare: (app: App) => void },
): BuiltApp {
  const { name, create, podSecurity } = args.namespace ?? { name: workload };
  const app = new App({ resolvers: [late] });
  const chart = new Chart(app, workload, { namespace: name, disableResourceNameHashes: true });
  requireProfile(context);
  const profile = podSecurity === undefined ? context.profile : { ...context.profile, podSecurity };
  useProfile(app, profile);
  prepare(app);
  const define: (chart: Chart, context: AppContext) => unknown = args.app;
  const complete = assertComplete(workload, app, define(chart, { ...context, profile }));
  const own = namespaceObject(name, profile);
  const render = (): Rendered =>
    renderApp(app, late, create === false ? [] : useWorkloadNamespace(app, own, podSecurity !== undefined));
  return { app, namespace: name, complete, render };
}

/** Node runs programs without type checking. */
export function requireProfile({
  name,
  profile,
}: Pick<Cluster, "name"> & Partial<Pick<Cluster, "profile">>): void {
  if (profile !== undefined) return;
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot deploy to cluster "${name}": it has no profile`, {
    fix: 'Give it one with its Kubernetes version, such as profile: { kubernetes: "1.35" }',
  });
}

/** An async `app` is rendered at its first `await`. What it adds later would be missing, and so be deleted. */
async function assertComplete(workload: string, app: App, returned: unknown): Promise<void> {
  if (!(returned instanceof Promise)) return;
  const rendered = app.node.findAll().length;
  await returned;
  if (app.node.findAll().length === rendered) return;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot deploy workload "${workload}": its app function adds constructs after an await`,
    {
      fix: "Await the value before you create the Workload, or pass it to the construct with late()",
    },
  );
}

/** The Namespace that a workload creates. */
function namespaceObject(name: string, { podSecurity = "restricted" }: Profile): KubeObject {
  const level = "pod-security.kubernetes.io";
  const labels = {
    "app.kubernetes.io/managed-by": "keelson",
    [`${level}/enforce`]: podSecurity,
    [`${level}/warn`]: podSecurity,
    [`${level}/audit`]: podSecurity,
  };
  return { apiVersion: "v1", kind: "Namespace", metadata: { name, labels } };
}
