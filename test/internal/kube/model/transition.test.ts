import assert from "node:assert/strict";
import { render } from "../../../../constructs/testing/index.ts";
import { canary, WebService, type WebServiceProps, Worker } from "../../../../constructs/index.ts";
import { keyOf } from "../../../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { planTransition } from "../../../../internal/kube/model/transition.ts";

const image = "ghcr.io/acme/shop:1.4.2";
const conditions = [{ type: "Available", status: "True" }];
const serving = { replicas: 2, updatedReplicas: 2, readyReplicas: 2, availableReplicas: 2, conditions };

function objectsOf(props: object, mesh?: "istio" | "linkerd"): readonly KubeObject[] {
  const profile = {
    kubernetes: "1.35",
    gateway: { name: "edge", namespace: "edge" },
    rollouts: { namespace: "edge" },
    ...(mesh && { mesh }),
  } as const;
  const app = render(
    (chart) => {
      const web = new WebService(chart, "web", {
        image,
        port: 8080,
        health: { ready: "/" },
        ...(props as Partial<WebServiceProps>),
      } as WebServiceProps);
      new Worker(chart, "client", { image, uses: { web } });
    },
    { namespace: "shop", profile },
  );
  return app.objects;
}

/** The steps between two releases, each as a list of kinds and names. */
function stepsBetween(before: readonly KubeObject[], after: readonly KubeObject[], status: object = serving) {
  const changes = [...new Set([...before, ...after].map(keyOf))].map((key) => {
    const [old, next] = [before, after].map((objects) => objects.find((each) => keyOf(each) === key));
    return {
      before: old && { ...old, status },
      after: next,
      isChanged: JSON.stringify(old) !== JSON.stringify(next),
    };
  });
  const steps = Object.entries<readonly KubeObject[]>({ ...planTransition(changes) }).filter(
    ([, objects]) => objects.length > 0,
  );
  return Object.fromEntries(
    steps.map(([name, objects]) => [
      name,
      objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`).sort(),
    ]),
  );
}

describe("The steps around a rollout", () => {
  const both = ["Deployment client", "Deployment web"];
  const restrictions = ["AuthorizationPolicy web", "PeerAuthentication web"];
  const opened = ["AuthorizationPolicy web.http.previous", "NetworkAuthentication web.http.previous"];
  const rows: readonly (readonly [string, object, object, object, ("istio" | "linkerd")?])[] = [
    ["are none for a new image", {}, { image: "ghcr.io/acme/shop:1.4.3" }, {}],
    [
      "are none for a further client",
      {},
      { image: "ghcr.io/acme/shop:1.4.3", access: { from: ["namespace"] } },
      {},
    ],
    ["revoke access at once if no pod is replaced", { access: { from: ["namespace"] } }, {}, {}],
    [
      "keep the old port open",
      {},
      { port: 9090 },
      { temporary: ["NetworkPolicy web.previous-1"], awaited: ["Deployment web"] },
    ],
    ["require mutual TLS last", {}, { mtls: true }, { awaited: both, deferred: restrictions }, "istio"],
    ["stop requiring mutual TLS first", { mtls: true }, {}, { lifted: restrictions, awaited: both }, "istio"],
    [
      "admit clients without Linkerd's proxy",
      {},
      { mtls: true },
      { temporary: opened, awaited: both },
      "linkerd",
    ],
  ];
  for (const [title, before, after, expected, mesh] of rows) {
    it(title, () => {
      assert.deepEqual(stepsBetween(objectsOf(before, mesh), objectsOf(after, mesh)), expected);
    });
  }

  it("move the Service to a canary's pods last", () => {
    const { deferred, awaited } = stepsBetween(objectsOf({}), objectsOf({ rollout: canary() }));

    assert.deepEqual([deferred, awaited], [["Service web"], ["Deployment web-release"]]);
  });

  it("keep a Linkerd Server for the old port", () => {
    const { temporary } = stepsBetween(
      objectsOf({ mtls: true }, "linkerd"),
      objectsOf({ mtls: true, port: 9090 }, "linkerd"),
    );

    assert.deepEqual(
      temporary?.filter((each) => each.includes("web.http")),
      [
        "AuthorizationPolicy web.http.previous-1.previous",
        "NetworkAuthentication web.http.previous-1.previous",
        "Server web.http.previous-1",
      ],
    );
  });

  it("keep the old rules until a canary is promoted, although its own Deployment has no pods", () => {
    const spec = { targetRef: { kind: "Deployment", name: "web-release" } };
    const flagger = {
      apiVersion: "flagger.app/v1beta1",
      kind: "Canary",
      metadata: { name: "web-release", namespace: "shop" },
      spec,
    };
    const [before = [], after = []] = ["1", "2"].map((number) => [
      flagger,
      ...objectsOf({
        rollout: canary(),
        image: `shop:${number}`,
        access: { to: [{ cidr: `10.0.0.${number}/32` }] },
      }),
    ]);

    const steps = stepsBetween(before, after, { lastAppliedSpec: "a", lastPromotedSpec: "a" });

    assert.deepEqual(steps["temporary"], ["NetworkPolicy web.previous-1"]);
    assert.ok(steps["awaited"]?.includes("Canary web-release"));
  });

  it("are none if no pod is ready, so that a broken app can be repaired", () => {
    assert.deepEqual(stepsBetween(objectsOf({}), objectsOf({ port: 9090 }), {}), {});
  });
});
