import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { AksCluster } from "../../../stacks/clouds/aks/index.ts";
import { EksCluster } from "../../../stacks/clouds/eks/index.ts";
import { GkeCluster } from "../../../stacks/clouds/gke/index.ts";
import type { ManagedArgs } from "../../../stacks/clouds/managed-args.ts";
import { Platform } from "../../../stacks/components/add-ons/platform.ts";
import { mockedClouds } from "../../support/clouds/mocked-clouds.ts";

const batch = {
  size: "m7g.large",
  count: 4,
  spot: true,
  surge: 2,
  taints: [{ key: "batch", effect: "NoSchedule" }],
} as const;
const base = { kubernetes: "1.35", pools: { batch, general: { size: "small", count: 2 } } } as const;
const eks = { ...base, zones: ["eu-central-1a", "eu-central-1b"] };
const gke = { ...base, zones: ["europe-west3-a", "europe-west3-b"] };
const aks = { ...base, location: "westeurope" };
type More = Partial<ManagedArgs<never>>;

const services = {
  EKS: {
    of: (more: More) => new EksCluster("cloud", { ...eks, ...more }),
    plane: "Cluster",
    pool: "NodeGroup",
    closed: { vpcConfig: { endpointPublicAccess: false } },
  },
  GKE: {
    of: (more: More) => new GkeCluster("cloud", { ...gke, ...more }),
    plane: "Cluster",
    pool: "NodePool",
    closed: { privateClusterConfig: { enablePrivateEndpoint: true } },
  },
  AKS: {
    of: (more: More) => new AksCluster("cloud", { ...aks, ...more }),
    plane: "KubernetesCluster",
    pool: "KubernetesClusterNodePool",
    closed: { privateClusterEnabled: true },
  },
};

