import { hasWildcard, grantsOf, isBuiltIn, reviewGrants, whoCan } from "../checks/rbac.ts";
import { nameOf, podsThat, review } from "../checks/review.ts";
import { byReview, onCluster } from "../checks/scopes.ts";
import type { Control, Verdict } from "../control.ts";
import type { Evidence } from "../evidence/gather.ts";
import { need } from "../evidence/reading.ts";

const unbind =
  "Remove the bindings that are not needed. A `Tenant` gives a team access to its own namespaces only";

/** Section 5.1: RBAC and service accounts. */
export const rbac: readonly Control[] = [
  {
    id: "5.1.1",
    title: "Only those who need it are cluster-admin",
    check: onCluster(({ objects }) =>
      reviewGrants(
        grantsOf(objects).filter(
          ({ binding: { metadata, roleRef } }) =>
            metadata.namespace === undefined && roleRef.name === "cluster-admin",
        ),
      ),
    ),
    fix: unbind,
  },
  {
    id: "5.1.2",
    title: "Only those who need it can read Secrets",
    check: whoCan(["get", "list", "watch"], { group: "", resources: ["secrets"] }),
    fix: unbind,
  },
  {
    id: "5.1.3",
    title: "Roles name their resources and verbs without wildcards",
    check: onCluster(({ objects }) =>
      review(
        "roles with wildcards",
        [...need(objects.clusterRoles), ...need(objects.roles)]
          .filter((role) => !isBuiltIn(role) && hasWildcard(role))
          .map(nameOf),
      ),
    ),
    fix: "List the resources and verbs that each role needs",
  },
  {
    id: "5.1.4",
    title: "Only those who need it can create pods",
    check: whoCan(["create"], { group: "", resources: ["pods"] }),
    fix: unbind,
  },
  {
    id: "5.1.5",
    title: "The default service accounts have no token and no permissions",
    check: onCluster(defaultServiceAccounts),
    fix: "Set automountServiceAccountToken to false on them, and give each workload its own service account",
  },
  {
    id: "5.1.6",
    title: "Only pods that call the API have a token",
    check: onCluster((evidence) =>
      review(
        "pods with a token",
        podsThat(evidence, ({ volumes = [] }) =>
          volumes.some(({ projected }) => projected?.sources?.some((source) => source.serviceAccountToken)),
        ),
      ),
    ),
    fix: "Set automountServiceAccountToken to false on the other pods",
  },
  {
    id: "5.1.7",
    title: "Nobody works as a member of system:masters",
    check: byReview,
    fix: "That group bypasses authorization. Check that no certificate or token for daily work has it",
  },
  {
    id: "5.1.8",
    title: "Only those who need it can bind, escalate or impersonate",
    check: whoCan(
      ["bind", "escalate", "impersonate"],
      { group: "rbac.authorization.k8s.io", resources: ["roles", "clusterroles"] },
      { group: "", resources: ["users", "groups", "serviceaccounts"] },
    ),
    fix: unbind,
  },
  {
    id: "5.1.9",
    title: "Only those who need it can create PersistentVolumes",
    check: whoCan(["create"], { group: "", resources: ["persistentvolumes"], isClusterScoped: true }),
    fix: unbind,
  },
  {
    id: "5.1.10",
    title: "Only those who need it can reach the kubelets' API",
    check: whoCan(["get", "create"], { group: "", resources: ["nodes/proxy"], isClusterScoped: true }),
    fix: unbind,
  },
  {
    id: "5.1.11",
    title: "Only those who need it can approve certificate requests",
    check: whoCan(["update", "patch"], {
      group: "certificates.k8s.io",
      resources: ["certificatesigningrequests/approval"],
      isClusterScoped: true,
    }),
    fix: unbind,
  },
  {
    id: "5.1.12",
    title: "Only those who need it can change admission webhooks",
    check: whoCan(["create", "update", "patch", "delete"], {
      group: "admissionregistration.k8s.io",
      resources: ["validatingwebhookconfigurations", "mutatingwebhookconfigurations"],
      isClusterScoped: true,
    }),
    fix: unbind,
  },
  {
    id: "5.1.13",
    title: "Only those who need it can create service account tokens",
    check: whoCan(["create"], { group: "", resources: ["serviceaccounts/token"] }),
    fix: unbind,
  },
];

function defaultServiceAccounts({ objects }: Evidence): Verdict {
  const mounted = need(objects.defaultServiceAccounts)
    .filter(({ automountServiceAccountToken }) => automountServiceAccountToken !== false)
    .map(({ metadata }) => metadata.namespace ?? "");
  const bound = grantsOf(objects)
    .filter(({ subject }) => subject.kind === "ServiceAccount" && subject.name === "default")
    .map(({ subject, binding }) => subject.namespace ?? binding.metadata.namespace ?? "");
  return review("namespaces whose default service account mounts its token or has a role", [
    ...mounted,
    ...bound,
  ]);
}
