// Which connections NetworkPolicies allow (https://kubernetes.io/docs/concepts/services-networking/network-policies/).
import { itemsAt, text, valueAt } from "./fields.ts";
import { selects } from "./label-selector.ts";
import { numberAt } from "./manifest-fields.ts";
import type { KubeObject, Labels } from "./object.ts";
import { directionsOf } from "./transition-policies.ts";

/** One end of a connection. */
export interface Party {
  /** Whether its address is in a range, such as `10.0.0.0/8`. */
  readonly isIn: (cidr: string) => boolean;
  /** @default - it is not in the pod network */
  readonly pod?: { readonly namespace: string; readonly labels: Labels; readonly namespaceLabels: Labels };
}

/** A connection, after any Service has been replaced with its endpoint. */
export interface Flow {
  readonly from: Party;
  readonly to: Party;
  readonly protocol: "TCP" | "UDP";
  readonly port: number;
  /** The names that the receiving pod has for the port. */
  readonly portNames: readonly string[];
}

/** The policies that isolate an end of a connection, if none of them allows it. Empty if it is allowed. */
export function denyingPolicies(policies: readonly KubeObject[], flow: Flow): readonly KubeObject[] {
  const ends = [
    { direction: "Egress", own: flow.from, peers: "to", peer: flow.to },
    { direction: "Ingress", own: flow.to, peers: "from", peer: flow.from },
  ];
  return ends.flatMap(({ direction, own: { pod }, peers, peer }) => {
    if (pod === undefined) return [];
    const isolating = policies.filter(
      (policy) =>
        policy.metadata.namespace === pod.namespace &&
        directionsOf(policy).includes(direction) &&
        selects(valueAt(policy, "spec.podSelector") ?? {}, pod.labels),
    );
    const allows = (rule: unknown): boolean =>
      anyOrNone(itemsAt(rule, "ports"), (port) => matchesPort(port, flow)) &&
      anyOrNone(itemsAt(rule, peers), (each) => matchesPeer(each, peer, pod.namespace));
    const rules = isolating.flatMap((policy) => itemsAt(policy, `spec.${direction.toLowerCase()}`));
    return rules.some(allows) ? [] : isolating;
  });
}

/** An empty list matches everything. */
function anyOrNone(items: readonly unknown[], matches: (item: unknown) => boolean): boolean {
  return items.length === 0 || items.some(matches);
}

function matchesPort(rule: unknown, { protocol, port, portNames }: Flow): boolean {
  const wanted = valueAt(rule, "port");
  if ((text(rule, "protocol") || "TCP") !== protocol) return false;
  if (typeof wanted === "string") return portNames.includes(wanted);
  return typeof wanted !== "number" || (port >= wanted && port <= (numberAt(rule, "endPort") ?? wanted));
}

function matchesPeer(rule: unknown, { isIn, pod }: Party, ownNamespace: string): boolean {
  const cidr = text(rule, "ipBlock.cidr");
  if (cidr !== "") return isIn(cidr) && !itemsAt(rule, "ipBlock.except").map(String).some(isIn);
  const namespaces = valueAt(rule, "namespaceSelector");
  return (
    pod !== undefined &&
    (namespaces === undefined ? pod.namespace === ownNamespace : selects(namespaces, pod.namespaceLabels)) &&
    selects(valueAt(rule, "podSelector") ?? {}, pod.labels)
  );
}