describe("a managed cluster", () => {
  const { valueOf, all, has } = mockedClouds();

  for (const [service, { of, plane, pool, closed }] of Object.entries(services)) {
    it(`of ${service} has pools that wait for the control plane, and apps that wait for the pools`, async () => {
      const cluster = of({ apiFrom: ["203.0.113.0/24"] });
      await valueOf(cluster.provider.urn);

      await waitFor({
        what: "the drains",
        deadlineMs: 10_000,
        probe: () => Promise.resolve(all("PoolDrain")[1]),
      });
      assert.equal(all(pool).length, 2);
      for (const { name, dependsOn } of all(pool)) {
        assert.ok(dependsOn.includes("cloud"));
        assert.match(
          all("PoolDrain").find((each) => each.dependsOn.includes(name))?.deletedWith ?? "",
          /::cloud$/,
        );
        assert.ok(all("kubernetes")[0]?.dependsOn.includes(name));
      }
      assert.match(JSON.stringify(all(plane)[0]?.inputs), /203\.0\.113\.0\/24/);
      assert.equal(await valueOf(cluster.kubeconfig), "lasting");
      assert.ok(await pulumi.isSecret(cluster.kubeconfig));
      assert.ok(cluster.profile.storage?.["standard"]);
      assert.throws(
        () => new Platform(cluster, { loadBalancer: { addresses: ["10.0.0.9"] } }),
        /already provides the cloud's load balancers/,
      );
    });

    it(`of ${service} gives an update more time for each step of a pool's rollout`, async () => {
      const pools = { a: { size: "s", count: 2 }, b: { size: "s", count: 40, surge: 4 } };

      await valueOf(of({ pools }).provider.urn);

      assert.deepEqual(
        all(pool).map(({ timeouts }) => timeouts.update),
        ["4h", "12h"],
      );
    });

    it(`of ${service} leaves no load balancer of a Service when it is destroyed`, async () => {
      of({});
      await pulumi.runtime.disconnect();

      const [cleanup, guard] = [all("CloudCleanup")[0], all("CloudCleanupGuard")[0]];
      assert.equal(cleanup === undefined, service === "AKS");
      if (cleanup === undefined) return;
      assert.deepEqual([cleanup.inputs["isManaged"], cleanup.deletedWith], [true, ""]);
      for (const { name } of all(pool)) assert.ok(cleanup.dependsOn.includes(name), name);
      assert.match(guard?.deletedWith ?? "", /:Cluster::cloud$/);
    });

    it(`of ${service} may have a private API`, async () => {
      await valueOf(of({ privateApi: true }).provider.urn);

      has(plane, closed);
    });
  }

  it("of EKS translates pools and identities to AWS's API", async () => {
    await valueOf(new EksCluster("cloud", { ...eks, identities: { "shop/web": ["policy"] } }).provider.urn);

    has("NodeGroup", {
      version: "1.35",
      amiType: "AL2023_ARM_64_STANDARD",
      capacityType: "SPOT",
      taints: [{ effect: "NO_SCHEDULE" }],
    });
    has("PodIdentityAssociation", { namespace: "shop", serviceAccount: "web", roleArn: "arn" });
    assert.deepEqual(
      all("RolePolicyAttachmentsExclusive").find(({ name }) => name.includes("shop"))?.inputs["policyArns"],
      ["policy"],
    );
  });

  it("of GKE says them in Google's, with a count for each zone", async () => {
    await valueOf(
      new GkeCluster("cloud", { ...gke, identities: { "shop/web": ["roles/pubsub.viewer"] } }).provider.urn,
    );

    has("Cluster", {
      privateClusterConfig: { enablePrivateEndpoint: false },
      masterAuthorizedNetworksConfig: {},
    });
    assert.equal(all("NodePool")[0]?.inputs["version"], undefined);
    has("NodePool", {
      nodeCount: 2,
      upgradeSettings: { maxSurge: 2 },
      nodeConfig: { spot: true },
    });
    assert.deepEqual(all("IAMMember").at(-1)?.inputs, {
      project: "acme",
      role: "roles/pubsub.viewer",
      condition: {
        title: "keelson project-stack cloud",
        expression: 'request.time > timestamp("2000-01-01T00:00:00Z")',
      },
      member: "serviceAccount:acme.svc.id.goog[shop/web]",
    });
  });

  it("of GKE keeps the cloud's taint on arm64 nodes unless armTaint is false", async () => {
    await valueOf(new GkeCluster("a", gke).provider.urn);
    await valueOf(new GkeCluster("b", { ...gke, armTaint: false }).provider.urn);

    const none = { architectureTaintBehavior: "NONE" };
    assert.deepEqual(
      all("NodePool").map(({ inputs }) => (inputs["nodeConfig"] as { taintConfig?: object }).taintConfig),
      [undefined, undefined, none, none],
    );
  });

  it("of AKS says them in Azure's", async () => {
    const cluster = new AksCluster("cloud", {
      ...aks,
      identities: { "shop/web": [{ role: "Reader", scope: "/s" }] },
    });
    await valueOf(cluster.provider.urn);

    const nodeTaints = ["batch=:NoSchedule", "kubernetes.azure.com/scalesetpriority=spot:NoSchedule"];
    has("KubernetesClusterNodePool", { orchestratorVersion: "1.35", priority: "Spot", nodeTaints });
    for (const { inputs } of all("KubernetesClusterNodePool"))
      assert.match(String(inputs["name"]), /^[a-z][a-z\d]{0,11}$/);
    has("FederatedIdentityCredential", { issuer: "issuer", subject: "system:serviceaccount:shop:web" });
    has("Assignment", { principalId: "principal", roleDefinitionName: "Reader", scope: "/s" });
    assert.equal(await valueOf(cluster.identities["shop/web"]!), "client");
  });

  it("passes secretGeneration to its admin token and its digest key", async () => {
    await valueOf(new EksCluster("cloud", { ...eks, secretGeneration: 2 }).provider.urn);

    has("AdminAccess", { secretGeneration: 2 });
    has("SshKey", { secretGeneration: 2 });
  });

  it("keeps no credential if the cloud's command logs in, and makes no network if it is given one", async () => {
    const cluster = new EksCluster("cloud", { ...eks, login: "command", subnets: ["a", "b"] });
    await valueOf(cluster.provider.urn);

    assert.match(
      await valueOf(cluster.kubeconfig),
      /"get-token","--region","eu-central-1","--cluster-name","cloud-1"/,
    );
    assert.deepEqual([...all("AdminAccess"), ...all("Vpc")], []);
  });

  it("stays within the clouds' limits with the longest names, and a surge above the count", async () => {
    const name = "n".repeat(30);
    const pools = { [name]: { size: "s", surge: 2 } };
    await valueOf(new EksCluster(name, { ...eks, pools }).provider.urn);
    await valueOf(new AksCluster(name, { ...aks, pools }).provider.urn);

    has("NodeGroup", { updateConfig: { maxUnavailable: 1 } });
    assert.deepEqual(
      ["NodeGroup", "ResourceGroup", "KubernetesCluster"].map((type) => all(type)[0]?.name.length),
      [55, 11, 11],
    );
  });

  it("of EKS is refused with a label that EKS reserves", () => {
    const pools = { a: { size: "s", labels: { "node-role.kubernetes.io/worker": "" } } };

    assert.throws(() => services.EKS.of({ pools }), /EKS reserves this prefix/);
  });

  const refused: Readonly<Record<string, readonly [object, RegExp]>> = {
    "a patch version": [{ kubernetes: "1.35.4" }, /a minor version such as/],
    "a slip in a pool": [{ pools: { a: { size: "s", cont: 2 } } }, /pools.a.cont: .*did you mean "count"/],
    "tainted pools alone": [{ pools: { batch } }, /system pods .* need at least one pool/],
    "a count that zones do not divide": [{ pools: { a: { size: "s", count: 3 } } }, /a multiple of 2/],
    "ranges for a private API": [
      { privateApi: true, apiFrom: ["10.0.0.0/8"] },
      /cannot be combined with privateApi/,
    ],
    "an identity without a namespace": [{ identities: { web: [] } }, /namespace\/serviceAccount/],
  };
  for (const [what, [more, message]] of Object.entries(refused)) {
    it(`is refused with ${what}`, () => {
      assert.throws(() => services.GKE.of(more), message);
    });
  }
});
