import assert from "node:assert/strict";
import { issueCredential, tenantKubeconfig } from "../../../cli/kubeconfig/tenant-credential.ts";
import type { Profile } from "../../../clusters/profile.ts";
import { canary, Route, Tenant, WebService } from "../../../constructs/index.ts";
import { render } from "../../../constructs/testing/index.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import { type KubeClient, kubeClient } from "../../../internal/kube/client.ts";
import { hasStatus } from "../../../internal/kube/errors.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import {
  Deployment,
  type Kind,
  namespacedKind,
  Pod,
  ReplicaSet,
} from "../../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { planAddOns } from "../../../platform/plan.ts";
import { smallCluster } from "../../platform/cluster.ts";
import { addOnProfile, teamApp } from "../../support/constructs/team-app.ts";
import * as cases from "../../support/constructs/tenant-cases.ts";
import { describeLong } from "../../support/harness/long.ts";
import { defineAppKinds } from "../../support/kube/app-crds.ts";
import { ControlledCluster } from "../../support/kube/controlled-cluster.ts";
import { addOnAccount } from "../../support/platform/add-on-account.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { binaryOf, freeAddress } from "../../support/platform/monitoring-binaries.ts";

const options = { fieldManager: "keelson-test" };
const controlPlane = "node-role.kubernetes.io/control-plane";

