import assert from "node:assert/strict";
import { KubeApi } from "../../../internal/kube/api.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import { kubeClient } from "../../../internal/kube/client.ts";
import { Pod } from "../../../internal/kube/model/kinds.ts";
import { command } from "../../../internal/shell/quote.ts";
import { defaultKubernetes, resolveBundle } from "../../../internal/toolchain/index.ts";
import type { Settings } from "../../e2e/programs/wireguard/index.ts";
import { enableFirewall } from "../../support/clusters/firewalls.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { succeed } from "../../support/harness/command.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { bytesToUdpPort, type Capture, captureDuring } from "../../support/vm/capture.ts";
import { offerPackages } from "../../support/vm/offer-packages.ts";
import { VirtualMachine } from "../../support/vm/virtual-machine.ts";

const marker = "keelson-marker-";
/** It fills several packets, so it arrives only if the MTUs work. */
const message = marker.repeat(1000);
const encrypted = { encryption: "wireguard" } as const;
/** The test's pods have no controller. */
const drain = { force: true };
const keyFile = "/var/lib/cni/wireguard/key";
/** Each VM has one emulated processor. */
const timeoutScale = 10;
/** By default, containerd waits two seconds for a shim, and then takes minutes to notice that a container has exited. */
const files = {
  "/etc/containerd/conf.d/emulated.toml":
    'version = 3\n[timeouts]\n"io.containerd.timeout.task.state" = "60s"\n',
};
/** An emulated context switch takes a millisecond, and Go's runtime wakes up every 20 µs. New processes inherit the slack. */
const fewerContextSwitches = `for task in /proc/[0-9]*/task/*; do echo 10000000 >"/proc/\${task##*/}/timerslack_ns"; done
cd /sys/kernel/debug/sched && echo 8000000 >base_slice_ns && echo NO_WAKEUP_PREEMPTION >features`;

