import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { aws } from "../../../stacks/clouds/aws/index.ts";
import { azure } from "../../../stacks/clouds/azure/index.ts";
import { gcp } from "../../../stacks/clouds/gcp/index.ts";
import { hetzner } from "../../../stacks/clouds/hetzner/index.ts";
import { openstack } from "../../../stacks/clouds/openstack/index.ts";
import type { Hosts } from "../../../stacks/components/hosts/machines.ts";
import { BareMetalCluster, ExistingCluster, Platform, type PlatformArgs } from "../../../stacks/index.ts";
import { dataTemplate, useHelm, writeChart } from "../../support/charts/charts.ts";
import { mockedClouds } from "../../support/clouds/mocked-clouds.ts";

const base = { size: "small", sshFrom: ["203.0.113.7/32"] };
const clouds = {
  hetzner: () => hetzner(base),
  openstack: () => openstack({ ...base, image: "debian" }),
  aws: () => aws({ ...base, zones: ["eu-central-1a"] }),
  gcp: () => gcp({ ...base, zones: ["europe-west3-a"] }),
  azure: () => azure({ ...base, location: "westeurope" }),
};

const rbac = "rbac.authorization.k8s.io";
const nodeRule = { apiGroups: [""], resources: ["nodes"], verbs: ["patch"] };
const secretRule = { apiGroups: [""], resources: ["secrets"], verbs: ["get"] };

/** Has the workloads and the volumes that keelson patches in the vendors' charts. */
const fixture = {
  "templates/values.yaml": dataTemplate("ConfigMap", "values", "data", "all: {{ toJson .Values | quote }}"),
  "templates/all.yaml": ["Deployment", "DaemonSet"]
    .map((kind) => {
      const labels = { app: "{{ .Release.Name }}" };
      const volumes = ["cloud-config", "azure-cred", "etc-kubernetes"].map((name) => ({
        name,
        hostPath: { path: "/etc" },
      }));
      const serviceAccountName = kind.toLowerCase();
      const spec = { serviceAccountName, containers: [{ name: "main", image: "acme/main:1" }], volumes };
      const workload = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } };
      return JSON.stringify(
        { apiVersion: "apps/v1", kind, metadata: { name: "{{ .Release.Name }}" }, spec: workload },
        undefined,
        1,
      );
    })
    .join("\n---\n"),
  "templates/rbac.yaml": ["deployment", "daemonset"]
    .flatMap((account) => {
      const name = `{{ .Release.Name }}-${account}`;
      const common = { apiVersion: `${rbac}/v1`, metadata: { name } };
      const subjects = [{ kind: "ServiceAccount", name: account, namespace: "{{ .Release.Namespace }}" }];
      const roleRef = { apiGroup: rbac, kind: "ClusterRole", name };
      return [
        { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: account } },
        { ...common, kind: "ClusterRole", rules: [secretRule, nodeRule] },
        { ...common, kind: "ClusterRoleBinding", roleRef, subjects },
      ];
    })
    .map((object) => JSON.stringify(object, undefined, 1))
    .join("\n---\n"),
};

