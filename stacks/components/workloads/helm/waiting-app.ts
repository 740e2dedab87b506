/** An app whose charts call `lookup` is deployed only once its cluster has answered. */
import { ApiObject, type App } from "cdk8s";
import type { PendingChart } from "../../../../constructs/manifests/helm/engine.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { type AppDeclaration, ProgramRun } from "../../../guard/program-run.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import { liveCluster } from "./live-cluster.ts";

/** The constructs of an app on one cluster. */
export interface WaitingApp extends Omit<AppDeclaration, "objects"> {
  readonly app: App;
  readonly charts: readonly PendingChart[];
}

/** Tells the guards of other apps that this one still exists, and returns the objects that it has so far. */
export function declareProvisionally({ app, charts, ...declaration }: WaitingApp): readonly KubeObject[] {
  const objects = app.node
    .findAll()
    .filter((each) => ApiObject.isApiObject(each))
    .map((object): KubeObject => {
      try {
        return object.toJson() as KubeObject;
      } catch {
        // A patch may fit only the final object. If it fits neither, that is reported with the app's findings.
        const { apiVersion, kind, name, metadata } = object;
        return {
          apiVersion,
          kind,
          metadata: { name, ...(metadata.namespace && { namespace: metadata.namespace }) },
        };
      }
    });
  const unrendered = charts.flatMap((chart) => chart.unrendered ?? []);
  ProgramRun.current().declare({ ...declaration, objects, provisional: { unrendered } });
  return objects;
}

/** Gives an app's charts their final objects. */
export async function finishCharts({ parent, cluster, late, charts, complete }: WaitingApp): Promise<void> {
  await complete;
  // Pulumi registers the Workload after its `dependsOn`, which may create what a chart looks up.
  await promiseOf(parent.urn);
  for (const chart of charts) await chart.finish(liveCluster(cluster, late));
}
