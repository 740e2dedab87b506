// Admission webhooks and aggregated APIs: the services that the API server itself calls.
import type { KubeApi } from "../../internal/kube/api.ts";
import { itemsAt, text, valueAt } from "../../internal/kube/model/fields.ts";
import {
  ApiService,
  Deployment,
  EndpointSlice,
  MutatingWebhookConfiguration,
  Service,
  ValidatingWebhookConfiguration,
} from "../../internal/kube/model/kinds.ts";
import { selects } from "../../internal/kube/model/label-selector.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { podTemplateAt } from "../../internal/kube/model/pod-template.ts";
import { conditionOf } from "../../internal/kube/model/readiness-conditions.ts";
import type { Checks } from "./checks.ts";
import type { Finding } from "./finding.ts";

/** Reports the webhooks that make requests fail, because no ready pod serves them. */
export async function checkWebhooks(checks: Checks, api: KubeApi): Promise<readonly Finding[]> {
  const lists = await Promise.all([
    api.list(MutatingWebhookConfiguration),
    api.list(ValidatingWebhookConfiguration),
  ]);
  const found = lists.flat().flatMap((configuration) =>
    itemsAt(configuration, "webhooks")
      .filter(
        (webhook) => text(webhook, "failurePolicy") !== "Ignore" && itemsAt(webhook, "rules").length > 0,
      )
      .map((webhook) => checkWebhook(checks, api, configuration, webhook)),
  );
  return (await Promise.all(found)).flat();
}

/** Reports the aggregated APIs that are unavailable. */
export async function checkApiServices(api: KubeApi): Promise<readonly Finding[]> {
  return (await api.list(ApiService)).flatMap((service): readonly Finding[] => {
    const available = conditionOf(service, "Available");
    if (text(available, "status") !== "False") return [];
    const { name } = service.metadata;
    return [
      {
        code: "KEELSON_API_REFUSED",
        where: `APIService ${name}`,
        message: `it is unavailable, which also blocks the deletion of Namespaces: ${text(available, "message")}`,
        fix: "Bring back the pods of its Service. If they were uninstalled, delete the APIService",
        run: ["kubectl", "describe", `apiservice/${name}`],
      },
    ];
  });
}

async function checkWebhook(
  checks: Checks,
  api: KubeApi,
  { kind, metadata }: KubeObject,
  webhook: unknown,
): Promise<readonly Finding[]> {
  const where = `webhook ${text(webhook, "name")}`;
  const name = text(webhook, "clientConfig.service.name");
  const namespace = text(webhook, "clientConfig.service.namespace");
  const service = name === "" ? undefined : await api.get(Service, { name, namespace });
  if (name === "" || text(service, "spec.type") === "ExternalName") {
    checks.skip(where, "it runs outside the cluster");
    return [];
  }
  if (service && (await hasReadyEndpoint(api, service))) return [];
  const stopped = service && (await stoppedDeploymentOf(api, service));
  const action = stopped
    ? ["scale", `deployment/${stopped}`, "--replicas=1"]
    : ["get", "deployments,pods,services"];
  return [
    {
      code: "KEELSON_API_REFUSED",
      where,
      message: `its Service ${namespace}/${name} ${service ? "has no ready pod" : "does not exist"}, so the API server rejects every request that the webhook matches`,
      fix: `Bring back its pods. If they were uninstalled, delete ${kind} "${metadata.name}". Then run doctor again, which shows how to retry the pods that were refused`,
      run: ["kubectl", ...action, `--namespace=${namespace}`],
      explains: [`webhook ${text(webhook, "name")}`],
    },
  ];
}

async function hasReadyEndpoint(api: KubeApi, { metadata: { name, namespace } }: Service): Promise<boolean> {
  const slices = await api.list(EndpointSlice, { namespace, labels: `kubernetes.io/service-name=${name}` });
  return slices
    .flatMap((slice) => itemsAt(slice, "endpoints"))
    .some((each) => valueAt(each, "conditions.ready") !== false);
}

/** The name of a Deployment behind the Service that was scaled to zero. */
async function stoppedDeploymentOf(api: KubeApi, service: Service): Promise<string | undefined> {
  const matchLabels = valueAt(service, "spec.selector");
  if (matchLabels === undefined) return undefined;
  const deployments = await api.list(Deployment, { namespace: service.metadata.namespace });
  return deployments.find(
    (each) =>
      each.spec.replicas === 0 && selects({ matchLabels }, podTemplateAt(each, ["spec", "template"]).labels),
  )?.metadata.name;
}
