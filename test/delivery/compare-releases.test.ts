import assert from "node:assert/strict";
import { unknownValue } from "../../delivery/diff.ts";
import { compareReleases } from "../../delivery/preview/compare-releases.ts";
import { formatPreviews } from "../../delivery/preview/format-previews.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { annotated, configMap, deployment, job, secret } from "../support/delivery/objects.ts";

const inventory = { name: "keelson-shop", namespace: "shop" };

describe("A comparison of two releases", () => {
  const chart = (object: KubeObject, hook?: string): KubeObject =>
    annotated(object, { "meta.helm.sh/release-name": "db", ...(hook && { "helm.sh/hook": hook }) });
  const hooks = [chart(job("up"), "pre-upgrade"), chart(job("down"), "pre-delete")];
  const service = (spec: object): KubeObject => object("v1", "Service", spec);
  const route = (spec: object): KubeObject => object("gateway.networking.k8s.io/v1", "HTTPRoute", spec);
  const policy = (rule: object): KubeObject =>
    object("networking.k8s.io/v1", "NetworkPolicy", { ingress: [rule] });
  const ports = [{ port: 80, nodePort: 30080 }];
  const partitioned = (partition: number, image = "web:1"): KubeObject => ({
    ...web({ image }, { replicas: 3, updateStrategy: { rollingUpdate: { partition } } }),
    kind: "StatefulSet",
  });
  const resumed = (kind: string): string =>
    `Restarts the outdated pods of apps/${kind} shop/web: its rollout resumes`;
  const paused = (updatedReplicas: number): KubeObject => ({
    ...web({}, { paused: true }),
    status: { replicas: 2, updatedReplicas },
  });
  const rows: Readonly<Record<string, readonly [KubeObject[], KubeObject[], ...string[]]>> = {
    "a new image and variable": [
      [web({})],
      [
        web({
          image: "web:2",
          env: [
            { name: "A", value: "1" },
            { name: "B", value: "2" },
          ],
        }),
      ],
      "Restarts the pods of apps/Deployment shop/web: env B, image",
    ],
    "an unknown image": [
      [web({})],
      [web({ image: unknownValue })],
      "May restart the pods of apps/Deployment shop/web: image",
    ],
    "a restore with a new label": [
      [restoring("first")],
      [restoring("second")],
      'Replaces the files of volume "uploads" of apps/Deployment shop/web with a backup, once for each label',
      "Restarts the pods of apps/Deployment shop/web: env OVERWRITE",
    ],
    "a restore that loses its label": [
      [restoring("first")],
      [restoring("")],
      "Restarts the pods of apps/Deployment shop/web: env OVERWRITE",
    ],
    "more replicas": [[web({})], [web({}, { replicas: 3 })]],
    "a paused Deployment": [[web({})], [web({ image: "web:2" }, { paused: true })]],
    "an unpaused Deployment": [[paused(1)], [web({})], resumed("Deployment")],
    "an unpaused Deployment whose pods are up to date": [[paused(2)], [web({})]],
    "a lower partition": [[partitioned(3)], [partitioned(2)], resumed("StatefulSet")],
    "a higher partition": [[partitioned(1)], [partitioned(2)]],
    "a partition that holds back every pod": [[partitioned(5)], [partitioned(3, "web:2")]],
    "the end of the OnDelete strategy": [
      [{ ...web({}, { updateStrategy: { type: "OnDelete" } }), kind: "DaemonSet" }],
      [{ ...web({}), kind: "DaemonSet" }],
      resumed("DaemonSet"),
    ],
    "a Deployment without pods": [[web({}, { replicas: 0 })], [web({ image: "web:2" })]],
    "a dropped object": [[configMap("a"), configMap("b")], [configMap("a")], "Deletes ConfigMap shop/b"],
    "a dropped object that is kept": [[annotated(configMap("a"), { "helm.sh/resource-policy": "keep" })], []],
    "a new and a changed Job": [
      [job("a"), job("b")],
      [job("a"), job("b", "db:2"), job("c")],
      "Runs batch/Job shop/b",
      "Runs batch/Job shop/c",
    ],
    "a suspended Job": [[], [job("a", "db:1", { suspend: true })]],
    "an unchanged chart": [hooks, [...hooks, configMap("a")]],
    "an upgraded chart": [hooks, [...hooks, chart(configMap("a"))], "Runs batch/Job shop/up"],
    "a removed chart": [hooks, [], "Runs batch/Job shop/down"],
    "a Service that gets a node port": [
      [service({ ports: [{ port: 80 }] })],
      [service({ type: "NodePort", ports })],
      "Exposes Service shop/web: port 80 on node port 30080",
    ],
    "a load balancer that loses its allowlist": [
      [service({ type: "LoadBalancer", ports, loadBalancerSourceRanges: ["10.0.0.0/8"] })],
      [service({ type: "LoadBalancer", ports })],
      "Exposes Service shop/web: port 80 on a load balancer",
    ],
    "a route with another host": [
      [route({ parentRefs: [{ name: "public" }], hostnames: ["a.example"] })],
      [route({ parentRefs: [{ name: "public" }], hostnames: ["a.example", "b.example"] })],
      "Exposes gateway.networking.k8s.io/HTTPRoute shop/web: b.example on gateway public",
    ],
    "a route of a mesh": [[], [route({ parentRefs: [{ kind: "Service", name: "web" }] })]],
    "a new Ingress": [
      [],
      [
        object("networking.k8s.io/v1", "Ingress", {
          rules: [{ host: "a.example", http: { paths: [{ path: "/admin" }] } }],
        }),
      ],
      "Exposes networking.k8s.io/Ingress shop/web: a.example/admin",
    ],
    "a NetworkPolicy that opens": [
      [policy({ from: [{ podSelector: {} }], ports })],
      [policy({ ports })],
      "Exposes networking.k8s.io/NetworkPolicy shop/web: port 80 from anywhere",
    ],
    "a host port": [
      [],
      [web({ ports: [{ containerPort: 80, hostPort: 8080 }] })],
      "Exposes apps/Deployment shop/web: host port 8080",
    ],
  };

  for (const [name, [before, after, ...effects]] of Object.entries(rows)) {
    it(`tells the effects of ${name}`, () => {
      assert.deepEqual(
        compare(before, after).filter((line) => /^[A-Z]/u.test(line)),
        effects,
      );
    });
  }

  it("pairs a ConfigMap and a Secret with those that they replace", () => {
    const release = (hash: string, value: string): KubeObject[] => [
      configMap(`settings-${hash}`, { DB_HOST: value, MODE: "strict" }),
      secret(`login-${hash}`, { user: "app", password: `password of ${value}` }),
      web({ envFrom: [{ configMapRef: { name: `settings-${hash}` } }] }),
    ];

    const lines = compare(release("0000aaaa", "production"), release("1111bbbb", "staging"));

    assert.deepEqual(lines.slice(3, 10), [
      "Restarts the pods of apps/Deployment shop/web: ConfigMap settings-1111bbbb",
      "+ ConfigMap shop/settings-1111bbbb (replaces ConfigMap shop/settings-0000aaaa)",
      '    ~ data.DB_HOST: "production" -> "staging"',
      '    ~ metadata.name: "settings-0000aaaa" -> "settings-1111bbbb"',
      "+ Secret shop/login-1111bbbb (replaces Secret shop/login-0000aaaa)",
      '    ~ data.password: "[secret, before]" -> "[secret, after]"',
      '    ~ metadata.name: "login-0000aaaa" -> "login-1111bbbb"',
    ]);
  });

  it("names the deletion of what only a failed update has declared", () => {
    const previews = compareReleases(
      [[web({})], [web({ image: "web:2" }), configMap("a")]],
      [web({})],
      inventory,
    );

    assert.deepEqual(
      previews.map(({ action }) => action),
      ["unchanged", "pruned"],
    );
  });
});

function compare(before: readonly KubeObject[], after: readonly KubeObject[]): readonly string[] {
  return formatPreviews(compareReleases([before], after, inventory), { secrets: [] }).split("\n");
}

function web(container: object, spec: object = {}): KubeObject {
  const containers = [{ name: "web", image: "web:1", env: [{ name: "A", value: "1" }], ...container }];
  return deployment("web", { spec: { template: { spec: { containers } }, ...spec } });
}

function restoring(label: string): KubeObject {
  const variables = { VOLUME: "uploads", OVERWRITE: label, RESTIC_CACHE_DIR: "/tmp/restic" };
  const env = Object.entries(variables).map(([name, value]) => ({ name, value }));
  return web(
    {},
    { template: { spec: { initContainers: [{ name: "restore-uploads", env }], containers: [] } } },
  );
}

function object(apiVersion: string, kind: string, spec: object): KubeObject {
  return { apiVersion, kind, metadata: { name: "web", namespace: "shop" }, spec };
}
