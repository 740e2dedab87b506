import assert from "node:assert/strict";
import { checkNetwork, defineCluster, openOperation } from "../../../bootstrap/index.ts";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { installNftables, setRules } from "../../support/clusters/drop-rules.ts";
import { withFailingStarts } from "../../support/clusters/failing-starts.ts";
import { MetalStack, type TimedRun } from "../../support/clusters/metal-stack.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf --namespace kube-system";
const one = ["cp1"];
const three = ["cp1", "cp2", "cp3"];

describe("the network check of a hardened cluster with tainted nodes", function () {
  this.timeout(400_000);
  let stack: MetalStack;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("netcheck");
    await stack.boot(...three, "w1");
    await installNftables(stack.runner("cp2"));
  });

  after(() => stack.close());

  function settings(controlPlane: readonly string[]): Settings {
    const taints = [{ key: "dedicated", value: "batch", effect: "NoExecute" as const }];
    const vip = stack.machine("cp1").address.replace(/\d+$/, "200");
    return {
      controlPlane: { hosts: stack.hosts(...controlPlane), endpoint: { vip } },
      pools: { batch: { hosts: stack.hosts("w1"), taints } },
      // With this image, MetalLB's ports are required.
      extraImages: ["metallb-speaker"],
      hardening: "cis",
      apiAccess: "ssh",
    };
  }

  /** The nodes on which a check has started a pod since the last call. The check must have left nothing behind. */
  async function checkedNodes(): Promise<readonly string[]> {
    const left = await stack.run("cp1", `${kubectl} get pods,services,jobs --output name; nft list tables`);
    assert.doesNotMatch(left, /keelson-(network-check|probe)/);
    const events = await stack.run(
      "cp1",
      `${kubectl} get events --output custom-columns=:involvedObject.name,:source.host --field-selector reason=Started
      ${kubectl} delete --raw /api/v1/namespaces/kube-system/events >/dev/null`,
    );
    const nodes = [...events.matchAll(/^keelson-network-check-\S+ +(\S+)/gm)].map(([, node = ""]) => node);
    return [...new Set(nodes)].sort();
  }

  async function failedUpdate(): Promise<TimedRun> {
    const run = await stack.pulumi(["up", "--yes"], settings(three));
    assert.notEqual(run.exitCode, 0, run.stdout);
    return run;
  }

  async function doctor(controlPlane: readonly string[]): Promise<string> {
    const { stdout } = await stack.keelson(["doctor", "--timeout", "300"], settings(controlPlane));
    return stdout.slice(stdout.indexOf("cluster ha"));
  }

  it("starts a pod on each node of a new cluster", async () => {
    const { stdout } = await stack.up(settings(one));

    console.log(`      ${/NetworkCheck.*created.*/.exec(stdout)?.[0] ?? ""}`);
    assert.deepEqual(await checkedNodes(), ["cp1", "w1"]);
  });

  async function checkOnlyCp1(): Promise<void> {
    const machine = stack.machine("cp1");
    const cp1 = { role: "controlPlane" as const, address: machine.address };
    const defined = defineCluster({ name: "ha", kubernetes: defaultKubernetes, hosts: { cp1 } });
    const hosts = defined.hosts.map((host) => ({ ...host, connection: machine }));
    const access = { kubeconfig: await stack.kubeconfig(), controlPlane: hosts };

    await checkNetwork(openOperation({ pool: stack.pool }), { cluster: defined.cluster, access, hosts });
  }

  it("passes with a single node, whose pod reaches itself through the Service", async () => {
    await checkOnlyCp1();

    assert.deepEqual(await checkedNodes(), ["cp1"]);
  });

  it("passes if the container runtime fails to start the pod twice", async () => {
    const failures = await withFailingStarts(stack.runner("cp1"), "check", 2, checkOnlyCp1);

    assert.equal(failures, 2);
    assert.deepEqual(await checkedNodes(), ["cp1"]);
  });

  it("names the error of a container runtime that keeps failing", async () => {
    await withFailingStarts(stack.runner("cp1"), "check", 100, () =>
      assert.rejects(checkOnlyCp1(), /Cannot start a pod on node "cp1": .*unable to freeze/),
    );

    assert.deepEqual(await checkedNodes(), []);
  });

  it("waits for a kube-proxy that learns of the Service late, as after an API server's restart", async () => {
    // kube-proxy stays ready, and replaces a silent connection after 45 seconds.
    const sockets = await stack.run("cp1", "ss -Htnp state established dport = :6443 | grep kube-proxy");
    const [, port] = /:(\d+) /.exec(sockets) ?? assert.fail(sockets);
    await setRules(stack.runner("cp1"), "input", `tcp dport ${port} drop`);

    try {
      await checkOnlyCp1();
    } finally {
      await setRules(stack.runner("cp1"));
    }

    assert.deepEqual(await checkedNodes(), ["cp1"]);
  });

  it("starts none in an unchanged update", async () => {
    await stack.up(settings(one), "--expect-no-changes");

    assert.deepEqual(await checkedNodes(), []);
  });

  it("lets doctor accept closed NodePorts", async () => {
    await setRules(stack.runner("w1"), "provider", "tcp dport 30000-32767 drop");

    try {
      assert.doesNotMatch(await doctor(one), /KEELSON_NETWORK_BLOCKED/);
    } finally {
      await setRules(stack.runner("w1"));
    }
    assert.deepEqual(await checkedNodes(), ["cp1", "w1"]);
  });

  const ports = [
    { rule: "tcp dport 6443", place: "input", named: "TCP port 6443 (Kubernetes API)" },
    { rule: "tcp dport 2379", place: "provider", named: "TCP port 2379 (etcd)" },
    { rule: "tcp dport 2380", place: "input", named: "TCP port 2380 (etcd)" },
    { rule: "tcp dport 10250", place: "input", named: "TCP port 10250 (kubelet)" },
    { rule: "udp dport 8472", place: "provider", named: "UDP port 8472 (VXLAN)" },
    { rule: "tcp dport 7946", place: "input", named: "TCP port 7946 (MetalLB)" },
    { rule: "udp dport 7946", place: "input", named: "UDP port 7946 (MetalLB)" },
    { rule: "ip protocol 112", place: "provider", named: "VRRP, IP protocol 112 (keepalived)" },
  ] as const;
  for (const { rule, place, named } of ports) {
    it(`stops a join before kubeadm, and names ${named}`, async () => {
      await setRules(stack.runner("cp2"), place, `${rule} drop`);

      const { stdout } = await failedUpdate();

      const [from, to] = three.map((name) => `${name} (${stack.machine(name).address})`);
      const blocked = new Set(stdout.match(/(?<=- cp\d: ).* is blocked from .*\)(?=:)/g));
      assert.deepEqual([...blocked], [`${named} is blocked from ${from} to ${to}`], stdout);
      assert.match(
        stdout,
        place === "input" ? /in nftables or iptables on cp2/ : /in your provider's firewall/,
      );
      assert.equal(await stack.run("cp2", "ls /etc/kubernetes | grep -c conf || true"), "0\n");
    });
  }

  it("fails the join of a node that forwards no NodePorts, and then warns in each update", async () => {
    await setRules(stack.runner("cp2"), "forward", "iifname host0 ct state new drop");
    const named = /\(a NodePort\) is blocked from \S+ \S+ to cp2 [^]*Allow forwarding to 10\.244\.0\.0\/16/;

    assert.match((await failedUpdate()).stdout, named);
    assert.match((await stack.up(settings(three))).stdout, named);
    assert.ok((await checkedNodes()).includes("cp2"));

    await setRules(stack.runner("cp2"));
    await stack.up(settings(three));
  });

  const faults = [
    {
      what: "pod traffic",
      place: "provider",
      rule: "iifname flannel.1",
      named: /a pod on cp3 .* cannot reach a pod on w1 .* UDP port 8472[^]*VMware/,
    },
    {
      what: "DNS",
      place: "forward",
      rule: "udp dport 53",
      named: /a pod on w1 .* cannot resolve "kubernetes.default.svc.cluster.local"/,
    },
    {
      what: "the port of VXLAN",
      place: "input",
      rule: "udp dport 8472",
      named: /UDP port 8472 \(VXLAN\) is blocked from cp1 .* to w1 /,
    },
  ] as const;
  for (const { what, place, rule, named } of faults) {
    it(`lets doctor report a rule that drops ${what}`, async () => {
      await setRules(stack.runner("w1"), place, `${rule} drop`);

      assert.match(await doctor(three), named);
    });
  }

  it("checks a reinstalled worker and one peer, but not in a preview", async () => {
    await stack.reinstall("w1");
    await checkedNodes();

    assert.match((await stack.pulumi(["preview"], settings(three))).stdout, /check the network of w1/);
    assert.deepEqual(await checkedNodes(), []);
    await stack.up(settings(three));
    assert.deepEqual(await checkedNodes(), ["cp1", "w1"]);
  });
});
