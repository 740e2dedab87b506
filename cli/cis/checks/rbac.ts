import { listed } from "../../../internal/validation/listed.ts";
import { type Check, passIf, type Verdict } from "../control.ts";
import type { ApiObjects } from "../evidence/api.ts";
import type { Binding, Named, Role, Rule, Subject } from "../evidence/objects.ts";
import { need } from "../evidence/reading.ts";
import { nameOf, review, systemNamespace } from "./review.ts";
import { onCluster } from "./scopes.ts";

/** The rules that one binding gives one subject. */
export interface Grant {
  readonly subject: Subject;
  readonly binding: Binding;
  readonly rules: readonly Rule[];
}

interface Resources {
  readonly group: string;
  readonly resources: readonly string[];
  /** Whether a RoleBinding has no effect on them. @default false */
  readonly isClusterScoped?: true;
}

/** Every grant, except those that Kubernetes makes to its own components. */
export function grantsOf(objects: ApiObjects): readonly Grant[] {
  const roles = new Map(
    [...need(objects.clusterRoles), ...need(objects.roles)].map((role) => [nameOf(role), role]),
  );
  return [...need(objects.clusterRoleBindings), ...need(objects.roleBindings)].flatMap((binding) => {
    const { metadata, roleRef, subjects = [] } = binding;
    const role = roles.get(
      roleRef.kind === "Role" ? `${metadata.namespace ?? ""}/${roleRef.name}` : roleRef.name,
    );
    return subjects
      .filter((subject) => !(isBuiltIn(binding) && isComponent(subject)))
      .map((subject) => ({ subject, binding, rules: role?.rules ?? [] }));
  });
}

/** Reviews who has one of the verbs on any of the resources. */
export function whoCan(verbs: readonly string[], ...targets: readonly Resources[]): Check {
  const allows = (rule: Rule, { metadata }: Binding): boolean =>
    verbs.some((verb) => matches(rule.verbs, verb)) &&
    targets.some((on) => covers(rule, on) && !(on.isClusterScoped && metadata.namespace));
  return onCluster(({ objects }) =>
    reviewGrants(
      grantsOf(objects).filter(({ binding, rules }) => rules.some((rule) => allows(rule, binding))),
    ),
  );
}

/** Fails for a grant to everybody. Whether a particular subject needs its grant is for a person to decide. */
export function reviewGrants(grants: readonly Grant[]): Verdict {
  const open = grants.filter(
    ({ subject }) => subject.kind !== "ServiceAccount" && everybody.has(subject.name),
  );
  if (open.length > 0) return passIf(false, `granted to everybody: ${listed(open.map(describe))}`);
  return review("grants besides Kubernetes' own", grants.map(describe));
}

export function isBuiltIn({ metadata: { labels } }: Named): boolean {
  return labels?.["kubernetes.io/bootstrapping"] === "rbac-defaults";
}

export function hasWildcard({ rules }: Role): boolean {
  return (rules ?? []).some(({ apiGroups = [], resources = [], verbs }) =>
    [...apiGroups, ...resources, ...verbs].some((each) => each.startsWith("*")),
  );
}

const everybody: ReadonlySet<string> = new Set([
  "system:anonymous",
  "system:authenticated",
  "system:serviceaccounts",
  "system:unauthenticated",
]);

/** A subject that somebody has added to a built-in binding is not one of these. */
function isComponent({ kind, name, namespace }: Subject): boolean {
  if (kind === "ServiceAccount") return namespace === systemNamespace && name !== "default";
  return name === "system:masters" || name.startsWith("system:kube-");
}

function covers({ apiGroups = [], resources = [] }: Rule, on: Resources): boolean {
  return (
    matches(apiGroups, on.group) &&
    on.resources.some((name) => matches(resources, name) || resources.includes(name.replace(/^.*\//, "*/")))
  );
}

function matches(allowed: readonly string[], wanted: string): boolean {
  return allowed.includes("*") || allowed.includes(wanted);
}

function describe({ subject: { kind, name, namespace }, binding }: Grant): string {
  return `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name} (binding ${nameOf(binding)})`;
}
