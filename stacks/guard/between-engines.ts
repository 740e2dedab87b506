import { type Inventory, partOfLabel, setId } from "../../delivery/inventory/apply-set.ts";
import { findAllLive } from "../../delivery/inventory/live-state.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { isKept } from "../../internal/kube/model/retention.ts";
import type { Problem } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { declaredAccess, ignoreUnreachable, withClusterSession } from "./access.ts";
import { stateDeleteCommand, stillDeclared } from "./problems.ts";
import type { DeclaredApp, ProgramRun } from "./program-run.ts";
import type { StoredApp } from "./stored-apps.ts";

/** Reports objects that a set would adopt while Pulumi deletes them from Workloads with the engine "objects". */
export function checkJoiningSet(
  run: ProgramRun,
  app: DeclaredApp,
  others: readonly StoredApp[],
): readonly Problem[] {
  return others.flatMap(({ objects }) =>
    objects
      .filter(({ key, isRetained }) => !isRetained && app.wanted.has(key))
      .filter(
        ({ key }) =>
          !run.declared.some(
            (each) =>
              each.set === undefined && each.wanted.has(key) && each.cluster.name === app.cluster.name,
          ),
      )
      .map(({ key, urn }) => stillDeclared(key, app, stateDeleteCommand([urn]))),
  );
}

/**
 * Reports members that a set would prune while a Workload with the engine "objects" on the same cluster declares them.
 */
export async function checkLeavingSet(
  run: ProgramRun,
  app: DeclaredApp,
  inventory: Inventory,
): Promise<readonly Problem[]> {
  const isMember = ({ metadata }: KubeObject): boolean => metadata.labels?.[partOfLabel] === setId(inventory);
  const neighbours = run.declared.filter(
    ({ cluster, set }) => set === undefined && cluster.name === app.cluster.name,
  );
  const suspects: KubeObject[] = [];
  for (const { label, wanted, objects } of neighbours) {
    // Objects that the state shows are not members need no request.
    const stored = (await run.storedAs(label)).flatMap((each) => each.objects);
    const settled = new Set(stored.filter(({ live }) => !isMember(live)).map(({ key }) => wanted.get(key)));
    suspects.push(...objects.filter((object) => !settled.has(object)));
  }
  const access = suspects.length === 0 ? undefined : await declaredAccess(app);
  if (access === undefined) return [];
  const found = await withClusterSession(access, (session) => findAllLive(session, suspects)).catch(
    ignoreUnreachable,
  );
  return (found ?? []).flatMap((live) => {
    const key = keyOf(live);
    const other = neighbours.find(({ wanted }) => wanted.has(key));
    if (other === undefined || !isMember(live) || isKept(live) || app.wanted.has(key)) return [];
    const { kind, metadata } = live;
    const where = metadata.namespace === undefined ? "" : ` --namespace ${metadata.namespace}`;
    return [
      stillDeclared(
        key,
        other,
        `kubectl annotate${where} ${kind} ${metadata.name} cli-utils.sigs.k8s.io/on-remove=keep`,
      ),
    ];
  });
}
