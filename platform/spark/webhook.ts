import type { Chart } from "cdk8s";
import { RawObject, WebService } from "../../constructs/index.ts";
import type { ImageName } from "../images.ts";
import { read, singleReplica } from "../presets.ts";

const name = "spark-webhook";
const configurationName = "keelson-spark";
const secretName = `${name}-certificate`;
const port = 9443;

/**
 * Adds the operator's admission webhook, which issues its own certificate. `SparkJob` does not rely on it for its pods,
 * but without its validation a job's options could make the operator create pods in another namespace.
 */
export function addWebhook(chart: Chart, image: ImageName): WebService {
  const { namespace = "" } = chart;
  const configurations = ["mutating", "validating"].map(
    (type) => `${type}webhookconfigurations.admissionregistration.k8s.io` as const,
  );
  const service = new WebService(chart, name, {
    image,
    ...singleReplica("Spark retries the pods and submissions that fail while it is down"),
    size: { cpu: "10m", memory: "256Mi" },
    args: [
      "webhook",
      "start",
      `--webhook-port=${port}`,
      "--webhook-cert-dir=/tmp/certificate",
      `--webhook-secret-name=${secretName}`,
      `--webhook-secret-namespace=${namespace}`,
      `--webhook-svc-name=${name}`,
      `--webhook-svc-namespace=${namespace}`,
      `--mutating-webhook-name=${configurationName}`,
      `--validating-webhook-name=${configurationName}`,
    ],
    port: { https: port },
    health: { ready: { http: "/readyz", port: 8081 }, live: { http: "/healthz", port: 8081 } },
    // The API server is not a pod that a NetworkPolicy could select.
    access: { from: ["anywhere"] },
    rights: [
      { verbs: ["list", "watch"], resources: configurations },
      { verbs: ["get", "update"], resources: configurations, names: [configurationName] },
      { verbs: ["create"], resources: ["secrets"] },
      { verbs: ["get", "update"], resources: ["secrets"], names: [secretName] },
      { verbs: ["create", "update", "patch"], resources: ["events"] },
      { verbs: ["list", "watch"], resources: ["pods", "resourcequotas"], scope: "cluster" },
      {
        verbs: read,
        resources: [
          "sparkapplications.sparkoperator.k8s.io",
          "scheduledsparkapplications.sparkoperator.k8s.io",
        ],
        scope: "cluster",
      },
    ],
  });
  for (const action of ["mutate", "validate"] as const) {
    new RawObject(chart, action, {
      apiVersion: "admissionregistration.k8s.io/v1",
      kind: action === "mutate" ? "MutatingWebhookConfiguration" : "ValidatingWebhookConfiguration",
      metadata: { name: configurationName },
      webhooks: hooksOf(action, namespace),
    });
  }
  return service;
}

const versions = {
  sparkapplication: "v1beta2",
  scheduledsparkapplication: "v1beta2",
  sparkconnect: "v1alpha1",
};

function hooksOf(action: "mutate" | "validate", namespace: string): readonly object[] {
  const hook = (path: string, rule: object): object => ({
    name: `${path}.sparkoperator.k8s.io`,
    admissionReviewVersions: ["v1"],
    clientConfig: { service: { name, namespace, port, path: `/${path}` } },
    sideEffects: "None",
    failurePolicy: "Fail",
    rules: [rule],
  });
  const ofKinds = Object.entries(versions).map(([kind, version]) =>
    hook(`${action}-sparkoperator-k8s-io-${version}-${kind}`, {
      apiGroups: ["sparkoperator.k8s.io"],
      apiVersions: [version],
      resources: [`${kind}s`],
      operations: ["CREATE", "UPDATE"],
    }),
  );
  if (action === "validate") return ofKinds;
  const pods = { apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["CREATE"] };
  const objectSelector = { matchLabels: { "sparkoperator.k8s.io/launched-by-spark-operator": "true" } };
  return [{ ...hook("mutate--v1-pod", pods), objectSelector }, ...ofKinds];
}
