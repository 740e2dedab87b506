import { hasStatus } from "../../internal/kube/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { partOfLabel } from "../inventory/apply-set.ts";
import { findLive } from "../inventory/live-state.ts";
import { groupOf, keyOf } from "../../internal/kube/model/object-id.ts";
import { findOperators, type Operator } from "../../internal/kube/model/order-operators.ts";
import type { Session } from "../api/session.ts";

/**
 * Finds the operator of a custom resource among the members of the set that has applied its CRD. Undefined for a
 * built-in kind, if no set has applied the CRD, and if the user may not read these objects.
 */
export async function findInstalledOperator(
  session: Session,
  resource: KubeObject,
): Promise<Operator | undefined> {
  const group = groupOf(resource.apiVersion);
  if (!group.includes(".") || builtInGroups.has(group)) return undefined;
  const served = await session.paths.find(resource.apiVersion, resource.kind, session.signal);
  if (served === undefined) return undefined;
  try {
    const crd = await findLive(session, {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: `${served.name}.${group}` },
    });
    const set = crd?.metadata.labels?.[partOfLabel];
    if (crd === undefined || set === undefined) return undefined;
    return findOperators([resource, crd, ...(await listParts(session, set))]).get(keyOf(resource));
  } catch (error) {
    if (hasStatus(error, 403)) return undefined;
    throw error;
  }
}

/** These only save a request: a group that is not listed simply has no CRD. */
const builtInGroups = new Set(
  [
    "admissionregistration",
    "apiextensions",
    "apiregistration",
    "certificates",
    "coordination",
    "discovery",
    "flowcontrol.apiserver",
    "networking",
    "node",
    "rbac.authorization",
    "resource",
    "scheduling",
    "storage",
  ].map((name) => `${name}.k8s.io`),
);

/** The kinds that `findOperators` reads, by API version. */
const operatorKinds = {
  v1: ["Service"],
  "apps/v1": ["Deployment", "StatefulSet"],
  "rbac.authorization.k8s.io/v1": ["Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding"],
  "admissionregistration.k8s.io/v1": ["MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"],
};

async function listParts(session: Session, set: string): Promise<readonly KubeObject[]> {
  const labels = { [partOfLabel]: set };
  const lists = Object.entries(operatorKinds).flatMap(([apiVersion, kinds]) =>
    kinds.map(async (kind) => {
      const resource = await session.paths.find(apiVersion, kind, session.signal);
      return resource === undefined ? [] : await session.api.list(resource, { labels });
    }),
  );
  return (await Promise.all(lists)).flat();
}
