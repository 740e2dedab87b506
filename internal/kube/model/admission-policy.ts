import type { KubeObject } from "./object.ts";

/** A write that a policy refuses. */
export interface ForbiddenWrite {
  /** A CEL expression that is true for it. */
  readonly when: string;
  /** What its sender is told. */
  readonly message: string;
}

/** What certain users must not write to one kind of object. Whatever it does not name stays allowed. */
export interface AdmissionPolicy {
  readonly name: string;
  /** A CEL expression that is true for the requests of those users. The rules never see anybody else's. */
  readonly who: string;
  /** @default [""] */
  readonly apiGroups?: readonly string[];
  readonly resources: readonly string[];
  readonly operations: readonly ("CREATE" | "UPDATE")[];
  readonly forbids: readonly ForbiddenWrite[];
  /** If true, the writes succeed with a warning. @default false */
  readonly onlyWarns?: boolean;
  readonly annotations?: Readonly<Record<string, string>>;
}

/** True for a kubelet's requests. */
export const isKubelet = "request.userInfo.username.startsWith('system:node:')";

/** The node of a kubelet, or of the pod for which a token was issued. Empty for all other users. */
export const sendersNode = `(${isKubelet} ? request.userInfo.username.substring(12) : request.userInfo.?extra[?'authentication.kubernetes.io/node-name'].orValue([''])[0])`;

/** True if a request sets, changes or removes a field. */
export function changes(path: string): string {
  const optional = path.replaceAll(".", ".?");
  return `(oldObject == null ? object.?${optional}.hasValue() : object.?${optional} != oldObject.?${optional})`;
}

/**
 * The policy and its binding. Its rules can use `variables.labels` and `variables.annotations`: the keys that the request
 * adds, changes or removes.
 */
export function admissionObjects(policy: AdmissionPolicy): readonly KubeObject[] {
  const { name, who, apiGroups = [""], resources, operations, forbids, onlyWarns, annotations } = policy;
  const apiVersion = "admissionregistration.k8s.io/v1";
  return [
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicy",
      metadata: { name, ...(annotations && { annotations }) },
      spec: {
        // Otherwise, an object that is too large to evaluate would pass.
        failurePolicy: "Fail",
        matchConstraints: { resourceRules: [{ apiGroups, apiVersions: ["*"], resources, operations }] },
        matchConditions: [{ name: "sender", expression: who }],
        variables: ["labels", "annotations"].flatMap(changedKeys),
        validations: forbids.map(({ when, message }) => ({
          expression: `!(${when})`,
          message,
          reason: "Forbidden",
        })),
      },
    },
    {
      apiVersion,
      kind: "ValidatingAdmissionPolicyBinding",
      metadata: { name },
      spec: { policyName: name, validationActions: [onlyWarns === true ? "Warn" : "Deny"] },
    },
  ];
}

function changedKeys(field: string): readonly object[] {
  const [after, before] = [`variables.${field}After`, `variables.${field}Before`];
  return [
    { name: `${field}After`, expression: `object.metadata.?${field}.orValue({})` },
    {
      name: `${field}Before`,
      expression: `oldObject == null ? {} : oldObject.metadata.?${field}.orValue({})`,
    },
    {
      name: field,
      expression: `${after}.filter(k, !(k in ${before}) || ${before}[k] != ${after}[k]) + ${before}.filter(k, !(k in ${after}))`,
    },
  ];
}
