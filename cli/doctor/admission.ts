// A webhook with ready pods still fails if its certificate, its port or the route to it is wrong. A dry run shows that.
import type { Session } from "../../delivery/api/session.ts";
import { KubeApi } from "../../internal/kube/api.ts";
import { KubeError } from "../../internal/kube/errors.ts";
import { Pod } from "../../internal/kube/model/kinds.ts";
import { listAt } from "../../internal/kube/model/manifest-fields.ts";
import { kindOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { podTemplateIn } from "../../internal/kube/model/pod-template.ts";
import { failedWebhookIn } from "../../internal/kube/status.ts";
import { shorten } from "../../internal/validation/shorten.ts";
import type { Finding } from "./finding.ts";
import type { Member } from "./members.ts";
import { workloadsIn } from "./paths/snapshot.ts";

/** Reports the webhooks that the API server cannot call for a new pod in an app's namespace, or for a change to an app. */
export async function checkAdmission(
  { target, paths, signal, mask }: Session,
  members: readonly Member[],
): Promise<readonly Finding[]> {
  // The session's own client would wait for the webhook to recover.
  const api = new KubeApi(target.client, signal, longestWebhookMs);
  const options = { dryRun: true, isRepeatable: false };
  const oneEach = (all: readonly Member[], keyOf: (object: KubeObject) => unknown): readonly KubeObject[] => [
    ...new Map(all.map(({ object }) => [keyOf(object), object])).values(),
  ];
  const outcomes = await Promise.allSettled([
    ...oneEach(workloadsIn(members), ({ metadata }) => metadata.namespace).map((each) =>
      api.create(Pod, podLike(each), options),
    ),
    ...oneEach(members, kindOf).map(async (each) =>
      api.patch(await paths.resourceOf(each, signal), each.metadata, {}, { ...options, metadataOnly: true }),
    ),
  ]);
  const failures = new Map<string, string>();
  for (const outcome of outcomes) {
    if (outcome.status === "fulfilled") continue;
    if (!(outcome.reason instanceof KubeError)) throw outcome.reason;
    // A refusal says nothing, because the request is not one that the app makes.
    const { serverMessage } = outcome.reason;
    const webhook = failedWebhookIn(serverMessage);
    if (webhook !== undefined) failures.set(webhook, serverMessage);
  }
  return [...failures].map(([webhook, message]) => ({
    code: "KEELSON_API_REFUSED",
    where: `webhook ${webhook}`,
    message: `the API server cannot call it, and so rejects every request that it matches: ${shorten(mask(message), 500)}`,
    fix: "Repair what the error names: the webhook's certificate, its caBundle, its port or its pods. If it is no longer needed, delete its configuration, which the command lists. Then run doctor again, which shows how to retry the pods that were refused",
    run: [
      "kubectl",
      "get",
      "validatingwebhookconfigurations,mutatingwebhookconfigurations",
      "-o",
      "custom-columns=KIND:kind,NAME:metadata.name,WEBHOOKS:webhooks[*].name",
    ],
    explainedBy: [`webhook ${webhook}`, "services"],
  }));
}

const longestWebhookMs = 35_000;

/** It has none of the app's labels, and only what it needs to get past Pod Security and quotas. */
function podLike(workload: KubeObject): Pick<KubeObject, "metadata"> & { readonly spec: object } {
  const spec = podTemplateIn(workload)?.spec ?? {};
  const [{ image, securityContext, resources } = {}] = listAt(spec, "containers");
  return {
    metadata: { name: "keelson-doctor-dry-run", namespace: workload.metadata.namespace ?? "" },
    spec: {
      securityContext: spec["securityContext"],
      containers: [{ name: "check", image, securityContext, resources }],
    },
  };
}
