import assert from "node:assert/strict";
import { setTimeout as pause } from "node:timers/promises";
import { parse } from "yaml";
import { applyObjects } from "../../../internal/kube/apply.ts";
import { kubeClient, type KubeClient } from "../../../internal/kube/client.ts";
import { nthAddress } from "../../../internal/machines/free-subnet.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { extraImageRecipe } from "../../../internal/toolchain/image-recipes.ts";
import { defaultKubernetes } from "../../../internal/toolchain/versions.ts";
import { succeed } from "../../support/harness/command.ts";
import { HostedLab } from "../../support/hosted/hosted-lab.ts";
import { checkedRequest, denial, startWebhook } from "../../support/hosted/webhook.ts";
import { describeLong } from "../../support/harness/long.ts";
import { withFailingStarts } from "../../support/clusters/failing-starts.ts";
import { previousKubernetes } from "../../support/clusters/previous-kubernetes.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { waitForText } from "../../support/harness/wait-for-text.ts";

const web = ["--namespace=shop", "deployment/web"];

describeLong("Two hosted clusters on a LocalCluster, with one worker each", function () {
  // The first run builds Konnectivity and another Kubernetes version.
  this.timeout(2_400_000);
  // Each test needs only the clusters, so one run shows every failure.
  this.bail(false);
  const tenants = { red: {}, blue: { kubernetes: previousKubernetes } };
  const lab = new HostedLab("test");
  const kubectl = async (cluster: string, ...args: readonly string[]): Promise<string> =>
    succeed(await lab.kubectl(cluster, ...args)).stdout.trim();
  const workerOf = (cluster: string): string =>
    lab.cluster(cluster).workers[0]?.nodeAddress ?? assert.fail(`Cluster ${cluster} has no worker`);
  const podsOf = (cluster: string, namespace: string): Promise<string> =>
    kubectl(cluster, "get", "pods", `--namespace=${namespace}`, "--output=jsonpath={.items[*].metadata.uid}");

  before(async function () {
    skipWithoutLocalMachines(this);
    await lab.open(previousKubernetes, defaultKubernetes);
  });

  afterEach(async function () {
    if (this.currentTest?.state === "failed") console.log(await lab.describe());
  });

  after(() => lab.close());

  async function withClient<Result>(
    kubeconfig: string | object,
    work: (client: KubeClient) => Promise<Result>,
  ): Promise<Result> {
    const client = await kubeClient({ kubeconfig });
    return work(client).finally(() => {
      client.close();
    });
  }

  async function appStatus(cluster: string): Promise<number | string> {
    const url = `http://${workerOf(cluster)}:30080/`;
    try {
      const response = await fetch(url, { signal: AbortSignal.timeout(10_000) });
      await response.arrayBuffer();
      return response.status;
    } catch (error) {
      return String((error as Error).cause ?? error);
    }
  }

  /** The node port opens a moment after the pods are ready. */
  const waitForApp = (cluster: string): Promise<true> =>
    waitForText(`the app of ${cluster}`, /^200$/, async () => String(await appStatus(cluster)));

  /** The agent connects a moment after an API server is ready. */
  const waitForLogs = (cluster: string): Promise<true> =>
    waitForText(
      `the app's log in ${cluster}`,
      /Starting podinfo/,
      async () => (await lab.kubectl(cluster, "logs", ...web)).output,
    );

  /** Whether the probe pod in a namespace can open a connection. */
  function connects(cluster: string, namespace: string, host: string, port: number): Promise<string> {
    const script = `if busybox nc -w 3 ${host} ${port} -e true; then echo open; else echo closed; fi`;
    return kubectl(cluster, "exec", `--namespace=${namespace}`, "probe", "--", "sh", "-c", script);
  }

  it("are previewed before their host cluster exists", async () => {
    lab.program = { tenants };

    const { output } = succeed(await lab.pulumi("preview"));

    assert.match(output, /start kube-apiserver/);
  });

  it("are created with their host cluster in one update, and run a Workload", async () => {
    await lab.up({ tenants }, "--continue-on-error");

    for (const name of ["red", "blue"]) {
      await waitForApp(name);
      assert.equal(await kubectl(name, "get", "nodes", "--output=name"), "node/w1");
    }
  });

  it("serve kubectl logs and kubectl exec", async () => {
    for (const name of ["red", "blue"]) {
      await waitForLogs(name);
      assert.equal(await kubectl(name, "exec", ...web, "--", "echo", name), name);
    }
  });

  it("change nothing in a second run", async () => {
    succeed(await lab.pulumi("preview", "--expect-no-changes"));
  });

  it("refuse in the preview a larger volume that the StorageClass cannot give", async () => {
    lab.program = { tenants: { ...tenants, red: { controlPlane: { etcd: { size: "16Gi" } } } } };

    const { output } = await lab.pulumi("preview").finally(() => (lab.program = { tenants }));

    assert.match(output, /Cannot resize etcd's volumes of cluster "red" from 8Gi to 16Gi/);
  });

  for (const way of ["a Service", "a URL"] as const) {
    it(`call an admission webhook with ${way} from their own node`, async () => {
      const address = nthAddress(`${workerOf("red")}/24`, 1);
      const webhook = await startWebhook(address);
      const metadata = { name: "webhook", namespace: "default" };
      const objects = [
        { apiVersion: "v1", kind: "Service", metadata, spec: { ports: [{ name: "https", port: 443 }] } },
        {
          apiVersion: "discovery.k8s.io/v1",
          kind: "EndpointSlice",
          metadata: { ...metadata, labels: { "kubernetes.io/service-name": metadata.name } },
          addressType: "IPv4",
          endpoints: [{ addresses: [address] }],
          ports: [{ name: "https", port: webhook.port }],
        },
        webhook.configuration(
          way === "a URL" ? { url: `https://${address}:${webhook.port}` } : { service: metadata },
        ),
      ];

      await withClient(lab.cluster("red").kubeconfig!, async (client) => {
        await applyObjects(client, objects, { fieldManager: "test" });
        await waitForText("the webhook's denial", new RegExp(denial), () =>
          client.request(checkedRequest).then(() => "accepted", String),
        );
      }).finally(webhook.close);

      assert.deepEqual([...new Set(webhook.callers)], [workerOf("red")]);
    });
  }

  it("reject each other's certificates and tokens", async () => {
    const [red, blue] = ["red", "blue"].map(
      (name) => parse(lab.cluster(name).kubeconfig!) as { users: [{ name: string; user: object }] },
    );
    const token = await kubectl("blue", "create", "token", "default");
    const [{ name, user }] = blue!.users;
    const readAs = (config: object, credentials: object): Promise<unknown> =>
      withClient({ ...config, users: [{ name, user: credentials }] }, (client) =>
        client.request({ path: "/api" }),
      );

    for (const credentials of [user, { token }]) {
      await readAs(blue!, credentials);
      await assert.rejects(readAs(red!, credentials), { status: 401 });
    }
  });

  it("keep the other's pods from etcd, on its workers and on the host cluster", async () => {
    const addressOf = (component: string): Promise<string> =>
      kubectl(
        "edge",
        "get",
        "pods",
        "--namespace=hosted-red",
        `--selector=app.kubernetes.io/name=${component}`,
        "--output=jsonpath={.items[0].status.podIP}",
      );
    const [etcd, api, balancer] = [
      await addressOf("etcd"),
      await addressOf("kube-apiserver"),
      lab.cluster("red").cluster.endpoint.host,
    ];
    for (const [cluster, namespace] of [
      ["edge", "hosted-blue"],
      ["blue", "default"],
    ] as const) {
      await withClient(lab.cluster(cluster).kubeconfig!, (client) =>
        applyObjects(client, [probePod(namespace)], { fieldManager: "test" }),
      );
      await kubectl(
        cluster,
        "wait",
        `--namespace=${namespace}`,
        "pod/probe",
        "--for=condition=Ready",
        "--timeout=120s",
      );
    }

    const found = {
      apiFromHost: await connects("edge", "hosted-blue", api, 6443),
      etcdFromHost: await connects("edge", "hosted-blue", etcd, 2379),
      peersFromHost: await connects("edge", "hosted-blue", etcd, 2380),
      apiFromWorker: await connects("blue", "default", balancer, 6443),
      etcdFromWorker: await connects("blue", "default", balancer, 2379),
    };

    assert.deepEqual(found, {
      apiFromHost: "open",
      etcdFromHost: "closed",
      peersFromHost: "closed",
      apiFromWorker: "open",
      etcdFromWorker: "closed",
    });
  });

  it("keep the other's pods from connecting to the API with service.sourceRanges", async () => {
    const balancer = lab.cluster("red").cluster.endpoint.host;
    const sourceRanges = [workerOf("red"), nthAddress(`${balancer}/24`, 1)].map((each) => `${each}/32`);
    const red = { controlPlane: { service: { sourceRanges } } };

    const { output } = await lab.up({ tenants: { ...tenants, red } });

    assert.match(output, /sourceRanges must include the workers/);
    for (const port of [6443, 8132])
      await waitForText(`port ${port} to close`, /^closed$/, () =>
        connects("blue", "default", balancer, port),
      );
    const nodePorts = "--output=jsonpath={.spec.ports[*].nodePort}";
    assert.equal(
      await kubectl("edge", "get", "service/kube-apiserver", "--namespace=hosted-red", nodePorts),
      "",
    );
    await waitForLogs("red");
  });

  it("lose no data and fail no request of the app when all control plane pods are deleted", async () => {
    await waitForApp("red");
    await kubectl("red", "create", "configmap", "kept");
    const [controlPlane, app] = [await podsOf("edge", "hosted-red"), await podsOf("red", "shop")];
    const statuses = new Set<number | string>();
    const done = new AbortController();
    const requests = (async (): Promise<void> => {
      while (!done.signal.aborted) {
        statuses.add(await appStatus("red"));
        await pause(50);
      }
    })();

    try {
      await kubectl("edge", "delete", "pods", "--namespace=hosted-red", "--all");
      const readiness = ["get", "--raw=/readyz", "--request-timeout=10s"];
      await waitForText("the API", /^ok$/, async () =>
        (await lab.kubectl("red", ...readiness)).output.trim(),
      );
      await kubectl(
        "edge",
        "wait",
        "--namespace=hosted-red",
        "pods",
        "--all",
        "--for=condition=Ready",
        "--timeout=300s",
      );
      // The app is safe once the new controller manager leads, and sees the node's heartbeats.
      const start = Date.now();
      for (const [namespace, lease] of [
        ["kube-system", "kube-controller-manager"],
        ["kube-node-lease", "w1"],
      ] as const)
        await waitForText(`Lease ${lease} to be renewed`, /^true$/, async () => {
          const renewed = await lab.kubectl(
            "red",
            "get",
            `lease/${lease}`,
            `--namespace=${namespace}`,
            "--output=jsonpath={.spec.renewTime}",
          );
          return Date.parse(renewed.stdout) > start ? "true" : renewed.output;
        });
    } finally {
      done.abort();
      await requests;
    }

    assert.deepEqual([...statuses], [200]);
    await kubectl("red", "get", "configmap", "kept");
    assert.equal(await podsOf("red", "shop"), app);
    assert.deepEqual(
      (await podsOf("edge", "hosted-red")).split(" ").filter((uid) => controlPlane.includes(uid)),
      [],
    );
    await waitForLogs("red");
  });

  it("are restored one at a time", async () => {
    await kubectl("red", "create", "configmap", "early");
    const name = await lab.snapshot("red");
    await kubectl("red", "create", "configmap", "late");
    const others = await podsOf("edge", "hosted-blue");

    succeed(await lab.keelson("restore", "red", name, "--yes"));

    assert.equal(
      await kubectl("red", "get", "configmap", "early", "late", "--ignore-not-found", "--output=name"),
      "configmap/early",
    );
    assert.equal(await podsOf("edge", "hosted-blue"), others);
    await waitForApp("red");
    await waitForLogs("red");
  });

  it("have the scheduled snapshots that systemd took", async () => {
    const record = [
      "get",
      "configmap/keelson-backup",
      "--namespace=hosted-blue",
      "--output=jsonpath={.data}",
    ];
    await waitForText("a snapshot", /"taken"/, async () => (await lab.kubectl("edge", ...record)).output);

    const { stdout } = succeed(await lab.keelson("snapshot", "verify", "blue"));

    assert.match(stdout, /^ok +blue +cp1 +blue-/m);
  });

  // This comes late, because the tests that follow would retry an upgrade that failed.
  it("are upgraded to the next minor version, one at a time", async () => {
    await kubectl("blue", "create", "configmap", "kept");
    const others = await podsOf("edge", "hosted-red");

    await lab.up({ tenants: { ...tenants, blue: { kubernetes: defaultKubernetes } } });

    assert.match(
      await kubectl("blue", "get", "--raw=/version"),
      new RegExp(`"gitVersion": "v${defaultKubernetes}"`),
    );
    assert.equal(
      await kubectl("blue", "get", "node/w1", "--output=jsonpath={.status.nodeInfo.kubeletVersion}"),
      `v${defaultKubernetes}`,
    );
    await kubectl("blue", "get", "configmap", "kept");
    assert.equal(await podsOf("edge", "hosted-red"), others);
    await waitForApp("blue");
    await waitForLogs("blue");
  });

  it("encrypt their Secrets although etcdctl's container fails to start twice", async () => {
    const { name, connection } = lab.cluster("edge").workers[0]!;
    const blue = { kubernetes: defaultKubernetes, hardening: "cis" as const };
    const pool = new SshPool();

    try {
      // An update of the worker would repair its runc.
      const failures = await withFailingStarts(pool.get(name, connection!), "etcdctl", 2, () =>
        lab.up({ tenants: { ...tenants, blue } }, "--exclude", "**:WorkerNode::edge-w1"),
      );
      assert.equal(failures, 2);
    } finally {
      await pool.close();
    }

    assert.doesNotMatch(await kubectl("edge", "get", "pods", "--namespace=hosted-blue"), /etcdctl/);
    await kubectl("blue", "get", "configmap", "kept");
  });

  it("are removed from the host cluster with their volumes", async () => {
    const owners = ["get", "persistentvolumes", "--output=jsonpath={.items[*].spec.claimRef.namespace}"];
    assert.match(await kubectl("edge", ...owners), /hosted-blue/);

    const { preview, output } = await lab.up({ tenants: { red: {} } });

    assert.match(preview, /Cluster "blue" will be deleted with etcd's volumes/);
    assert.doesNotMatch(preview + output, /Cluster "red" will be deleted/);
    assert.equal(await kubectl("edge", "get", "namespace", "hosted-blue", "--ignore-not-found"), "");
    await waitForText("the volume to be deleted", /^hosted-red$/, () => kubectl("edge", ...owners));
    await waitForApp("red");
  });
});

function probePod(namespace: string): Parameters<typeof applyObjects>[1][number] {
  const securityContext = {
    runAsNonRoot: true,
    runAsUser: 65532,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  };
  const container = {
    name: "probe",
    image: extraImageRecipe("busybox").name,
    command: ["sleep", "86400"],
    securityContext,
  };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "probe", namespace },
    spec: { terminationGracePeriodSeconds: 1, containers: [container] },
  };
}
