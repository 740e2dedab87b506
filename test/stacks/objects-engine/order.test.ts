import assert from "node:assert/strict";
import fc from "fast-check";
import { KeelsonError } from "../../../internal/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { dependenciesIn } from "../../../stacks/components/workloads/objects-engine/dependencies.ts";
import { acyclicGraph, planOf } from "../../../stacks/rendering/plan.ts";
import { deployment } from "../../support/delivery/objects.ts";
import { widgetWebhook } from "../../support/delivery/operator-objects.ts";

const kinds = [
  "Namespace",
  "CustomResourceDefinition",
  "Secret",
  "Service",
  "Deployment",
  "NetworkPolicy",
  "LimitRange",
  "Role",
  "Widget",
];

const apiVersions: Readonly<Record<string, string>> = {
  CustomResourceDefinition: "apiextensions.k8s.io/v1",
  Deployment: "apps/v1",
  NetworkPolicy: "networking.k8s.io/v1",
  Role: "rbac.authorization.k8s.io/v1",
};

/** Objects, and for each the earlier objects that the program puts before it. */
const programs = fc
  .array(
    fc.tuple(fc.constantFrom(...kinds), fc.constantFrom("a", "b"), fc.array(fc.nat(), { maxLength: 3 })),
    {
      maxLength: 12,
    },
  )
  .map((drawn) => ({
    objects: drawn.map(([kind, namespace], index) => objectOf(kind, namespace, `n${index}`)),
    explicit: drawn.map(
      ([, , before], index) => new Set(index === 0 ? [] : before.map((each) => each % index)),
    ),
  }));

describe("The order of objects", () => {
  it("holds every object once, and adds no dependency that forms a cycle", () => {
    fc.assert(
      fc.property(programs, ({ objects, explicit }) => {
        const plan = planOf(objects, explicit);
        assert.deepEqual(new Set(plan.objects), new Set(objects));
        assert.equal(plan.objects.length, objects.length);
        assert.doesNotThrow(() => acyclicGraph(plan.objects, dependenciesIn(plan)));
      }),
    );
  });

  it("keeps what the program asks for", () => {
    fc.assert(
      fc.property(programs, ({ objects, explicit }) => {
        const plan = planOf(objects, explicit);
        objects.forEach((object, index) => {
          const place = plan.objects.indexOf(object);
          const before = (dependenciesIn(plan)[place] ?? []).map((earlier) => plan.objects[earlier]);
          for (const other of explicit[index] ?? []) assert.ok(before.includes(objects[other]));
        });
      }),
    );
  });

  it("is the same for the same program", () => {
    fc.assert(
      fc.property(programs, ({ objects, explicit }) => {
        assert.deepEqual(planOf(objects, explicit), planOf(structuredClone(objects), explicit));
      }),
    );
  });

  it("puts a custom resource after its CRD, wherever it was declared", () => {
    const definition = {
      ...objectOf("CustomResourceDefinition", "a", "widgets"),
      spec: { group: "example.com" },
    };
    const widget = { ...objectOf("Widget", "a", "mine"), apiVersion: "example.com/v1" };
    const plan = planOf([widget, definition], [new Set(), new Set()]);
    assert.deepEqual(
      plan.objects.map(({ kind }) => kind),
      ["CustomResourceDefinition", "Widget"],
    );
    assert.deepEqual(dependenciesIn(plan), [[], [0]]);
  });

  it("lets pods wait for what they refer to and for the policies that select them, and for nothing else", () => {
    const labels = { app: "web" };
    const notWeb = [{ key: "app", operator: "NotIn", values: ["web"] }];
    const spec = {
      containers: [],
      serviceAccountName: "web",
      volumes: [{ name: "v", secret: { secretName: "used" } }],
    };
    const objects = [
      { ...objectOf("Deployment", "a", "web"), spec: { template: { metadata: { labels }, spec } } },
      objectOf("ServiceAccount", "a", "web"),
      objectOf("Secret", "a", "used"),
      objectOf("Secret", "a", "unused"),
      objectOf("Secret", "b", "used"),
      { ...objectOf("NetworkPolicy", "a", "mine"), spec: { podSelector: { matchLabels: labels } } },
      { ...objectOf("NetworkPolicy", "a", "other"), spec: { podSelector: { matchLabels: { app: "db" } } } },
      { ...objectOf("NetworkPolicy", "a", "others"), spec: { podSelector: { matchExpressions: notWeb } } },
      { ...objectOf("NetworkPolicy", "a", "all"), spec: {} },
      objectOf("Role", "a", "any"),
      objectOf("Service", "a", "web"),
    ];
    const plan = planOf(
      objects,
      objects.map(() => new Set<number>()),
    );
    const place = plan.objects.findIndex(({ kind }) => kind === "Deployment");
    const before = dependenciesIn(plan)
      [place]?.map((earlier) => plan.objects[earlier])
      .map(describeObject);
    assert.deepEqual(before, [
      "ServiceAccount a/web",
      "Secret a/used",
      "NetworkPolicy a/mine",
      "NetworkPolicy a/all",
      "Role a/any",
    ]);
  });

  it("lets a pod injector's configuration wait for its server only if the app has no other pods", () => {
    const [server, service, validating] = widgetWebhook() as [KubeObject, KubeObject, KubeObject];
    const hook = {
      clientConfig: { service: { name: "webhook", namespace: "shop" } },
      rules: [{ apiGroups: [""], resources: ["pods"] }],
    };
    const injector = { ...validating, kind: "MutatingWebhookConfiguration", webhooks: [hook] };
    const dependencies = (...objects: readonly KubeObject[]): unknown =>
      dependenciesIn({ objects, explicit: objects.map(() => []) })[0];

    assert.deepEqual(dependencies(injector, server, service), [1, 2]);
    assert.deepEqual(dependencies(injector, server, service, deployment("gateway")), []);
  });

  it("lists objects as earlier releases did, because annotations and guards store that order", () => {
    const objects = ["Deployment", "LimitRange", "Role", "Service", "Secret", "Namespace"].map((kind) =>
      objectOf(kind, "a", "x"),
    );

    const plan = planOf(objects, [[5, 4, 3, 2, 1], [], [], [], [], []]);

    assert.deepEqual(
      plan.objects.map(({ kind }) => kind),
      ["Namespace", "Role", "Secret", "LimitRange", "Service", "Deployment"],
    );
    assert.deepEqual(plan.explicit.at(-1), [0, 1, 2, 3, 4]);
  });

  it("names an object that depends on itself", () => {
    const objects = [objectOf("Service", "a", "one"), objectOf("Service", "a", "two")];
    assert.throws(
      () => planOf(objects, [new Set([1]), new Set([0])]),
      (error) => KeelsonError.is(error) && /Service "(one|two)" depends on itself/.test(error.message),
    );
  });
});

function objectOf(kind: string, namespace: string, name: string): KubeObject {
  const apiVersion = apiVersions[kind] ?? "v1";
  const spec = kind === "Deployment" ? { template: { spec: { containers: [] } } } : {};
  return { apiVersion, kind, metadata: { name, namespace }, spec };
}

function describeObject(object: KubeObject | undefined): string {
  return `${object?.kind ?? ""} ${object?.metadata.namespace ?? ""}/${object?.metadata.name ?? ""}`;
}
