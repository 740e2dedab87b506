import { readSet } from "../../delivery/inventory/live-state.ts";
import type { Problem } from "../../internal/errors.ts";
import { nodePortsOf, takenNodePorts } from "../../internal/kube/model/immutable-fields.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { ignoreUnreachable, inventoryOf, storedAccess, withClusterSession } from "./access.ts";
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
export async function checkNodePortsOfRemoved(
  app: DeclaredApp,
  removed: StoredApp,
): Promise<readonly Problem[]> {
  if (!app.objects.some(hasNodePorts)) return [];
  const services = (await servicesOf(removed)).filter((service) => !app.wanted.has(keyOf(service)));
  const namespace = removed.inventory?.namespace ?? services[0]?.metadata.namespace ?? "";
  return checkNodePorts(
    app,
    services,
    `If you renamed workload "${removed.workload}", keep its namespace with namespace: { name: "${namespace}" }. Otherwise, remove it in one run and use its node port in the next`,
  );
}

async function servicesOf(app: StoredApp): Promise<readonly KubeObject[]> {
  if (app.set === undefined) return app.objects.map(({ live }) => live).filter(hasNodePorts);
  // The state lacks the namespaces of a set's Services, and an older one has only their first node ports.
  const isExposed = Object.values(app.set.services ?? {}).some(({ nodePort }) => nodePort !== undefined);
  const access = isExposed ? await storedAccess(app) : undefined;
  if (access === undefined) return [];
  const live = await withClusterSession(access, (session) => readSet(session, inventoryOf(app))).catch(
    ignoreUnreachable,
  );
  return [...(live?.members.values() ?? [])].filter(hasNodePorts);
}

function hasNodePorts(object: KubeObject): boolean {
  return nodePortsOf(object).length > 0;
}
