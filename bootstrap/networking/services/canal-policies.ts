// Every node has a token of Canal, and RBAC cannot limit it to that node. A rule that is too strict breaks the pod
// network, so compare these with the writes of each new Calico minor: `calico-node -startup`, Felix and the CNI plugin.
import type { Cluster } from "../../../clusters/cluster.ts";
import { addressAnnotation } from "../../core/api/node-settings.ts";
import {
  type AdmissionPolicy,
  changes,
  isKubelet,
  sendersNode,
} from "../../../internal/kube/model/admission-policy.ts";

const who = "request.userInfo.username == 'system:serviceaccount:kube-system:canal'";

/** A status update can change these too. */
const changesMetadata = [
  "size(variables.labels) > 0",
  changes("metadata.ownerReferences"),
  changes("metadata.finalizers"),
].join(" || ");

/** flannel and Felix write their annotations, and the condition NetworkUnavailable. */
const nodes: AdmissionPolicy = {
  name: "keelson-canal-nodes",
  who,
  resources: ["nodes/status"],
  operations: ["UPDATE"],
  forbids: [
    { when: `request.name != ${sendersNode}`, message: "Canal can change only the Node on which it runs" },
    { when: changesMetadata, message: "Canal cannot change a Node's labels, owners or finalizers" },
    {
      when: "variables.annotations.exists(k, k.startsWith('keelson.dev/'))",
      message: "Canal cannot change keelson's annotations",
    },
  ],
};

/** The CNI plugin annotates a pod with its addresses. */
const pods: AdmissionPolicy = {
  name: "keelson-canal-pods",
  who,
  resources: ["pods/status"],
  operations: ["UPDATE"],
  forbids: [
    {
      when: `oldObject.spec.?nodeName.orValue('-') != ${sendersNode}`,
      message: "Canal can change only the pods of the node on which it runs",
    },
    { when: changesMetadata, message: "Canal cannot change a pod's labels, owners or finalizers" },
  ],
};

const is = (resource: string): string => `request.resource.resource == '${resource}'`;

/**
 * Whichever node starts first creates Calico's settings, and each start completes them. It fails if it cannot, so these
 * rules let it, and a node starts even after a user has deleted or replaced them.
 */
const settings: AdmissionPolicy = {
  name: "keelson-canal-settings",
  who,
  apiGroups: ["crd.projectcalico.org"],
  resources: ["*"],
  operations: ["CREATE", "UPDATE"],
  forbids: [
    {
      // A FelixConfiguration named `node.NAME`, or one with a selector, configures other nodes.
      when: `object.metadata.name != 'default' && !(${is("tiers")} && object.metadata.name in ['kube-admin', 'kube-baseline'])`,
      message: "Canal can create only Calico's default objects",
    },
    {
      when: `${is("felixconfigurations")} && oldObject != null && oldObject.?spec.?reportingInterval.hasValue() && oldObject.?spec.?logSeverityScreen.orValue('') != ''`,
      message: "Canal cannot change the settings of Felix",
    },
    {
      when: `${is("clusterinformations")} && object.?spec.?datastoreReady.orValue(true) == false && ${changes("spec.datastoreReady")}`,
      message: "Canal cannot pause the pod network",
    },
  ],
};

const publicIp = "flannel.alpha.coreos.com/public-ip";

/** With these, an administrator gives flannel another address, such as that of a NAT. */
const overrides = [`${publicIp}-overwrite`, "flannel.alpha.coreos.com/node-public-ip"];

/** The other nodes send pod traffic to the address that flannel announces, and their firewalls admit it. */
function addresses(onlyWarns: boolean): AdmissionPolicy {
  const sources = JSON.stringify([addressAnnotation, ...overrides]);
  const isDeclared = `${sources}.exists(k, variables.annotationsBefore[?k] == variables.annotationsAfter[?'${publicIp}'])`;
  return {
    name: "keelson-canal-addresses",
    onlyWarns,
    who: `${who} || ${isKubelet}`,
    resources: ["nodes", "nodes/status"],
    operations: ["CREATE", "UPDATE"],
    forbids: [
      {
        when: `'${publicIp}' in variables.annotations && '${addressAnnotation}' in variables.annotationsBefore && !${isDeclared}`,
        message: `a node can announce only the address in its annotation ${addressAnnotation}. If its address has changed, correct the program and run "pulumi up"`,
      },
      {
        when: `variables.annotations.exists(k, k in ${JSON.stringify(overrides)})`,
        message: "only an administrator can give flannel another address",
      },
    ],
  };
}

/** The policies that keep the pod network's records to the node that they describe. */
export function canalPolicies({
  network,
  cloudProvider,
}: Pick<Cluster, "network" | "cloudProvider">): readonly AdmissionPolicy[] {
  // Then flannel announces an address that the program does not declare: the interface's, or the one that the cloud lists first.
  const isAddressUnknown = network.interface !== undefined || cloudProvider !== undefined;
  return [addresses(isAddressUnknown), nodes, pods, settings];
}
