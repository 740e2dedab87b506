// Objects that someone has added to the cluster without the program, and that refuse requests.
import assert from "node:assert/strict";
import { succeed } from "../harness/command.ts";
import { eventually } from "../platform/gateway-requests.ts";
import type { IncidentLab } from "./lab.ts";
import type { Incident } from "./story.ts";

const admission = "admissionregistration.k8s.io/v1";
const creationOf = (resource: string) => [
  { apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources: [resource] },
];

/** No pod of the add-ons or of "billing" can be created. Like most webhooks, it leaves out kube-system. */
export const deadWebhook: Incident = {
  title: "a dead webhook",
  async start(lab) {
    const exempt = { key: "kubernetes.io/metadata.name", operator: "NotIn", values: ["kube-system", "shop"] };
    await lab.apply(
      {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: "scanner", namespace: "default" },
        spec: { selector: { app: "scanner" }, ports: [{ port: 443 }] },
      },
      {
        apiVersion: admission,
        kind: "ValidatingWebhookConfiguration",
        metadata: { name: "scanner" },
        webhooks: [
          {
            name: "pods.scanner.test",
            clientConfig: { service: { name: "scanner", namespace: "default" } },
            rules: creationOf("pods"),
            namespaceSelector: { matchExpressions: [exempt] },
            failurePolicy: "Fail",
            sideEffects: "None",
            admissionReviewVersions: ["v1"],
          },
        ],
      },
    );
    await waitForRefusal(lab, "run trial --image=keelson.dev/demo:1", /failed calling webhook/);
    return { kind: "webhook", where: "webhook pods.scanner.test" };
  },
  evidence: /scanner/,
  async follow(lab, { fix }) {
    const [words] = /delete \w+ "[^"]+"/.exec(fix) ?? assert.fail(fix);
    succeed(await lab.type(`npx keelson kubectl edge ${words}`));
    await lab.skipBackoff();
  },
  undo: (lab) => lab.kubectl("delete validatingwebhookconfiguration scanner --ignore-not-found"),
};

export const rejectedProbes: Incident = {
  title: "a policy that rejects probes",
  async start(lab) {
    const policy = {
      apiVersion: admission,
      kind: "ValidatingAdmissionPolicy",
      metadata: { name: "no-node-ports" },
      spec: {
        matchConstraints: { resourceRules: creationOf("services") },
        validations: [{ expression: "object.spec.type != 'NodePort'" }],
      },
    };
    await lab.apply(policy, bindingFor({}));
    await waitForRefusal(lab, "create service nodeport trial --tcp=80", /no-node-ports/);
    return { kind: "probe-rejected" };
  },
  evidence: /no-node-ports/,
  async follow(lab, { fix }) {
    const [key] = /keelson\.dev\/[\w-]+/.exec(fix) ?? assert.fail(fix);
    await lab.apply(bindingFor({ matchExpressions: [{ key, operator: "DoesNotExist" }] }));
  },
  undo: (lab) => lab.kubectl("delete validatingadmissionpolicybinding no-node-ports --ignore-not-found"),
};

export const blockedDrain: Incident = {
  title: "a budget that blocks a drain",
  async start(lab) {
    await lab.apply({
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata: { name: "frozen", namespace: "billing" },
      spec: { maxUnavailable: 0, selector: { matchLabels: { "app.kubernetes.io/name": "api" } } },
    });
    await lab.kubectl("-n billing wait pdb frozen '--for=jsonpath={.status.expectedPods}=1'");
    return { kind: "drain-blocked", where: "PodDisruptionBudget billing/frozen" };
  },
  async afterSwap(lab, { output }, previous) {
    assert.match(output, /Cannot drain node[^]*"frozen"[^]*kubectl delete pod/);
    await lab.assertNodes(previous);
    const { findings, output: printed } = await lab.doctor();
    assert.ok(
      findings.some(({ kind, where }) => kind === "pending" && where === previous),
      printed,
    );
  },
  async follow(lab, { command }) {
    succeed(await lab.type(command));
    succeed(await lab.up());
  },
  undo: (lab) => lab.kubectl("-n billing delete pdb frozen --ignore-not-found"),
};

function bindingFor(objectSelector: object): object {
  return {
    apiVersion: admission,
    kind: "ValidatingAdmissionPolicyBinding",
    metadata: { name: "no-node-ports" },
    spec: { policyName: "no-node-ports", validationActions: ["Deny"], matchResources: { objectSelector } },
  };
}

/** An API server takes a moment to load a new admission rule. */
function waitForRefusal(lab: IncidentLab, words: string, refusal: RegExp): Promise<void> {
  return eventually(async () => {
    assert.match(await lab.kubectl(`${words} --dry-run=server 2>&1 || true`), refusal);
  }, 30);
}
