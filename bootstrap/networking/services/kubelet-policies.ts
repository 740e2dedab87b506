// Kubernetes' NodeRestriction already keeps a kubelet to its own Node and pods, and away from its taints and its role.
import { servingAnnotation } from "../../core/api/node-settings.ts";
import {
  type AdmissionPolicy,
  changes,
  isKubelet,
  sendersNode,
} from "../../../internal/kube/model/admission-policy.ts";

export const nodePolicyName = "keelson-kubelet-nodes";
export const mirrorPolicyName = "keelson-kubelet-mirror-pods";

/** On the policy for Nodes: the keys of the program's labels that it protects, separated by commas. */
export const labelsAnnotation = "keelson.dev/labels";

/** What a kubelet must not write to its Node: what others have decided about it. */
export function kubeletNodePolicy(labels: readonly string[]): AdmissionPolicy {
  const hostname = "'kubernetes.io/hostname'";
  return {
    name: nodePolicyName,
    annotations: { [labelsAnnotation]: labels.join() },
    who: isKubelet,
    resources: ["nodes", "nodes/status"],
    operations: ["CREATE", "UPDATE"],
    forbids: [
      {
        // The renewal timer reports the expiry of the kubelet's own certificate.
        when: `variables.annotations.exists(k, k.startsWith('keelson.dev/') && k != '${servingAnnotation}')`,
        message: "a node cannot change keelson's annotations",
      },
      {
        when: `variables.labels.exists(k, k.startsWith('keelson.dev/') || k in ${JSON.stringify(labels)})`,
        message:
          "a node cannot set a label of keelson, or one that the program gives to any host. Remove it from the kubelet's --node-labels, and set it in the program",
      },
      {
        // Local volumes and pinned pods find their node by it.
        when: `${hostname} in variables.labels && variables.labelsAfter[?${hostname}].orValue('') != object.metadata.name`,
        message: "the label kubernetes.io/hostname must be the node's name",
      },
      {
        // The other nodes would route that range to it.
        when: `${changes("spec.podCIDR")} || ${changes("spec.podCIDRs")}`,
        message: "a node cannot choose its pod CIDR",
      },
      {
        when: "oldObject != null && oldObject.?spec.?unschedulable.orValue(false) && !object.?spec.?unschedulable.orValue(false)",
        message: "a node cannot uncordon itself",
      },
      {
        when: changes("metadata.finalizers"),
        message: "a node cannot keep its Node from being deleted",
      },
    ],
  };
}

/** The labels that kubeadm gives to static pods. It finds etcd's members by them, so no node is refused these. */
const kubeadmLabels = ["component", "tier"];

/** Whether `mirrorPodPolicy` refuses a mirror pod's label. Pure. */
export function isRefusedLabel(key: string, namespace: string, componentLabels: readonly string[]): boolean {
  return namespace !== "kube-system" || ![...kubeadmLabels, ...componentLabels].includes(key);
}

/**
 * A kubelet can create a mirror pod in any namespace, and Services would send it traffic by its labels. A static pod
 * runs even if its mirror pod is refused.
 *
 * @param componentLabels the keys of the labels that the program adds to the control plane's pods
 */
export function mirrorPodPolicy(componentLabels: readonly string[], onlyWarns: boolean): AdmissionPolicy {
  const allowed = JSON.stringify([...kubeadmLabels, ...componentLabels]);
  return {
    name: mirrorPolicyName,
    onlyWarns,
    who: isKubelet,
    resources: ["pods"],
    operations: ["CREATE"],
    forbids: [
      {
        when: `variables.labels.exists(k, request.namespace != 'kube-system' || !(k in ${allowed}))`,
        message:
          "a static pod cannot have labels, because Services could select it. Remove them, or use a DaemonSet",
      },
    ],
  };
}

/**
 * Kubelets and many pods may write Events about any object. keelson replaces a hosted etcd member when its kubelet
 * reports that its volume is gone, so no other node may speak for that kubelet.
 */
export const eventPolicy: AdmissionPolicy = {
  name: "keelson-kubelet-events",
  who: `${sendersNode} != ''`,
  apiGroups: ["", "events.k8s.io"],
  resources: ["events"],
  operations: ["CREATE", "UPDATE"],
  forbids: ["source", "deprecatedSource"].map((field) => ({
    when: `[object, oldObject].exists(e, e != null && dyn(e).?${field}.?component.orValue('') == 'kubelet' && dyn(e).?${field}.?host.orValue('') != ${sendersNode})`,
    message: "a node cannot write the Events of another node's kubelet",
  })),
};
