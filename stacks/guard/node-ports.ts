import type { Problem } from "../../internal/errors.ts";
import { nodePortsOf, takenNodePorts } from "../../internal/kube/model/immutable-fields.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { ignoreUnreachable, inventoryOf } from "./access.ts";
import { forEachLive } from "./for-each-live.ts";
import type { DeclaredApp } from "./program-run.ts";
import type { StoredApp } from "./stored-apps.ts";

/** The problems of an app that asks for a node port of one of these objects, which Pulumi deletes only afterwards. */
export async function checkNodePorts(
  app: DeclaredApp,
  dropped: readonly KubeObject[],
  fix?: string,
): Promise<readonly Problem[]> {
  const holders = dropped.filter((old) => takenNodePorts(app.objects, [old]).length > 0);
  // The user may have deleted the old Service by hand.
  const live = await forEachLive(app.cluster, holders, (_, found) => Promise.resolve(found)).catch(
    ignoreUnreachable,
  );
  const remaining = (live ?? []).filter((each) => each !== undefined);
  return takenNodePorts(app.objects, remaining, fix);
}

/** The same check against an app that the program no longer declares, as after a rename. */
export function checkNodePortsOfRemoved(app: DeclaredApp, removed: StoredApp): Promise<readonly Problem[]> {
  const services = servicesOf(removed).filter((service) => !app.wanted.has(keyOf(service)));
  return checkNodePorts(
    app,
    services,
    `If you renamed workload "${removed.workload}", keep its namespace with namespace: { name: "${services[0]?.metadata.namespace ?? ""}" }. Otherwise, remove it in one run and use its node port in the next`,
  );
}

function servicesOf(app: StoredApp): readonly KubeObject[] {
  if (app.set === undefined)
    return app.objects.map(({ live }) => live).filter((live) => nodePortsOf(live).length > 0);
  return Object.entries(app.set.services ?? {}).map(([name, { nodePorts = {} }]) => ({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name, namespace: inventoryOf(app).namespace },
    spec: { ports: Object.values(nodePorts).map((nodePort) => ({ nodePort })) },
  }));
}
