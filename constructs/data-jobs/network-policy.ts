import type { NetworkPolicy } from "../kubernetes/types.ts";
import { ingressRules } from "../networking/network-policy-rules.ts";

/** Where an operator runs, and the port of a job's pods to which it connects. */
export interface OperatorAccess {
  readonly namespace: string;
  readonly port: number;
}

/** Adds the operator, and the traffic between the job's own pods. Both engines choose some of their ports at random. */
export function dataJobPolicy(policy: NetworkPolicy, operator: OperatorAccess | undefined): NetworkPolicy {
  const { podSelector = {}, ingress = [], egress = [] } = policy.spec ?? {};
  const ownPods = [{ podSelector }];
  const fromOperator =
    operator === undefined
      ? []
      : ingressRules([{ peer: { namespace: operator.namespace } }], [operator.port], undefined);
  const isOpen = egress.some((rule) => Object.keys(rule).length === 0);
  return {
    ...policy,
    spec: {
      ...policy.spec,
      ingress: [{ from: ownPods }, ...fromOperator, ...ingress],
      egress: isOpen ? egress : [...egress, { to: ownPods }],
    },
  };
}
