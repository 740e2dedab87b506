// Whether a NetworkPolicy keeps a probe from passing, and whether the program wants that. Pure.
import { contains, enclosingCidr } from "../../../clusters/cidr.ts";
import { partOfLabel } from "../../../delivery/inventory/apply-set.ts";
import { hasController } from "../../../delivery/inventory/membership.ts";
import { itemsAt, text, valueAt } from "../../../internal/kube/model/fields.ts";
import type { Pod } from "../../../internal/kube/model/kinds.ts";
import { denyingPolicies, type Party } from "../../../internal/kube/model/network-policy.ts";
import { keyOf } from "../../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../../internal/kube/model/object.ts";
import { allContainers } from "../../../internal/kube/model/pod-template.ts";
import { isTemporary } from "../../../internal/kube/model/transition-policies.ts";
import { listed } from "../../../internal/validation/listed.ts";
import type { Fault } from "./path.ts";
import { correct, inObject, type Scene } from "./scene.ts";
import type { Endpoint } from "./snapshot.ts";

/** "intended" if the program's own policies deny a connection. Otherwise the other policies that do, if any. */
export type Denial = "intended" | readonly KubeObject[];

/** @param from undefined for a client outside the pod network, whose address may be any */
export function denialOf(scene: Scene, from: Pod | undefined, to: Endpoint, protocol: "TCP" | "UDP"): Denial {
  const portNames = allContainers(to.pod?.spec)
    .flatMap((container) => itemsAt(container, "ports"))
    .filter((port) => valueAt(port, "containerPort") === to.port)
    .map((port) => text(port, "name"));
  const ends = { from: partyOf(scene, from, from?.status?.podIP), to: partyOf(scene, to.pod, to.address) };
  const flow = { ...ends, protocol, port: to.port, portNames };
  const denying = denyingPolicies(scene.policies, flow);
  const edited = denying.filter((policy) => isEdited(scene, policy));
  if (edited.length > 0) return edited;
  // The denying policies of an end are all that select it, so a declared one among them would deny it alone too.
  return denying.some((policy) => isDeclared(scene, policy)) ? "intended" : denying;
}

/** The fault of a connection that has failed, if these policies deny it. */
export function policyFault(
  scene: Scene,
  policies: readonly KubeObject[],
  failure: string,
): Fault | undefined {
  const [first, ...others] = policies;
  if (first === undefined) return undefined;
  const { name, namespace = "" } = first.metadata;
  const more = others.length === 0 ? "" : `, like ${listed(others.map(nameOf))}`;
  const common = { ...inObject(scene, first), cause: keyOf(first), before: "network" } as const;
  if (isDeclared(scene, first))
    return {
      ...common,
      message: `it was changed by hand, and denies a connection${more}: ${failure}`,
      ...correct("its rules"),
    };
  return {
    ...common,
    message: `the program does not declare it, and it denies a connection${more}: ${failure}`,
    fix: "Ask whoever created it to allow this traffic, or delete it with the command",
    run: ["kubectl", "delete", `networkpolicy/${name}`, "-n", namespace],
  };
}

/** By any stack, or by an operator on its behalf. */
function isDeclared({ members }: Scene, policy: KubeObject): boolean {
  const { labels = {}, managedFields = [] } = policy.metadata;
  return (
    partOfLabel in labels ||
    hasController(policy) ||
    isTemporary(policy) ||
    managedFields.some(({ manager }) => manager.startsWith("pulumi-")) ||
    members.some(({ object }) => keyOf(object) === keyOf(policy))
  );
}

function isEdited({ members }: Scene, policy: KubeObject): boolean {
  const { edited = [], removed = [] } =
    members.find(({ object }) => keyOf(object) === keyOf(policy))?.changes ?? {};
  return edited.length + removed.length > 0;
}

function partyOf({ namespaces }: Scene, pod: Pod | undefined, address: string | undefined): Party {
  const isIn = (cidr: string): boolean => {
    const [start = "", length] = cidr.split("/");
    const range = enclosingCidr(start, Number(length));
    return address === undefined ? cidr === "0.0.0.0/0" : range !== undefined && contains(range, address);
  };
  if (pod === undefined || pod.spec?.hostNetwork === true) return { isIn };
  const { namespace, labels = {} } = pod.metadata;
  const namespaceLabels =
    namespaces.find(({ metadata }) => metadata.name === namespace)?.metadata.labels ?? {};
  return { isIn, pod: { namespace, labels, namespaceLabels } };
}
