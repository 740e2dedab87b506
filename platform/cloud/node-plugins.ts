// Some vendors' DaemonSets may change every Node, because RBAC cannot limit a token to its own. Root on a worker could
// then label it a control plane node, and receive the controllers with their tokens.
import { type ApiObject, type Chart, JsonPatch } from "cdk8s";
import { RawObject } from "../../constructs/index.ts";
import { admissionObjects, changes, sendersNode } from "../../internal/kube/model/admission-policy.ts";
import { listAt, partAt, textAt } from "../../internal/kube/model/manifest-fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";

/** Keeps the ServiceAccounts of a chart's DaemonSets to their own Node, and away from Secrets. */
export function confineNodePlugins(chart: Chart, objects: readonly ApiObject[]): void {
  const ofKind = (kind: string): readonly ApiObject[] => objects.filter((object) => object.kind === kind);
  const accounts = new Set(
    ofKind("DaemonSet").map((object) => {
      const account = textAt(object.toJson(), "spec", "template", "spec", "serviceAccountName") || "default";
      return `${object.metadata.namespace ?? chart.namespace ?? ""}:${account}`;
    }),
  );
  const roles = ofKind("ClusterRoleBinding")
    .map((binding): unknown => binding.toJson())
    .filter((binding) =>
      listAt(binding, "subjects").some((each) =>
        accounts.has(`${textAt(each, "namespace")}:${textAt(each, "name")}`),
      ),
    )
    .map((binding) => partAt(binding, "roleRef")["name"]);
  for (const role of ofKind("ClusterRole").filter(({ name }) => roles.includes(name))) dropSecrets(role);
  for (const object of nodePluginPolicy(`${chart.namespace ?? ""}-nodes`, [...accounts]))
    new RawObject(chart, `nodes-${object.kind}`, object);
}

/** The domains of Kubernetes and of the vendors. Other keys are keelson's, the pod network's or the program's. */
const vendorKey = "^(.+[.])?(kubernetes[.]io|k8s[.]io|aws[.]com|azure[.]com)/";
const protectedLabel = "^(.+[.])?node-(role|restriction)[.]kubernetes[.]io/|^kubernetes[.]io/hostname$";

/** A plugin removes these once it is ready. */
const isStartupTaint =
  "t.key.endsWith('/agent-not-ready') || t.key == 'node.cloudprovider.kubernetes.io/uninitialized'";

/**
 * The policy and its binding. A rule that is too strict leaves new nodes tainted, so compare these with the writes of
 * each new release of the plugins.
 *
 * @param accounts as `namespace:name`
 */
export function nodePluginPolicy(name: string, accounts: readonly string[]): readonly KubeObject[] {
  const users = accounts.map((account) => `system:serviceaccount:${account}`);
  return admissionObjects({
    name,
    who: `request.userInfo.username in ${JSON.stringify(users)}`,
    resources: ["nodes", "nodes/status"],
    operations: ["UPDATE"],
    forbids: [
      {
        when: `request.name != ${sendersNode}`,
        message: "a node plugin can change only the Node on which it runs",
      },
      {
        when: `(variables.labels + variables.annotations).exists(k, !k.matches('${vendorKey}') || k.matches('${protectedLabel}'))`,
        message:
          "a node plugin can change only the labels and annotations of its cloud and of Kubernetes, except for the node's role and hostname",
      },
      {
        when: `oldObject.?spec.?taints.orValue([]).exists(t, !(${isStartupTaint}) && !object.?spec.?taints.orValue([]).exists(kept, kept.key == t.key && kept.effect == t.effect && kept.?value == t.?value))`,
        message: "a node plugin can remove only the taint that waits for it",
      },
      {
        when: ["spec.unschedulable", "spec.podCIDRs", "metadata.ownerReferences", "metadata.finalizers"]
          .map(changes)
          .join(" || "),
        message:
          "a node plugin cannot cordon or uncordon its Node, or change its pod CIDR, owners or finalizers",
      },
    ],
  });
}

/** Azure's plugin looks for a Secret with the cloud's credentials, which keelson gives to no worker. It starts without one. */
function dropSecrets(role: ApiObject): void {
  const rules = listAt(role.toJson(), "rules");
  const kept = rules.filter(({ resources }) => !(Array.isArray(resources) && resources.includes("secrets")));
  if (kept.length < rules.length) role.addJsonPatch(JsonPatch.replace("/rules", kept));
}
