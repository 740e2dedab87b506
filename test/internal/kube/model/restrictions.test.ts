import assert from "node:assert/strict";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { restrictsRelease } from "../../../../internal/kube/model/restrictions.ts";
import { configMap, deployment, widget } from "../../../support/delivery/objects.ts";

const metadata = { name: "policy", namespace: "shop" };

function policy(app: string | undefined, ...policyTypes: readonly string[]): KubeObject {
  const podSelector = app === undefined ? {} : { matchLabels: { app } };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata,
    spec: { podSelector, policyTypes },
  };
}

function istio(kind: string, spec: object): KubeObject {
  return { apiVersion: "security.istio.io/v1", kind, metadata, spec };
}

describe("An object that a release drops", () => {
  type Row = readonly [title: string, object: KubeObject, remaining?: KubeObject[], dropped?: KubeObject[]];
  const first: readonly Row[] = [
    ["is the only policy of its pods", policy("web")],
    ["isolates another direction", policy("web", "Egress"), [policy("web")]],
    ["isolates the whole namespace", policy(undefined), [policy("web")]],
    ["isolates the pods of an operator", policy("db"), [widget("db")]],
    ["denies requests", istio("AuthorizationPolicy", { action: "DENY" }), [istio("AuthorizationPolicy", {})]],
    ["requires mutual TLS", istio("PeerAuthentication", { mtls: { mode: "STRICT" } })],
  ];
  const last: readonly Row[] = [
    ["is no policy", configMap("settings")],
    ["is only renamed", policy("web"), [policy("web")]],
    ["is an exception to a default denial", policy("web"), [policy(undefined)]],
    ["protects a workload that is dropped too", policy("api"), [], [deployment("api")]],
    ["may protect a custom resource that is dropped too", policy("db"), [], [widget("db")]],
    ["permits plain text", istio("PeerAuthentication", { mtls: { mode: "PERMISSIVE" } })],
  ];

  for (const row of [...first, ...last]) {
    const [title, object, others = [], dropped = []] = row;
    it(`is deleted ${first.includes(row) ? "before" : "after"} the wait if it ${title}`, () => {
      const remaining = [deployment("web"), ...others];

      assert.equal(restrictsRelease(object, { remaining, dropped }), first.includes(row));
    });
  }
});
