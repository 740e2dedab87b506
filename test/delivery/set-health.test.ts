import assert from "node:assert/strict";
import { digestAnnotation, objectDigest, releaseDigest } from "../../delivery/inventory/digest.ts";
import { evaluateSetHealth } from "../../delivery/health/set-health.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { annotated, configMap, deployment, rolledOut } from "../support/delivery/objects.ts";

function applied(object: KubeObject, live: Partial<KubeObject> = {}): KubeObject {
  const annotations = { [digestAnnotation]: objectDigest(object) };
  return { ...object, ...live, metadata: { ...object.metadata, ...live.metadata, annotations } };
}

function releaseOf(...objects: readonly KubeObject[]): string {
  return releaseDigest(objects.map(objectDigest));
}

const web = deployment("web");
const settings = configMap("settings");
const release = releaseOf(web, settings);

function living(generation: number, status: object): readonly KubeObject[] {
  return [
    applied(web, { metadata: { name: "web", namespace: "shop", generation }, status }),
    applied(settings),
  ];
}

describe("evaluateSetHealth", () => {
  it("is content with exactly the release, when its controllers are done", () => {
    const health = evaluateSetHealth(living(3, rolledOut(3)), release);

    assert.deepEqual([health.state, health.reasons, health.release], ["healthy", [], release]);
  });

  it("does not count hooks, unless an older version applied them as part of the release", () => {
    const hook = annotated(configMap("script"), { "helm.sh/hook": "pre-install" });
    const members = [applied(settings), annotated(applied(hook), { "helm.sh/hook": "pre-install" })];

    for (const wanted of [releaseOf(settings), releaseOf(settings, hook)])
      assert.equal(evaluateSetHealth(members, wanted).state, "healthy");
  });

  it("does not take an empty set for a healthy one (Karmada #7455)", () => {
    const health = evaluateSetHealth([], releaseDigest([]));

    assert.deepEqual(
      [health.state, health.reasons],
      ["progressing", ["the app has no objects in the cluster"]],
    );
  });

  it("does not advance on a status of the generation before (Argo CD #29410)", () => {
    const health = evaluateSetHealth(living(4, rolledOut(3)), release);

    assert.equal(health.state, "progressing");
    assert.deepEqual(health.reasons, [
      "apps/Deployment shop/web is InProgress: its controller has not processed the latest change yet: it has observed generation 3, but the latest is 4",
    ]);
  });

  it("does not advance on healthy objects of another release", () => {
    const health = evaluateSetHealth(
      living(3, rolledOut(3)),
      releaseOf(deployment("web", { spec: { replicas: 5 } }), settings),
    );

    assert.equal(health.state, "progressing");
    assert.match(health.reasons.join(), /missing or belong to another release/);
  });

  it("does not advance while a member is missing, or one too many is there", () => {
    const [first, second] = living(3, rolledOut(3));

    for (const members of [[first!], [first!, second!, applied(configMap("old"))]]) {
      assert.equal(evaluateSetHealth(members, release).state, "progressing");
    }
  });

  it("does not take a rollout that is paused for one that is over", () => {
    const paused = deployment("web", { spec: { paused: true } });
    const member = applied(paused, {
      metadata: { name: "web", namespace: "shop", generation: 1 },
      status: rolledOut(1),
    });

    const health = evaluateSetHealth([member], releaseOf(paused));

    assert.equal(health.state, "progressing");
    assert.match(health.reasons.join(), /is Paused/);
  });

  it("has failed when a rollout has passed its deadline", () => {
    const conditions = [
      { type: "Progressing", status: "False", reason: "ProgressDeadlineExceeded", message: "late" },
    ];

    const health = evaluateSetHealth(living(3, { ...rolledOut(3), conditions }), release);

    assert.deepEqual(
      [health.state, health.reasons],
      ["failed", ["apps/Deployment shop/web is Failed: late"]],
    );
  });
});
