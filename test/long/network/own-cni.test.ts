import assert from "node:assert/strict";
import { conditionsOf, text } from "../../../internal/kube/model/fields.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import type { Versions } from "../../e2e/programs/own-cni/index.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { onMachine } from "../../support/clusters/on-machine.ts";
import { PodLab } from "../../support/apps/pod-lab.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import type { PulumiResult } from "../../support/engine/pulumi-cli.ts";

const engines = ["set", "objects"] as const;
type Engine = (typeof engines)[number];

describeLong("Helm charts with running pods, on a cluster whose CNI plugin is a chart too", () => {
  const lab = new PodLab("own-cni", "test");
  const passwords = new Map<Engine, string>();
  let versions: Versions = { set: "1", objects: "1" };
  let hasKubeProxy = false;

  function pulumi(args: readonly string[], changes: Partial<Versions> = {}): Promise<PulumiResult> {
    versions = { ...versions, ...changes };
    return lab.pulumi(args, {
      env: { TEST_VERSIONS: JSON.stringify(versions), TEST_KUBE_PROXY: String(hasKubeProxy) },
    });
  }

  const up = (changes: Partial<Versions>) => pulumi(["up", "--yes"], changes);

  /** The API server forwards this request through the pod network, from the control plane host to the worker. */
  const askDatabase = (engine: Engine, path: string) =>
    lab.kubectl("get", "--raw", `/api/v1/namespaces/notes-${engine}/services/db:8080/proxy/${path}`);

  async function stateOf(engine: Engine) {
    const namespace = `--namespace=notes-${engine}`;
    const [secret] = await lab.list("secrets", namespace, "--field-selector=metadata.name=db");
    const pods = await lab.list("pods", namespace, "--selector=app=web");
    const running = pods.filter(
      (pod) => pod.metadata.deletionTimestamp === undefined && text(pod, "status.phase") === "Running",
    );
    return {
      password: Buffer.from(text(secret, "data.password"), "base64").toString(),
      migrations: succeed(await askDatabase(engine, "migrations"))
        .stdout.trim()
        .split("\n"),
      web: running.map((pod) => text(pod, "metadata.labels.version")),
    };
  }

  /** Asserts that the database has seen these migrations, and that the last of them is the version that runs. */
  async function assertMigrated(engine: Engine, ...migrations: readonly string[]): Promise<void> {
    const expected = { password: passwords.get(engine), migrations, web: migrations.slice(-1) };
    assert.deepEqual(await stateOf(engine), expected);
  }

  /** Which of kube-proxy's objects exist, and which nodes have its nftables table. */
  async function kubeProxyTraces(): Promise<readonly string[]> {
    const kinds = "daemonsets,configmaps,serviceaccounts,roles,rolebindings,clusterrolebindings";
    const traces = (await lab.list(kinds, "--namespace=kube-system"))
      .filter(({ metadata }) => ["kube-proxy", "kubeadm:node-proxier"].includes(metadata.name))
      .map(({ kind }) => kind);
    for (const node of ["cp1", "w1"])
      if ((await onMachine(`${lab.fleet}-lab-${node}`, "nft list tables")).includes("kube-proxy"))
        traces.push(node);
    return traces;
  }

  it("reaches Ready nodes, CoreDNS and the platform's add-ons in one up, without kube-proxy", async () => {
    const result = await pulumi(["up", "--yes"]);
    await lab.connect();

    succeed(result);
    const ready = (await lab.list("nodes")).map((node) => [
      node.metadata.name,
      text(
        conditionsOf(node)?.find((each) => text(each, "type") === "Ready"),
        "status",
      ),
    ]);
    assert.deepEqual(Object.fromEntries(ready), { cp1: "True", w1: "True" });
    const daemonSets = await lab.list("daemonsets", "--namespace=kube-system");
    assert.deepEqual(
      daemonSets.map(({ metadata }) => metadata.name),
      ["flannel", "flannel-services"],
    );
    assert.deepEqual(await kubeProxyTraces(), []);
  });

  for (const engine of engines) {
    it(`has run the install hook with the generated password, with the "${engine}" engine`, async () => {
      const { password } = await stateOf(engine);
      passwords.set(engine, password);

      const anonymous = await askDatabase(engine, "cgi-bin/migrate");

      assert.match(password, /^\w{24}$/u);
      assert.match(anonymous.output, /Unauthorized|logged in/u);
      await assertMigrated(engine, "1");
    });
  }

  it("changes nothing in a second up", async () => {
    succeed(await pulumi(["up", "--yes", "--expect-no-changes"]));

    for (const engine of engines) await assertMigrated(engine, "1");
  });

  it("installs kube-proxy once the program no longer turns it off", async () => {
    hasKubeProxy = true;

    succeed(await up({}));

    const objects = ["DaemonSet", "ConfigMap", "ServiceAccount", "Role", "RoleBinding", "ClusterRoleBinding"];
    assert.deepEqual(await kubeProxyTraces(), [...objects, "cp1", "w1"]);
  });

  it("upgrades with the same password on both engines, while the API is reachable only through SSH", async () => {
    const host = `${lab.fleet}-lab-cp1`;
    // This computer has the first address of the machines' subnet.
    const ownAddress = text(await localMachines().inspect(host), "machine.address").replace(/\d+$/u, "1");
    const rule = `ip saddr ${ownAddress} tcp dport 6443 reject with tcp reset`;
    await onMachine(
      host,
      `nft 'table ip closed { chain input { type filter hook input priority -9; ${rule}; }; }'`,
    );

    const direct = await lab.kubectl("get", "--raw=/readyz");
    const result = await up({ set: "2", objects: "2" });
    await onMachine(host, "nft delete table ip closed");

    assert.match(direct.output, /refused/u);
    succeed(result);
    for (const engine of engines) await assertMigrated(engine, "1", "2");
  });

  for (const engine of engines) {
    it(`stops at a failing hook, and continues once it is fixed, with the "${engine}" engine`, async () => {
      const failed = await up({ [engine]: "broken" });

      assert.notEqual(failed.exitCode, 0, failed.output);
      assert.match(failed.output, /migrate.*backoff limit/isu);
      const logs = await lab.kubectl("logs", "job/migrate", `--namespace=notes-${engine}`);
      assert.match(logs.output, /syntax error/u);
      await assertMigrated(engine, "1", "2");

      succeed(await up({ [engine]: "3" }));

      await assertMigrated(engine, "1", "2", "3");
    });
  }

  // The network check of that run proves that the plugin's Services and DNS work.
  it("removes kube-proxy and its rules from the running cluster, as the preview says", async () => {
    hasKubeProxy = false;

    const { preview, output } = succeed(await pulumi(["up", "--yes"]));

    assert.match(preview, /remove kube-proxy and its rules on the nodes/u);
    assert.doesNotMatch(preview + output, /not probed|not checked/u);
    assert.deepEqual(await kubeProxyTraces(), []);
    succeed(await pulumi(["preview", "--expect-no-changes"]));
  });

  it("recreates a worker in one up, although the plugin's interfaces and routes outlast the reset", async () => {
    const worker = `${lab.fleet}-lab-w1`;
    // A reset removes flannel's interfaces, so these stand in for Cilium's.
    await onMachine(
      worker,
      `ip link add cilium_host type veth peer name cilium_net && ip link set cilium_net up && ip link set cilium_host up &&
      ip address add 10.244.200.7/32 dev cilium_host && ip route add 10.244.200.0/24 dev cilium_host`,
    );
    // Calico's own chart creates these. The default pod network has the second one from Calico 3.32 on.
    await onMachine(worker, "nft 'add table ip calico; add table arp calico-arp'");
    const uidOfNode = async () =>
      succeed(await lab.kubectl("get", "node/w1", "-o=jsonpath={.metadata.uid}")).stdout;
    const before = await uidOfNode();

    succeed(await pulumi(["up", "--yes", "--replace", "**:WorkerNode::**"]));

    assert.notEqual(await uidOfNode(), before);
    assert.match(await onMachine(worker, "ip route"), /dev cilium_host/u);
    assert.doesNotMatch(await onMachine(worker, "nft list tables"), /calico/u);
    await eventually(async () => {
      succeed(await askDatabase("set", "migrations"));
    }, 120);
  });

  it("destroys the cluster with its apps", async () => {
    succeed(await pulumi(["destroy", "--yes"]));

    assert.deepEqual(await localMachines().list(lab.fleet), []);
  });
});
