import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { text, valueAt } from "../../../internal/kube/model/fields.ts";
import type { KubeRequest } from "../../../internal/kube/client.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { useHelm, writeChart } from "../../support/charts/charts.ts";
import {
  awsController,
  type RunningController,
  startAwsController,
} from "../../support/cloud-add-ons/aws-controller.ts";
import { Ec2Account } from "../../support/cloud-add-ons/ec2-account.ts";
import { Moto } from "../../support/cloud-add-ons/moto.ts";
import { askApi } from "../../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const namespace = "/namespaces/keelson-load-balancer";
const uninitialized = "node.cloudprovider.kubernetes.io/uninitialized";

describeLong("AWS's cloud controller, with moto and local machines", () => {
  let moto: Moto;
  let account: Ec2Account;
  let stack: CloudStack;
  let folder: string;
  let kubeconfig: string;
  let controller: RunningController | undefined;
  /** Undoes `before`, as far as it got. */
  const undo: (() => Promise<void>)[] = [];
  useHelm();

  before(async function () {
    skipWithoutLocalMachines(this);
    moto = await Moto.start();
    undo.push(() => moto.stop());
    await awsController();
    account = new Ec2Account(moto, new CloudMachines("aws"));
    folder = await mkdtemp(join(tmpdir(), "keelson-aws-"));
    undo.push(
      () => account.stop(),
      () => rm(folder, { recursive: true, force: true }),
    );
    stack = await CloudStack.open("test/e2e/programs/cloud-aws", {
      EC2_STAND_IN: await account.start(),
      TEST_CONTROLLER_CHART: writeChart(folder, controllerChart),
      TEST_DRIVER_CHART: writeChart(folder, driverChart),
    });
    undo.push(() => stack.forget());
  });

  after(async () => {
    controller?.stop();
    for (const step of undo.reverse()) await step();
  });

  const ask = <Answer = KubeObject>(path: string, request: Partial<KubeRequest> = {}) =>
    askApi<Answer>(kubeconfig, { ...request, path });
  const list = async (path: string) => (await ask<{ items: KubeObject[] }>(path)).items;
  const isTainted = (node: KubeObject): boolean =>
    JSON.stringify(valueAt(node, "spec.taints") ?? []).includes(uninitialized);

  function until(what: string, isDone: () => Promise<boolean>): Promise<true> {
    return waitFor({
      what,
      deadlineMs: 120_000,
      probe: async () => (await isDone()) || undefined,
      diagnose: () => Promise.resolve(controller?.log().slice(-4000) ?? ""),
    });
  }

  it("creates a cluster whose nodes name their instances, and wait for the controller", async () => {
    await stack.up();

    kubeconfig = await stack.output("kubeconfig");
    const nodes = await list("/api/v1/nodes");
    const instances = await moto.call("ec2", "DescribeInstances");
    assert.deepEqual(nodes.map(isTainted), [true, true]);
    assert.deepEqual(
      nodes.map((node) => text(node, "spec.providerID").split("/").at(-1)).sort(),
      instances("instanceId").toSorted(),
    );
  });

  it("initializes the nodes, with the flags, the configuration and the ServiceAccount of its pods", async () => {
    const [pods] = await list(`/apis/apps/v1${namespace}/daemonsets`);
    const [container] = valueAt(pods, "spec.template.spec.containers") as { args: string[] }[];
    const { data } = await ask<{ data: Record<string, string> }>(
      `/api/v1${namespace}/secrets/cloud-settings`,
    );
    const tokens = `/api/v1${namespace}/serviceaccounts/${text(pods, "spec.template.spec.serviceAccountName")}/token`;
    const token = text(await ask(tokens, { method: "POST", body: { spec: {} } }), "status.token");
    const admin = parse(kubeconfig) as {
      users: { name: string }[];
      clusters: { cluster: { server: string } }[];
    };
    const pod = {
      args: container?.args ?? [],
      config: Buffer.from(data["cloud.conf"] ?? "", "base64").toString(),
      kubeconfig: JSON.stringify({
        ...admin,
        users: admin.users.map(({ name }) => ({ name, user: { token } })),
      }),
      apiAddress: new URL(admin.clusters[0]?.cluster.server ?? "").hostname,
    };

    controller = await startAwsController(moto, pod, folder);
    await until("the nodes to be initialized", async () => !(await list("/api/v1/nodes")).some(isTainted));

    const labels = (await list("/api/v1/nodes")).map(({ metadata }) => metadata.labels ?? {});
    assert.deepEqual(
      labels.map((each) => each["topology.kubernetes.io/zone"]),
      ["eu-central-1a", "eu-central-1b"],
    );
    assert.ok(labels.every((each) => "topology.k8s.aws/zone-id" in each));
  });

  it("has nothing to do the next time", async () => {
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("creates a load balancer to the worker for a Service that Pulumi does not know", async () => {
    const services = "/api/v1/namespaces/default/services";
    const body = { metadata: { name: "web" }, spec: { type: "LoadBalancer", ports: [{ port: 80 }] } };

    await ask(services, { method: "POST", body });
    await until(
      "an address",
      async () => valueAt(await ask(`${services}/web`), "status.loadBalancer.ingress") !== undefined,
    );

    const [, worker] = await list("/api/v1/nodes");
    const members = (await moto.call("elb", "DescribeLoadBalancers"))("InstanceId");
    assert.deepEqual(members, [text(worker, "spec.providerID").split("/").at(-1)]);
  });

  it("deletes that load balancer and its security group before the machines, in a destroy", async () => {
    account.onTerminate = () => controller?.stop();

    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual((await moto.call("elb", "DescribeLoadBalancers"))("LoadBalancerName"), []);
    assert.deepEqual((await moto.call("ec2", "DescribeSecurityGroups"))("groupName"), ["default"]);
    assert.deepEqual((await moto.call("iam", "ListRoles"))("RoleName"), []);
    assert.deepEqual(controller?.strays, []);
  });
});

const controllerChart = {
  "templates/all.yaml": `
apiVersion: v1
kind: ServiceAccount
metadata: { name: controller }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: controller }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin }
subjects: [{ kind: ServiceAccount, name: controller, namespace: "{{ .Values.namespace }}" }]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: { name: controller }
spec:
  selector: { matchLabels: { app: controller } }
  template:
    metadata: { labels: { app: controller }, annotations: {{ toJson .Values.podAnnotations }} }
    spec:
      serviceAccountName: controller
      nodeSelector: {{ toJson .Values.nodeSelector }}
      containers: [{ name: controller, image: "keelson.dev/none:1", args: {{ toJson .Values.args }} }]
`,
};

const driverChart = {
  "templates/all.yaml": `
apiVersion: apps/v1
kind: Deployment
metadata: { name: driver }
spec:
  replicas: 0
  selector: { matchLabels: { app: driver } }
  template:
    metadata: { labels: { app: driver } }
    spec:
      containers: [{ name: driver, image: "keelson.dev/none:1" }]
`,
};
