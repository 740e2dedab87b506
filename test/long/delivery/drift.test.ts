import assert from "node:assert/strict";
import { connect } from "node:tls";
import { stringify } from "yaml";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { pendingIn, previewOf, upAsPreviewed } from "../../support/engine/up-as-previewed.ts";
import { succeed } from "../../support/harness/command.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const fleet = "drift";
const kubectl = "/usr/local/bin/kubectl --kubeconfig /etc/kubernetes/admin.conf";
const etcdctl =
  "/usr/local/bin/etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/kubernetes/pki/etcd/ca.crt --cert /etc/kubernetes/pki/etcd/healthcheck-client.crt --key /etc/kubernetes/pki/etcd/healthcheck-client.key";

describe("a cluster that drifts", function () {
  this.timeout(900_000);
  let stack: MetalStack;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open(fleet);
    await stack.boot("cp1", "cp2", "cp3", "w1", "w2");
  });

  after(() => stack.close());

  /** The program's settings: these control planes, and these workers with the label `tier`. */
  function cluster(
    planes: readonly string[],
    workers: readonly string[],
    more: Readonly<Record<string, object>> = {},
  ): Settings {
    const hosts = Object.fromEntries(
      Object.entries(stack.hosts(...workers)).map(([name, host]) => [name, { ...host, ...more[name] }]),
    );
    return {
      hooks: { tell: { after: "join", script: 'echo "$KEELSON_HOST" >>/root/joined' } },
      controlPlane: { hosts: stack.hosts(...planes) },
      pools: { general: { hosts, labels: { tier: "general" } } },
    };
  }

  async function nodes(): Promise<readonly string[]> {
    const rows = (await stack.run("cp1", `${kubectl} get nodes --no-headers`)).trim().split("\n");
    return rows.flatMap((row) => (/^(\S+) +Ready /.exec(row) ?? []).slice(1));
  }

  async function assertSettled(settings: Settings): Promise<void> {
    succeed(await stack.pulumi(["preview", "--expect-no-changes"], settings));
  }

  /** The pending changes that `pulumi refresh` finds, as `host: what`. */
  async function found(settings: Settings): Promise<readonly string[]> {
    succeed(await stack.pulumi(["refresh", "--yes"], settings));
    return pendingIn(stack, settings);
  }

  const one = (): Settings => cluster(["cp1"], ["w1"]);
  const three = (): Settings => cluster(["cp1", "cp2", "cp3"], ["w1", "w2"]);

  it("is created as previewed", async () => {
    const intents = await upAsPreviewed(stack, one());

    assert.ok(
      intents.some((intent) => intent.startsWith("w1: join the cluster")),
      intents.join("\n"),
    );
    await assertSettled(one());
  });

  it("adds a worker and two control plane hosts as previewed, including the quorum changes", async () => {
    const intents = await upAsPreviewed(stack, three());

    assert.ok(
      intents.includes("cp2: change etcd from 1 to 2 voting members: 2 needed for quorum, none may fail"),
    );
    assert.ok(
      intents.includes("cp3: change etcd from 2 to 3 voting members: 2 needed for quorum, 1 may fail"),
    );
    assert.deepEqual(await nodes(), ["cp1", "cp2", "cp3", "w1", "w2"]);
    for (const name of await nodes()) {
      assert.equal(await stack.run(name, "cat /root/joined"), `${name}\n`);
      if (name !== "cp1" && name !== "w1") assert.ok(intents.includes(`${name}: run hook "tell" after join`));
    }
  });

  it("shows all drift in a refresh", async () => {
    await stack.run("w1", "systemctl disable --now kubelet");
    await stack.run("cp1", `${kubectl} label node w2 tier-`);
    await endSoon("cp2", ["etcd-peer", "apiserver"], ["scheduler"], "24h");
    await endSoon("cp2", ["front-proxy-client"], [], "1s");
    const list = await stack.run("cp1", `${etcdctl} member list`);
    const [, id = ""] = /^(\w+), started, cp3,/m.exec(list) ?? [];
    await stack.run("cp1", `${etcdctl} member remove ${id}`);

    const pending = (await found(three())).join("\n");

    assert.match(pending, /^w1: (install the kubelet's unit|start the kubelet)$/m);
    assert.match(pending, /^w2: update Node w2: labels tier$/m);
    assert.match(
      pending,
      /^cp2: renew certificates: apiserver \(expires .*\), front-proxy-client \(expired .*\), etcd-peer \(expires .*\), scheduler/m,
    );
    assert.match(pending, /^cp3: remove the leftovers of an incomplete control plane$/m);
    assert.match(pending, /^cp3: join the control plane with kubeadm$/m);
  });

  it("is repaired by a plain up, as previewed, and has nothing left to do", async () => {
    await upAsPreviewed(stack, three());

    assert.deepEqual(await nodes(), ["cp1", "cp2", "cp3", "w1", "w2"]);
    assert.match(await stack.run("cp1", `${kubectl} get node w2 --show-labels`), /tier=general/);
    const members = await stack.run("cp1", `${etcdctl} member list`);
    assert.equal(members.match(/started, cp\d/g)?.length, 3, members);
    await assertSettled(three());
  });

  it("serves the renewed certificates", async () => {
    const expiration = await stack.run("cp2", "kubeadm certs check-expiration 2>&1 || true");
    assert.doesNotMatch(expiration, /invalid|\b[0-9]{1,2}d\b|\b[0-9]+h\b/, expiration);
    for (const port of [6443, 2380]) {
      const shown = await shownEnd(stack.machine("cp2").address, port);
      assert.ok(
        shown - Date.now() > 300 * 24 * 60 * 60 * 1000,
        `port ${String(port)}: ${new Date(shown).toISOString()}`,
      );
    }
  });

  it("skips a reinstalled worker until the program has its new host key, then rejoins it", async () => {
    const before = three();
    await stack.reinstall("w2");
    await stack.run("cp1", `${kubectl} wait --for=condition=Ready=Unknown node/w2 --timeout=180s`);

    const { output } = await stack.up(before);
    assert.match(output, /w2: its changes stay pending: [^]*KEELSON_HOST_KEY_CHANGED/);

    const intents = await upAsPreviewed(stack, three());
    assert.ok(intents.includes("w2: join the cluster with kubeadm"), intents.join("\n"));
    assert.deepEqual(await nodes(), ["cp1", "cp2", "cp3", "w1", "w2"]);
  });

  it("warns in a preview that would change an unreachable host", async () => {
    await stack.powerOff("w2");
    const relabelled = { w2: { labels: { more: "yes" } } };

    const { exitCode, output } = await stack.pulumi(
      ["preview"],
      cluster(["cp1", "cp2", "cp3"], ["w1", "w2"], relabelled),
    );

    assert.equal(exitCode, 0, output);
    assert.match(output, /w2: its changes stay pending/);
    await stack.powerOn("w2");
  });

  it("recreates a worker, and removes another worker and two control plane hosts, as previewed", async () => {
    const again = cluster(["cp1", "cp2", "cp3"], ["w1", "w2"], { w1: { generation: 2 } });
    const replaced = await upAsPreviewed(stack, again);
    assert.ok(
      replaced.includes("w1: reset the host, and keep its local volumes and snapshots"),
      replaced.join("\n"),
    );

    const last = cluster(["cp1"], ["w1"], { w1: { generation: 2 } });
    const removed = await upAsPreviewed(stack, last);

    assert.ok(removed.includes("w2: delete the Node"), removed.join("\n"));
    assert.ok(removed.some((intent) => intent.startsWith("cp3: drain the Node")));
    assert.deepEqual(await nodes(), ["cp1", "w1"]);
  });

  describe("when etcd runs out of space", () => {
    const small = 64 * 1024 ** 2;
    const large = 256 * 1024 ** 2;
    const last = (quotaBackendBytes = small): Settings => {
      const { controlPlane, ...rest } = cluster(["cp1"], ["w1"], { w1: { generation: 2 } });
      return { ...rest, controlPlane: { ...controlPlane, etcd: { quotaBackendBytes } } };
    };

    it("gets a small quota as previewed", async () => {
      assert.deepEqual(await upAsPreviewed(stack, last()), [
        `cp1: restart etcd with --quota-backend-bytes=${String(small)}`,
        "ha: update ConfigMap kube-system/kubeadm-config",
      ]);
      const status = await stack.run("cp1", `${etcdctl} endpoint status -w json`);
      assert.match(status, new RegExp(`"dbSizeQuota":${String(small)}`));
      // Overwrites one key repeatedly, so everything but the last value is history.
      await fill("/fill");
    });

    it("detects it, and frees space as previewed", async () => {
      await assert.rejects(stack.run("cp1", `${kubectl} create configmap none`), /space exceeded/);

      const pending = await found(last());
      assert.ok(pending.includes("ha: compact the etcd history: etcd is out of space"), pending.join("\n"));
      const intents = await upAsPreviewed(stack, last());

      assert.deepEqual(intents, [
        "cp1: defragment the etcd member: etcd is out of space",
        "ha: clear etcd's NOSPACE alarm, so that it accepts writes again",
        "ha: compact the etcd history: etcd is out of space",
      ]);
      await stack.run("cp1", `${kubectl} create configmap some`);
      assert.deepEqual(await previewOf(stack, last()), []);
    });

    it("fails if live data fills the quota, and recovers with a larger quota as previewed", async () => {
      // Defragmentation frees some space again, and more with larger values, so filling etcd takes several rounds.
      for (let round = 0; (await defragmentedSize()) < small * 0.98; round += 1) {
        assert.ok(round < 10, "etcd does not fill up");
        await stack.run("cp1", `${etcdctl} alarm disarm`);
        await fill(`/fill/${String(round)}-$i`, round === 0 ? 1_000_000 : 100_000);
      }
      const { exitCode, output } = await stack.pulumi(
        ["up", "--yes", skipPreview({ because: "the next run must resume the update that has failed" })],
        last(),
      );
      assert.notEqual(exitCode, 0);
      assert.match(output, /KEELSON_ETCD_FULL/);

      assert.deepEqual(await upAsPreviewed(stack, last(large)), [
        "cp1: defragment the etcd member: etcd is out of space",
        `cp1: restart etcd with --quota-backend-bytes=${String(large)} (was ${String(small)})`,
        // The failed update may have joined a host.
        "ha: check the network of cp1",
        "ha: clear etcd's NOSPACE alarm, so that it accepts writes again",
        "ha: compact the etcd history: etcd is out of space",
        "ha: update ConfigMap kube-system/kubeadm-config",
      ]);
      await stack.run("cp1", `${kubectl} create configmap more`);
      await assertSettled(last(large));
    });

    async function defragmentedSize(): Promise<number> {
      const status = await stack.run("cp1", `${etcdctl} defrag && ${etcdctl} endpoint status -w json`);
      return Number(/"dbSize":(\d+)/.exec(status)?.[1]);
    }

    /** Writes values until etcd refuses them. The key may contain the loop variable `$i`. */
    async function fill(key: string, bytes = 1_000_000): Promise<void> {
      const loop = `for i in $(seq 500); do ${etcdctl} put "${key}" </tmp/fill >/dev/null 2>&1 || break; done`;
      await stack.run(
        "cp1",
        `head -c ${String(bytes)} /dev/zero | tr '\\0' x >/tmp/fill; ${loop}; rm /tmp/fill`,
      );
    }
  });

  /** Reissues control plane certificates with a short validity, to simulate their expiry. */
  async function endSoon(
    host: string,
    certificates: readonly string[],
    kubeconfigs: readonly string[],
    validity: string,
  ): Promise<void> {
    const { address } = stack.machine(host);
    const common = { apiVersion: "kubeadm.k8s.io/v1beta4" };
    const config = [
      {
        ...common,
        kind: "InitConfiguration",
        nodeRegistration: { name: host },
        localAPIEndpoint: { advertiseAddress: address },
      },
      {
        ...common,
        kind: "ClusterConfiguration",
        certificateValidityPeriod: validity,
        kubernetesVersion: `v${defaultKubernetes}`,
        apiServer: { certSANs: [] },
      },
    ];
    await stack.runner(host).write("/root/early.yaml", config.map((part) => stringify(part)).join("---\n"));
    const fileOf = (name: string): string => `/etc/kubernetes/pki/${name.replace(/^etcd-/, "etcd/")}`;
    const lines = [
      ...certificates.map(
        (name) =>
          `rm ${fileOf(name)}.crt ${fileOf(name)}.key; kubeadm init phase certs ${name} --config /root/early.yaml`,
      ),
      ...kubeconfigs.map(
        (name) =>
          `rm /etc/kubernetes/${name}.conf; kubeadm init phase kubeconfig ${name} --config /root/early.yaml`,
      ),
    ];
    await stack.run(host, `set -e; export HOME=/root; ${lines.join("; ")}`);
  }
});

/** The expiry of the certificate that a server presents, in milliseconds since the epoch. */
function shownEnd(host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, rejectUnauthorized: false }, () => {
      resolve(Date.parse(socket.getPeerCertificate().valid_to));
      socket.destroy();
    });
    socket.once("error", reject);
  });
}
