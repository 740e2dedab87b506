import assert from "node:assert/strict";
import { waitFor } from "../../../internal/waiting/wait.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { upAsPreviewed } from "../../support/engine/up-as-previewed.ts";
import { succeed } from "../../support/harness/command.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";

describe("the pod network", function () {
  this.timeout(600_000);
  this.bail(false);
  let stack: MetalStack;
  const addresses: Record<string, string> = {};

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("podnet");
    await stack.boot("cp1", "w1");
    await stack.up(cluster({ backend: "host-gw" }));
    await startPods();
  });

  afterEach(async function () {
    if (this.currentTest?.state !== "failed") return;
    const logs = `${kubectl} -n kube-system logs -l k8s-app=canal -c flannel --tail 15 --prefix`;
    console.log(await stack.run("cp1", `${kubectl} get pods -A -o wide; ${logs}; true`));
    console.log(await stack.run("w1", "ip route; nft list tables; nft list table ip cni_hostport; true"));
  });

  after(() => stack.close());

  it("routes packets without a tunnel with host-gw, and then has nothing to do", async () => {
    await untilAllWork();

    assert.deepEqual(await transport(), { port: undefined, directRoutes: 1, mtu: 1500 });
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], cluster({ backend: "host-gw" })));
  });

  it("refuses a Calico policy with a misspelled field or action", async () => {
    await assert.rejects(apply(policy({ ingres: [] })), /unknown field "spec\.ingres"/);
    await assert.rejects(apply(policy({ ingress: [{ action: "Alow" }] })), /Unsupported value: "Alow"/);
  });

  it("switches to VXLAN on another port while the default one is blocked", async () => {
    const chain = "chain input { type filter hook input priority 0; udp dport 8472 drop; }";
    await stack.run("w1", `nft 'table ip blocked { ${chain}; }'`);

    const changes = await upAsPreviewed(stack, cluster({ port: 4789 }));

    assert.match(changes.join("\n"), /from host-gw to VXLAN on UDP port 4789, which interrupts traffic/);
    assert.deepEqual(await transport(), { port: 4789, directRoutes: 0, mtu: 1450 });
    await untilAllWork();
  });

  it("returns to the default port although a node is unreachable until the same run repairs it", async () => {
    await stack.run("w1", "nft delete table ip blocked && systemctl stop kubelet");
    await stack.run("cp1", `${kubectl} wait --for condition=Ready=Unknown node/w1 --timeout 120s`);

    await stack.up(cluster({}));

    await stack.run("cp1", `${kubectl} -n kube-system rollout status daemonset --timeout 180s`);
    assert.deepEqual(await transport(), { port: 8472, directRoutes: 0, mtu: 1450 });
    await untilAllWork();
  });

  it("loses no request while Canal and kube-proxy restart", async () => {
    const daemonSets = `${kubectl} -n kube-system rollout`;

    const failed = await failedDuring(() =>
      stack.run("cp1", `${daemonSets} restart daemonset && ${daemonSets} status daemonset --timeout 180s`),
    );

    assert.deepEqual(failed, []);
  });

  it("serves again after nftables.service has flushed the ruleset", async () => {
    await until("Canal to save the tables", () => succeeds("w1", "test -s /run/flannel/tables/flannel-ipv4"));
    const before = await ownTables();

    await stack.run("w1", "systemctl restart nftables");

    await untilAllWork();
    assert.equal(await ownTables(), before);
  });

  it("restores what needs no API server while that is unreachable, and the rest afterwards", async () => {
    const rule = `to ${stack.machine("cp1").address} ipproto tcp dport 6443 prohibit`;
    const findProxy = "grep -lsx kube-proxy /proc/[0-9]*/comm || true";
    const proxy = await stack.run("w1", findProxy);
    await stack.run("w1", `ip rule add ${rule} && nft flush ruleset`);

    try {
      await until("the hostPort and the policy to work", async () => {
        const { hostPort, denied } = await traffic();
        return hostPort && denied;
      });
      await until(
        "kube-proxy to restart",
        async () => !["", proxy].includes(await stack.run("w1", findProxy)),
      );
    } finally {
      await stack.run("w1", `ip rule delete ${rule}`);
    }

    await untilAllWork();
    assert.match(await ownTables(), /masquerade/);
    const counts = "{.items[*].status.containerStatuses[*].restartCount}";
    const canal = await stack.run(
      "cp1",
      `${kubectl} -n kube-system get pods -l k8s-app=canal -o jsonpath='${counts}'`,
    );
    assert.equal(canal, "0 0 0 0 0 0");
  });

  it("switches kube-proxy to iptables", async () => {
    const changes = await upAsPreviewed(stack, cluster({ backend: "host-gw", proxyMode: "iptables" }));

    assert.match(changes.join("\n"), /switch to iptables mode/);
    await assertServesWithIptables();
  });

  it("removes the tunnel for host-gw, and its routes when the cluster is destroyed", async () => {
    const settings = cluster({ backend: "host-gw" });

    await stack.up(settings);

    assert.deepEqual(await transport(), { port: undefined, directRoutes: 1, mtu: 1500 });
    await assertServesWithIptables();

    succeed(await stack.pulumi(["destroy", "--yes"], settings));

    assert.equal(await stack.run("cp1", "ip route show root 10.244.0.0/16"), "");
    assert.doesNotMatch(await stack.run("w1", "ip route; nft list tables"), /10\.244\.|cni_hostport/);
  });

  it("creates a cluster with iptables on a kernel that refuses one of the nftables rules", async () => {
    // The machines share this computer's kernel, so the rule is replaced with one that every kernel refuses in its chain.
    const nft = `#!/bin/sh
[ "$*" = "-f -" ] || exec /usr/sbin/nft "$@"
sed 's/numgen .*/masquerade/' | /usr/sbin/nft -f -`;
    await stack.runner("cp1").write("/usr/local/bin/nft", nft, { mode: 0o755 });

    const refused = await stack.pulumi(["up", "--yes"], cluster({ proxyMode: "nftables" }));

    assert.match(refused.stdout, /nftables mode needs nft_numgen/);
    await stack.run("cp1", "test ! -e /etc/keelson");

    await stack.up(cluster({}));
    await startPods();

    await assertServesWithIptables();
    assert.doesNotMatch(await stack.run("w1", "nft list tables"), /cni_hostport/);
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], cluster({})));
  });

  async function assertServesWithIptables(): Promise<void> {
    await untilAllWork();
    // The node allowlist finds the API servers by this comment.
    assert.match(await stack.run("w1", "iptables-save -t nat"), /"default\/kubernetes:https -> [\d.]+:/);
    assert.doesNotMatch(await stack.run("w1", "nft list tables"), /kube-proxy/);
  }

  function cluster(network: NonNullable<Settings["network"]>): Settings {
    return {
      network,
      controlPlane: { hosts: stack.hosts("cp1") },
      pools: { general: { hosts: stack.hosts("w1") } },
    };
  }

  /** A pod behind a NodePort on cp1. On w1, one with a hostPort and one that a Calico policy isolates. */
  async function startPods(): Promise<void> {
    const pods = { served: "cp1", open: "w1", closed: "w1" };
    const items = Object.entries(pods).map(([name, nodeName]) => {
      const ports = [{ containerPort: 8080, ...(name === "open" && { hostPort: 8081 }) }];
      const containers = [{ name, image: "keelson.dev/demo:1", ports }];
      return {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name, labels: { name } },
        spec: { nodeName, containers },
      };
    });
    const spec = { type: "NodePort", selector: { name: "served" }, ports: [{ port: 8080, nodePort: 30080 }] };
    const service = { apiVersion: "v1", kind: "Service", metadata: { name: "served" }, spec };
    const deny = policy({ tier: "default", types: ["Ingress"], ingress: [{ action: "Deny" }] });
    await apply({ apiVersion: "v1", kind: "List", items: [...items, service, deny] });
    await stack.run("cp1", `${kubectl} wait --for condition=Ready pod --all --timeout 120s`);
    for (const name of Object.keys(pods))
      addresses[name] = await stack.run("cp1", `${kubectl} get pod ${name} -o jsonpath='{.status.podIP}'`);
  }

  function policy(spec: object): object {
    return {
      apiVersion: "crd.projectcalico.org/v1",
      kind: "NetworkPolicy",
      metadata: { name: "default.closed" },
      spec: { selector: "name == 'closed'", ...spec },
    };
  }

  function apply(object: object): Promise<unknown> {
    return stack.runner("cp1").run(`${kubectl} apply -f -`, { stdin: JSON.stringify(object) });
  }

  /** What cp1 reaches on w1. */
  async function traffic(): Promise<Record<"betweenNodes" | "nodePort" | "hostPort" | "denied", boolean>> {
    const reaches = (address: string | undefined, port: number): Promise<boolean> =>
      succeeds("cp1", `timeout 3 bash -c 'exec 3<>/dev/tcp/${address ?? ""}/${String(port)}'`);
    const { address } = stack.machine("w1");
    const [betweenNodes, nodePort, hostPort, closed] = await Promise.all([
      reaches(addresses["open"], 8080),
      reaches(address, 30080),
      reaches(address, 8081),
      reaches(addresses["closed"], 8080),
    ]);
    return { betweenNodes, nodePort, hostPort, denied: !closed };
  }

  async function untilAllWork(): Promise<void> {
    await until("all traffic to work", async () => Object.values(await traffic()).every(Boolean));
  }

  /** Connects to a pod and to the NodePort in turn while `work` runs, and returns what failed. */
  async function failedDuring(work: () => Promise<unknown>): Promise<readonly string[]> {
    const progress = { isDone: false };
    const targets = [`${addresses["open"] ?? ""}/8080`, `${stack.machine("w1").address}/30080`];
    const connect = `timeout 2 bash -c "exec 3<>/dev/tcp/$to" 2>/dev/null || echo "$to"; sleep 0.05`;
    const send = async (): Promise<readonly string[]> => {
      let failed = "";
      while (!progress.isDone)
        failed += await stack.run(
          "cp1",
          `for _ in $(seq 10); do for to in ${targets.join(" ")}; do ${connect}; done; done`,
        );
      return failed.split("\n").filter(Boolean);
    };
    const [failed] = await Promise.all([send(), work().finally(() => (progress.isDone = true))]);
    return failed;
  }

  /** How w1 reaches pods on other nodes, and the MTU that its new pods get. */
  async function transport(): Promise<object> {
    const text = await stack.run("w1", "ip -details link; ip route; cat /etc/cni/net.d/10-canal.conflist");
    const port = /dstport (\d+)/.exec(text)?.[1];
    return {
      port: port === undefined ? undefined : Number(port),
      directRoutes: text.match(/^10\.244\.\S+ via \S+ dev (?!flannel)/gm)?.length ?? 0,
      mtu: Number(/"mtu": (\d+)/.exec(text)?.[1]),
    };
  }

  function ownTables(): Promise<string> {
    return stack.run("w1", "nft list table ip flannel-ipv4");
  }

  async function succeeds(host: string, command: string): Promise<boolean> {
    return (await stack.run(host, `${command} 2>/dev/null && echo yes || echo no`)).trim() === "yes";
  }

  async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
    await waitFor({
      what,
      deadlineMs: 90_000,
      longestPauseMs: 500,
      probe: async () => (await holds()) || undefined,
      diagnose: async () => JSON.stringify(await traffic()),
    });
  }
});