describeLong("A Tenant with hosts, on a real API server", function () {
  this.timeout(600_000);
  let cluster: ControlledCluster;
  let client: KubeClient;
  let team: KubeApi;

  before(async () => {
    cluster = await ControlledCluster.start(["clusterrole-aggregation"]);
    await defineAppKinds(cluster.server.client);
    const [gateway] = planAddOns({ gateway: { ingress: true } }, smallCluster);
    const { objects } = render(gateway!.render, { namespace: "keelson-gateway" });
    const tenants = render((chart) => {
      new Tenant(chart, "shop", {
        hosts: ["shop.example.com", "*.shop.example.com"],
        groups: { view: ["support"], admin: ["leads"] },
      });
      new Tenant(chart, "blog", { hosts: ["blog.example.com"] });
      new Tenant(chart, "old", { groups: { admin: ["old"] } });
    });
    const policy = objects.filter(({ kind }) => kind.startsWith("ValidatingAdmissionPolicy"));
    await applyObjects(cluster.server.client, [...policy, ...tenants.objects], options);
    const credential = await issueCredential(
      cluster.api,
      { cluster: "edge", tenant: "shop", user: "ci" },
      3600,
    );
    client = await kubeClient({
      kubeconfig: tenantKubeconfig(cluster.server.kubeconfig, "shop", credential),
    });
    team = new KubeApi(client);
    await eventually(() => refuses(cases.podOwners.Pod({ nodeName: "cp1" }), /nodeName/));
  });

  after(async () => {
    client.close();
    await cluster.stop();
  });

  async function admits(object: KubeObject, api = team): Promise<void> {
    await api.apply(kindOf(object), { ...object }, { ...options, dryRun: true });
  }

  function refuses(object: KubeObject, reason: RegExp, api = team): Promise<void> {
    return assert.rejects(admits(object, api), (error: Error) => {
      assert.ok(hasStatus(error, 403), error.message);
      assert.match(error.message, /ValidatingAdmissionPolicy 'keelson-tenant-shop'/);
      assert.match(error.message, reason);
      return true;
    });
  }

  /** `resource` is written as `group/plural/subresource`. */
  async function may(group: string, verb: string, resource: string, namespace?: string): Promise<boolean> {
    const [apiGroup, plural, subresource] = resource.split("/");
    const resourceAttributes = { verb, group: apiGroup, resource: plural, subresource, namespace };
    const review = await cluster.server.client.request({
      method: "POST",
      path: "/apis/authorization.k8s.io/v1/subjectaccessreviews",
      body: { spec: { groups: [group], resourceAttributes } },
    });
    return valueAt(review, "status.allowed") === true;
  }

  for (const implementation of ["traefik", "contour"] as const) {
    it(`admits what the constructs render for ${implementation}`, async () => {
      const gateway = { name: "gateway", namespace: "keelson-gateway", className: "gateway", implementation };
      const profile: Profile = { ...addOnProfile, gateway };
      const app = render(
        (chart) => {
          teamApp(chart, profile);
        },
        { namespace: "shop", profile },
      );
      const errors = app.findings.filter(({ severity }) => severity === "error");
      assert.deepEqual(errors, []);

      for (const object of app.objects) await admits(object);
    });
  }

  for (const [name, claimOf] of Object.entries(cases.hostClaims)) {
    it(`admits only the Tenant's hosts in ${name}`, async () => {
      for (const host of [
        "shop.example.com",
        "a.b.shop.example.com",
        "*.shop.example.com",
        "*.a.shop.example.com",
      ])
        await admits(claimOf(host));

      for (const host of [
        "blog.example.com",
        "*.example.com",
        "myshop.example.com",
        "shop.example.com.example.org",
      ])
        await refuses(
          claimOf(host),
          new RegExp(`Tenant "shop" cannot claim ${host.replace("*", "[*]")}: its hosts are`),
        );
    });
  }

  for (const [name, [good, bad, reason]] of Object.entries(cases.nearMisses)) {
    it(`refuses ${name}`, async () => {
      await admits(good);
      await refuses(bad, reason);
    });
  }

  for (const [kind, ownerOf] of Object.entries(cases.podOwners)) {
    it(`keeps a ${kind} off the control plane, whoever creates it`, async () => {
      const tolerating = (toleration: object): KubeObject =>
        ownerOf({
          tolerations: [
            { key: "gpu", operator: "Exists" },
            { operator: "Exists", ...toleration },
          ],
        });

      for (const api of [team, cluster.api]) {
        await admits(tolerating({ effect: "NoExecute" }), api);
        await refuses(ownerOf({ nodeName: "cp1" }), /nodeName/, api);
        await refuses(ownerOf({ priorityClassName: "system-node-critical" }), /would preempt/, api);
        for (const toleration of [
          {},
          { effect: "NoSchedule" },
          { key: controlPlane },
          { key: controlPlane, operator: "Equal" },
        ])
          await refuses(tolerating(toleration), /taint of the control plane/, api);
      }
    });
  }

  it("refuses the pods that a controller creates from a template which it does not check", async () => {
    await team.apply(ReplicaSet, { ...cases.replicaSet({ nodeName: "cp1" }) }, options);

    await eventually(async () => {
      const { status } = await team.read(ReplicaSet, { name: "case", namespace: "shop" });
      assert.match(JSON.stringify(status), /FailedCreate.*must not set nodeName/);
    });
    assert.deepEqual(await team.list(Pod, { namespace: "shop" }), []);
  });

  it("checks an update, and a route that an operator writes", async () => {
    const route = cases.route({});
    await team.apply(kindOf(route), { ...route }, options);

    for (const api of [team, cluster.api])
      await refuses(cases.route({ hostnames: ["blog.example.com"] }), /cannot claim blog/, api);
  });

  it("lets controllers and administrators write certificates and select nodes", async () => {
    await admits(cases.tlsSecret("web-tls"), cluster.api);
    await admits(cases.selectedClaim, cluster.api);
  });

  it("refuses a kind that can claim any host, even if another role grants it", async () => {
    const issuer = cases.objectOf("cert-manager.io/v1", "Issuer", { spec: { selfSigned: {} } });
    const rules = [{ apiGroups: ["cert-manager.io"], resources: ["issuers"], verbs: ["*"] }];
    const metadata = { name: "issuers", labels: { "rbac.authorization.k8s.io/aggregate-to-edit": "true" } };
    const role = { apiVersion: "rbac.authorization.k8s.io/v1", kind: "ClusterRole", metadata, rules };
    await applyObjects(cluster.server.client, [role], options);

    await eventually(() => refuses(issuer, /only an administrator/));
    await admits(issuer, cluster.api);
  });

  it("grants nothing outside the Tenant, nor a way to prolong the credential", async () => {
    const credentials = "system:serviceaccounts:keelson-tenant-shop";
    const routes = "gateway.networking.k8s.io/httproutes";

    assert.ok(await may(credentials, "create", routes, "shop"));
    for (const [verb, resource, namespace] of [
      ["create", routes, "blog"],
      ["get", "/secrets", "blog"],
      ["create", "/serviceaccounts/token", "keelson-tenant-shop"],
      ["create", "/secrets", "keelson-tenant-shop"],
      ["create", "rbac.authorization.k8s.io/rolebindings", "shop"],
      ["create", "/pods/binding", "shop"],
      ["create", "/bindings", "shop"],
      ["update", "/services/status", "shop"],
      ["create", "discovery.k8s.io/endpointslices", "shop"],
      ["create", "traefik.io/ingressroutes", "shop"],
      ["create", "cert-manager.io/certificaterequests", "shop"],
      ["patch", "/namespaces", "shop"],
      ["list", "/namespaces", undefined],
      ["delete", "admissionregistration.k8s.io/validatingadmissionpolicybindings", undefined],
    ] as const)
      assert.ok(!(await may(credentials, verb, resource, namespace)), `${verb} ${resource}`);
    assert.ok(await may("leads", "create", routes, "shop"));
    assert.ok(await may("support", "list", routes, "shop"));
    assert.ok(!(await may("support", "create", routes, "shop")));
    assert.ok(await may("old", "create", "apps/deployments", "old"));
    assert.ok(!(await may("old", "get", routes, "old")));
  });

  it("lets a team fix and delete what it had before the policy", async () => {
    const metadata = { name: "case", namespace: "old" };
    const route = {
      ...cases.route({ hostnames: undefined }),
      metadata: { ...metadata, finalizers: ["example.com/a"] },
    };
    const pinned = {
      ...cases.podOwners.Deployment({ nodeName: "cp1", tolerations: [{ operator: "Exists" }] }),
      metadata,
    };
    await applyObjects(cluster.server.client, [route, pinned], options);
    const { objects } = render((chart) => new Tenant(chart, "old", { hosts: [] }));
    await applyObjects(cluster.server.client, objects, options);
    const another = { ...route, metadata: { ...metadata, name: "another" } };
    await eventually(() => assert.rejects(admits(another, cluster.api), /every host: it has no hosts/));

    await cluster.api.patch(kindOf(route), metadata, { metadata: { finalizers: null } });
    await cluster.api.patch(Deployment, metadata, { spec: { replicas: 0 } });
  });

  it("admits what cert-manager writes for a team, with the permissions of its add-on", async () => {
    const solvers = [{ http01: { gatewayHTTPRoute: {} } }, { http01: { ingress: {} } }];
    const certificates = { acme: { email: "admin@example.com", solvers } };
    const { kubeconfig } = await addOnAccount(cluster.server, { certificates });
    const controller = await kubeClient({ kubeconfig });

    try {
      for (const object of cases.ofCertManager) await admits(object, new KubeApi(controller));
    } finally {
      controller.close();
    }
  });

  it("lets Flagger create the primary version and the route of a team's rollout", async () => {
    const { args, kubeconfigPath } = await addOnAccount(cluster.server, { rollouts: true });
    cluster.run(await binaryOf("flagger"), [
      ...args,
      `-kubeconfig=${kubeconfigPath}`,
      `-port=${(await freeAddress()).split(":")[1]!}`,
      `-metrics-server=http://${await freeAddress()}`,
    ]);
    const gateway = { name: "gateway", namespace: "keelson-gateway", className: "gateway" };
    const { objects } = render(
      (chart) => {
        const common = { image: "registry.example/api:1.0.0", port: 8080, health: { ready: "/" } } as const;
        const to = new WebService(chart, "next", { ...common, rollout: canary() });
        new Route(chart, "public", { host: "next.shop.example.com", to, tls: true });
      },
      { namespace: "shop", profile: { ...addOnProfile, gateway } },
    );

    for (const object of objects) await team.apply(kindOf(object), { ...object }, options);

    await eventually(async () => {
      const route = await team.read(kindOf(cases.route({})), { name: "next-release", namespace: "shop" });
      assert.deepEqual(valueAt(route, "spec.hostnames"), ["next.shop.example.com"]);
    }, 300);
  });
});

function kindOf({ apiVersion, kind }: KubeObject): Kind {
  const plural = `${kind
    .toLowerCase()
    .replace(/(?<!a)y$/, "ie")
    .replace(/s$/, "se")}s`;
  return namespacedKind(apiVersion, kind, plural);
}