describe('add-ons that are set to "cloud" [needs helm]', () => {
  const { all, answer, manifest, manifests } = mockedClouds({
    "gcp:compute/instance:Instance": { project: "acme", networkInterfaces: [{ networkIp: "10.0.0.5" }] },
    "aws:iam/instanceProfile:InstanceProfile": { name: "profile" },
    "openstack:identity/applicationCredential:ApplicationCredential": { secret: 'gene"rated' },
    "gcp:serviceaccount/account:Account": { project: "acme", email: "controllers@acme", member: "member" },
  });
  let folder: string;
  let charts: Pick<NonNullable<PlatformArgs["cloud"]>, "storage" | "loadBalancer">;
  useHelm();

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "keelson-cloud-"));
    const chart = writeChart(folder, fixture);
    charts = { storage: { chart }, loadBalancer: { chart } };
  });

  after(() => {
    rmSync(folder, { recursive: true });
  });

  function declare(hosts: () => Hosts, platform: PlatformArgs): BareMetalCluster {
    return new BareMetalCluster("edge", {
      controlPlane: { hosts: hosts() },
      pools: { general: { hosts: hosts() } },
      platform,
    });
  }

  async function deploy(
    hosts: () => Hosts,
    cloud: PlatformArgs["cloud"] = charts,
  ): Promise<BareMetalCluster> {
    const cluster = declare(hosts, { storage: "cloud", loadBalancer: "cloud", cloud });
    await waitFor({
      what: "both cleanups to be registered",
      deadlineMs: 30_000,
      probe: () =>
        Promise.resolve(
          (all("CloudCleanupGuard").length === 2 && all("WorkerNode").length === 1) || undefined,
        ),
    });
    return cluster;
  }

  const named = (type: string, part: string) => all(type).find(({ name }) => name.includes(part));

  /** The content of an add-on's Secret, which must be a Pulumi secret. */
  function setting(addOn: string, key: string): unknown {
    const app = `edge/edge-${addOn}`;
    assert.ok(pulumi.runtime.isRpcSecret(named("AppliedSet", app)?.inputs["manifests"]));
    return (manifest("Secret", app)["stringData"] as Record<string, unknown>)[key];
  }

  const workerName = () =>
    /"nodeName":"([^"]+)"/.exec(JSON.stringify(all("WorkerNode")[0]?.inputs["host"] ?? ""))?.[1];

  const podOf = (kind: string, addOn: string) =>
    valueAt(manifest(kind, `edge/edge-${addOn}`), "spec.template.spec");

  it("patches the objects of a vendor's chart", async () => {
    const patch = { Deployment: { spec: { template: { spec: { priorityClassName: "high" } } } } };

    await deploy(clouds.aws, { ...charts, storage: { ...charts.storage, patch } });

    const priorityOf = (kind: string, addOn: string): unknown =>
      valueAt(podOf(kind, addOn), "priorityClassName");
    assert.equal(priorityOf("Deployment", "storage"), "high");
    assert.equal(priorityOf("DaemonSet", "storage"), undefined);
    assert.equal(priorityOf("Deployment", "load-balancer"), undefined);
  });

  it("offers expandable classes that bind a volume in the zone of its pod", async () => {
    const storage = { ...charts.storage, classes: { fast: { type: "io2" } } };

    const { profile } = await deploy(clouds.aws, { ...charts, storage });

    const offer = { accessModes: ["ReadWriteOnce", "ReadWriteOncePod"], expandable: true };
    assert.deepEqual(profile.storage, {
      standard: { storageClass: "keelson-cloud", ...offer },
      fast: { storageClass: "keelson-cloud-fast", ...offer },
    });
    assert.deepEqual(profile.lacks, ["metrics"]);
    assert.deepEqual(
      manifests()
        .filter(({ kind }) => kind === "StorageClass")
        .map((each) => [each["volumeBindingMode"], each["parameters"]]),
      ["gp3", "io2"].map((type) => ["WaitForFirstConsumer", { type, encrypted: "true" }]),
    );
  });

  it("gives Hetzner's controllers the token, and cleans up while the nodes and the controllers exist", async () => {
    await deploy(clouds.hetzner, { ...charts, token: "the-token" });

    assert.deepEqual(
      [setting("storage", "token"), setting("load-balancer", "token")],
      ["the-token", "the-token"],
    );
    const { dependsOn = [], deletedWith } = named("CloudCleanup", "volumes") ?? {};
    assert.equal(deletedWith, "");
    for (const part of ["general-1", "edge/edge-storage"])
      assert.ok(
        dependsOn.some((name) => name.includes(part)),
        part,
      );
    assert.match(named("CloudCleanupGuard", "volumes")?.deletedWith ?? "", /ClusterHosts/);
  });

  it("gives only AWS's control plane a role, which changes only what has the cluster's name", async () => {
    await deploy(clouds.aws, { ...charts, clusterName: "mine" });

    assert.deepEqual(
      all("Instance").map(({ inputs }) => "iamInstanceProfile" in inputs),
      [true, false],
    );
    const statements = all("RolePolicy").flatMap(
      ({ inputs }) =>
        (JSON.parse(String(inputs["policy"])) as { Statement: { Action: string[] }[] }).Statement,
    );
    const destructive = statements.filter(({ Action }) =>
      Action.some((each) => /:(Delete|Modify|Detach|Revoke)/.test(each)),
    );
    assert.ok(destructive.length > 0);
    for (const each of destructive) assert.match(JSON.stringify(each), /aws:ResourceTag[^}]*mine/);
    const tagged = all("SecurityGroup").filter(({ inputs }) =>
      JSON.stringify(inputs).includes("kubernetes.io/cluster/mine"),
    );
    assert.deepEqual(
      tagged.map(({ inputs }) => inputs["ingress"]),
      [undefined],
    );
    assert.ok(named("CloudCleanup", "volumes")?.dependsOn.includes("edge-controllers-volumes"));
    assert.equal(valueAt(podOf("Deployment", "storage"), "hostNetwork"), true);
  });

  it("creates OpenStack credentials without the administrator's role, and keeps them off the workers", async () => {
    const endpoints = ["internal", "public"].map((kind) => ({
      interface: kind,
      region: "one",
      url: `https://${kind}.test/v3`,
    }));
    const roles = ["admin", "member", "reader"].map((roleName) => ({ roleName }));
    answer({
      getAuthScope: () => ({ region: "one", roles, serviceCatalogs: [{ type: "identity", endpoints }] }),
    });

    await deploy(clouds.openstack);

    assert.deepEqual(
      all("ApplicationCredential").map(({ inputs }) => inputs["roles"]),
      [
        ["member", "reader"],
        ["member", "reader"],
      ],
    );
    assert.equal(
      setting("storage", "cloud.conf"),
      '[Global]\nauth-url = "https://public.test/v3"\nregion = "one"\napplication-credential-id = "edge-volumes-id"\napplication-credential-secret = "gene\\"rated"\n',
    );
    assert.match(String(setting("load-balancer", "cloud.conf")), /\[LoadBalancer\]\nsubnet-id = "edge-id"/);
    assert.partialDeepStrictEqual(podOf("DaemonSet", "storage"), {
      volumes: [{ name: "cloud-config", emptyDir: {} }],
    });
  });

  it("names Google's machines as their Nodes, and gives only the control plane an account", async () => {
    await deploy(clouds.gcp, { clusterName: "mine", loadBalancer: { config: "regional = true" } });

    assert.deepEqual(
      all("Instance").map(({ inputs }) => "serviceAccount" in inputs),
      [true, false],
    );
    assert.match(String(all("Instance")[1]?.inputs["name"]), /^mine-general-1-/);
    assert.equal(workerName(), all("Instance")[1]?.inputs["name"]);
    assert.match(String(setting("load-balancer", "cloud.conf")), /node-tags = mine\n.*\nregional = true\n$/s);
  });

  it("names Azure's machines as their Nodes, and keeps the controllers from the control plane's keys", async () => {
    await deploy(clouds.azure);

    const machines = all("LinuxVirtualMachine").map(({ inputs }) => inputs);
    assert.deepEqual(
      machines.map((inputs) => "identity" in inputs),
      [true, false],
    );
    assert.equal(workerName(), machines[1]?.["name"]);
    const secret = { secretName: "cloud-settings" };
    assert.partialDeepStrictEqual(podOf("Deployment", "storage"), {
      volumes: [{ name: "azure-cred", secret }],
    });
    assert.partialDeepStrictEqual(podOf("Deployment", "load-balancer"), {
      volumes: [{ name: "etc-kubernetes", secret }],
    });
  });

  for (const [cloud, addOns] of [
    ["aws", ["storage"]],
    ["azure", ["load-balancer", "storage"]],
  ] as const) {
    it(`keeps the node plugins for ${cloud} to their own Node, and away from Secrets`, async () => {
      await deploy(clouds[cloud]);

      const ofKind = (wanted: string) => manifests().filter(({ kind }) => kind === wanted);
      const rulesOf = (account: string): readonly unknown[] =>
        ofKind("ClusterRole")
          .filter((role) => String(valueAt(role, "metadata.name")).endsWith(`-${account}`))
          .map((role) => role["rules"]);
      assert.deepEqual(
        ofKind("ValidatingAdmissionPolicy")
          .map((policy) => /system:serviceaccount:[\w:-]+/.exec(JSON.stringify(policy))?.[0])
          .sort(),
        addOns.map((addOn) => `system:serviceaccount:keelson-${addOn}:daemonset`),
      );
      assert.equal(ofKind("ValidatingAdmissionPolicyBinding").length, addOns.length);
      assert.deepEqual(rulesOf("daemonset").at(-1), [nodeRule]);
      assert.deepEqual(rulesOf("deployment").at(-1), [secretRule, nodeRule]);
    });
  }

  it("refuses Azure's controller for a schedulable control plane, to which it sends no traffic", () => {
    const platform = { loadBalancer: "cloud", storage: "cloud", cloud: charts } as const;
    const controlPlane = { hosts: clouds.azure(), schedulable: true };

    assert.throws(
      () => new BareMetalCluster("edge", { controlPlane, platform }),
      /sends no traffic to control plane nodes/,
    );
  });

  it("keeps the controller of 1.35 if the program names no version, because the cluster may run that", async () => {
    await deploy(clouds.azure);

    const values = JSON.stringify(manifest("ConfigMap", "edge/edge-load-balancer"));
    assert.ok(values.includes("v1.35."), values);
  });

  const own = (): Hosts => ({ cp1: { address: "10.0.0.11" } });
  const rejected: readonly (readonly [string, () => Hosts, object, RegExp])[] = [
    [
      "hosts that are not cloud machines",
      own,
      { storage: "cloud" },
      /platform\.storage: "cloud" needs all hosts/,
    ],
    ["Hetzner without a token", clouds.hetzner, { storage: "cloud" }, /platform\.cloud\.token: is required/],
    ["a misspelled value", clouds.aws, { storage: "clod" }, /did you mean "cloud"/],
    ["options without an add-on", clouds.aws, { cloud: {} }, /no add-on is set to "cloud"/],
    [
      "another cloud's option",
      clouds.aws,
      { storage: "cloud", cloud: { token: "x" } },
      /applies only to hetzner/,
    ],
    [
      "options of an add-on that is off",
      clouds.aws,
      { storage: "cloud", cloud: { loadBalancer: {} } },
      /platform\.loadBalancer is not "cloud"/,
    ],
    [
      "a config that nothing reads",
      clouds.aws,
      { storage: "cloud", cloud: { storage: { config: "x" } } },
      /has no cloud\.conf/,
    ],
    [
      "values for Google",
      clouds.gcp,
      { storage: "cloud", cloud: { storage: { values: {} } } },
      /publishes no chart/,
    ],
  ];
  for (const [title, hosts, platform, message] of rejected) {
    it(`rejects ${title}`, () => {
      assert.throws(
        () => new BareMetalCluster("edge", { controlPlane: { hosts: hosts() }, platform }),
        message,
      );
    });
  }

  it("rejects a cluster that keelson did not create", () => {
    const cluster = new ExistingCluster("edge", {
      kubeconfig: "placeholder",
      profile: { kubernetes: "1.35" },
    });

    assert.throws(() => new Platform(cluster, { storage: "cloud" }), /only in the platform property/);
  });
});