// Local machines may lack the kernel module, so none can be a node. A hosted control plane runs on one without emulation.
describe("pod traffic between two VMs, one of them behind ufw", function () {
  this.timeout(3_600_000);
  this.bail(true);
  let stack: MetalStack<Settings>;
  const vms: VirtualMachine[] = [];
  let w1: VirtualMachine;
  let w2: VirtualMachine;
  /** The address of the newest pod on w2. */
  let server = "";

  before(async function () {
    skipWithoutLocalMachines(this);
    // A build would starve the VMs.
    const extraImages = ["demo", "konnectivity-server", "konnectivity-agent", "busybox"] as const;
    await resolveBundle(defaultKubernetes, { extraImages });
    stack = await MetalStack.open<Settings>("wireguard", "wireguard");
    await stack.boot("cp1");
    const beside = stack.machine("cp1");
    vms.push((w1 = await VirtualMachine.create({ name: "w1", arch: "amd64", beside, files, number: 201 })));
    vms.push((w2 = await VirtualMachine.create({ name: "w2", arch: "amd64", beside, files, number: 202 })));
    const boot = async (vm: VirtualMachine): Promise<void> => {
      await vm.start();
      await vm.finishSetup();
      await vm.run(fewerContextSwitches);
    };
    await Promise.all([
      boot(w1).then(async () => {
        await offerPackages(w1, ["ufw", "wireguard-tools"]);
        await enableFirewall((script) => w1.run(script), "ufw");
      }),
      boot(w2),
      stack.up({ ...cluster(encrypted), hosted: { timeoutScale, network: encrypted } }),
    ]);
  });

  after(async () => {
    for (const vm of vms) await vm.destroy();
    await (stack as MetalStack<Settings> | undefined)?.close();
  });

  it("hides the marker in a cluster that is created with WireGuard", async () => {
    await stack.up(cluster(encrypted));
    await startPods("first");

    await assertEncrypted();
    assert.match(await w2.run("cat /etc/cni/net.d/10-canal.conflist"), /"mtu": 1420/);
    const rules = await w1.run("grep '^### tuple' /etc/ufw/user.rules");
    for (const port of ["udp 51820", "tcp 10250"])
      assert.ok(rules.includes(`allow ${port} 0.0.0.0/0 any ${w2.address} in`), rules);
  });

  it("shows the marker after encryption is turned off, which leaves nothing of WireGuard", async () => {
    await stack.up(cluster({}));
    await startPods("second");

    const capture = await fetchMessage();

    assert.ok(hasMarker(capture));
    assert.ok(bytesToUdpPort(capture, 8472) > message.length);
    for (const vm of vms) {
      const left = await vm.run("ip link; ip route; ls /var/lib/cni /etc/systemd/system");
      assert.doesNotMatch(left, /flannel-wg|blackhole|wireguard/);
    }
  });

  it("hides it again after a switch that the preview names, although the pods keep their MTU", async () => {
    const { stdout } = succeed(await stack.pulumi(["preview"], cluster(encrypted)));
    assert.match(
      stdout,
      /from VXLAN on UDP port 8472 to WireGuard on UDP port 51820, which interrupts traffic/,
    );

    await stack.up(cluster(encrypted));

    await assertEncrypted();
    for (const vm of vms) assert.doesNotMatch(await vm.run("ip link; ip route"), /flannel\.1/);
  });

  it("is dropped while the tunnel is down, and flows again with the same key", async () => {
    const key = await w1.run("wg show flannel-wg public-key");
    // It stands for a default gateway, which the VM lacks.
    await w1.run(`ip route add 10.244.0.0/15 via ${w2.address}`);
    // Only the key on the disk survives a reboot.
    await w1.run("rm -f /run/flannel/wgkey; ip link delete flannel-wg");

    const sent = await captureDuring(w1, inPod(`echo ${marker} >/dev/udp/${server}/9; sleep 3`));

    assert.ok(!hasMarker(sent));
    await w1.run("ip route delete 10.244.0.0/15; kill $(pidof flanneld)");
    await assertEncrypted();
    assert.equal(await w1.run("wg show flannel-wg public-key"), key);
    assert.equal(await w1.run(`stat -c %a ${keyFile}`), "400");
  });

  it("has nothing to do in the next run", async () => {
    // Traffic flows again before the restarted flanneld has passed its probe.
    await eventually(async () => {
      succeed(await stack.pulumi(["preview", "--expect-no-changes"], cluster(encrypted)));
    }, 300);
  });

  it("leaves nothing of WireGuard on a worker that is removed", async () => {
    const { host, hosted } = cluster(encrypted);

    await stack.up({ host, hosted: { ...hosted, pools: { general: { drain, hosts: { w1: w1.host } } } } });

    const left = await w2.run("ip link; ip route; ls /var/lib /etc/systemd/system");
    assert.doesNotMatch(left, /flannel|blackhole|wireguard|^cni$/m);
    assert.equal(await w1.run("wg show flannel-wg peers"), "");
  });

  function cluster(network: NonNullable<Settings["hosted"]["network"]>): Settings {
    const addresses = [stack.machine("cp1").address.replace(/\d+$/, "210")];
    return {
      host: {
        timeoutScale,
        controlPlane: { hosts: stack.hosts("cp1"), schedulable: true },
        platform: { loadBalancer: { addresses }, storage: true },
      },
      hosted: { timeoutScale, network, pools: { general: { drain, hosts: { w1: w1.host, w2: w2.host } } } },
    };
  }

  /** Starts a pod on each VM that answers with the message. */
  async function startPods(name: string): Promise<void> {
    const containers = [{ name, image: "keelson.dev/demo:1", env: [{ name: "MESSAGE", value: message }] }];
    const pods = ["w1", "w2"].map((nodeName) => ({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: `${name}-${nodeName}`, namespace: "default" },
      spec: { nodeName, containers, terminationGracePeriodSeconds: 0 },
    }));
    const client = await kubeClient({ kubeconfig: await stack.kubeconfig() });
    try {
      await applyObjects(client, pods, { fieldManager: "test" });
      await eventually(async () => {
        const all = await new KubeApi(client).list(Pod, { namespace: "default" });
        assert.ok(all.every(({ status }) => status?.phase === "Running"));
        server = all.find(({ metadata }) => metadata.name === `${name}-w2`)?.status?.podIP ?? assert.fail();
      }, 300);
    } finally {
      client.close();
    }
  }

  /** Captures on w1 while its newest pod fetches the message from the one on w2. */
  async function fetchMessage(): Promise<Capture> {
    const fetch = inPod(
      `exec 3<>/dev/tcp/${server}/8080 && printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3 && cat <&3`,
    );
    let capture: Capture = { output: "", frames: [] };
    await eventually(async () => {
      capture = await captureDuring(w1, fetch);
      assert.ok(capture.output.includes(message), capture.output.slice(0, 200));
    }, 300);
    return capture;
  }

  async function assertEncrypted(): Promise<void> {
    const capture = await fetchMessage();
    assert.ok(!hasMarker(capture));
    assert.ok(bytesToUdpPort(capture, 51_820) > message.length);
  }
});

function inPod(script: string): string {
  return command`nsenter --net --target "$(pgrep --newest --exact keelson-demo)" timeout 15 bash -c ${script}`;
}

function hasMarker({ frames }: Capture): boolean {
  return frames.some((frame) => frame.includes(marker));
}
