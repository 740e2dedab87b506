import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { render } from "../../../constructs/testing/index.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import { at, listAt, textAt } from "../../../internal/kube/model/manifest-fields.ts";
import { podTemplateIn } from "../../../internal/kube/model/pod-template.ts";
import { namespaceOf } from "../../../platform/add-on.ts";
import { planAddOns, type PlatformSpec } from "../../../platform/plan.ts";
import { smallCluster } from "../../platform/cluster.ts";
import { kubeconfigFor } from "../kube/api-server.ts";
import type { RealApiServer } from "../kube/real-api-server.ts";

/** What an add-on's controller would have in its pod. */
export interface AddOnAccount {
  readonly kubeconfig: string;
  readonly kubeconfigPath: string;
  readonly args: readonly string[];
}

/** Applies the ServiceAccount and the RBAC permissions of the one add-on in `spec`, and issues a token. */
export async function addOnAccount(server: RealApiServer, spec: PlatformSpec): Promise<AddOnAccount> {
  const [plan = assert.fail()] = planAddOns(spec, smallCluster);
  const namespace = namespaceOf(plan);
  const { objects } = render(plan.render, { namespace });
  const pod = objects.map(podTemplateIn).find(Boolean)?.spec;
  await applyObjects(
    server.client,
    [
      { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
      ...objects.filter(({ kind }) => /^ServiceAccount$|Role/.test(kind)),
    ],
    { fieldManager: "keelson-test" },
  );
  const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${textAt(pod, "serviceAccountName")}/token`;
  const issued = await server.client.request({ method: "POST", path, body: { spec: {} } });
  const { url, certificate } = server.access;
  const kubeconfig = kubeconfigFor(url, certificate, textAt(issued, "status", "token"));
  const kubeconfigPath = `${server.kubeconfigPath}-${plan.name}`;
  await writeFile(kubeconfigPath, kubeconfig, { mode: 0o600 });
  return { kubeconfig, kubeconfigPath, args: at(listAt(pod, "containers")[0], "args") as readonly string[] };
}
