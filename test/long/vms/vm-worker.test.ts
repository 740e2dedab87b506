import assert from "node:assert/strict";
import { paths } from "../../../bootstrap/core/host/paths.ts";
import { command } from "../../../internal/shell/quote.ts";
import { imageNames } from "../../../internal/toolchain/image-recipes.ts";
import { defaultKubernetes, releaseOf } from "../../../internal/toolchain/versions.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import type { Settings } from "../../e2e/programs/ha/index.ts";
import { succeed } from "../../support/harness/command.ts";
import { MetalStack } from "../../support/clusters/metal-stack.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { VirtualMachine } from "../../support/vm/virtual-machine.ts";
import { appAnswer, kubectl, timeoutScale, upWithPowerCut } from "../../support/vm/vm-stack.ts";

const snapshots = "/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots";
const conntrackLimit = "cat /proc/sys/net/netfilter/nf_conntrack_max";
const swaps = "tail -n +2 /proc/swaps | cut -d ' ' -f 1";

/** Ubuntu 26.04 turns this on. Processes of containers then get a label that containerd's profile must name. */
const ubuntuSetting = "kernel.apparmor_restrict_unprivileged_unconfined";

/** Prints its AppArmor label, and the status of a child that it has sent SIGTERM: 143 if the signal arrived. */
const signalChild = `cat /proc/self/attr/current; sleep 30 & sleep 1; kill $!; wait $!; echo "child ended with $?"`;

describe("a worker with its own kernel", function () {
  this.timeout(1_800_000);
  this.bail(true);
  let stack: MetalStack;
  let vm: VirtualMachine;
  let settings: Settings;
  let fstab: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    stack = await MetalStack.open("vmworker");
    await stack.boot("cp1");
    const files = {
      "/etc/sysctl.d/90-admin.conf": "net.netfilter.nf_conntrack_max = 1048576\n",
      "/etc/sysctl.d/10-apparmor.conf": `${ubuntuSetting} = 1\n`,
    };
    vm = await VirtualMachine.create({
      name: "w1",
      arch: "amd64",
      kernel: "backport",
      beside: stack.machine("cp1"),
      number: 200,
      // The kubelet, containerd and the pods can use up one emulated CPU, and a new pod then takes minutes to start.
      cpus: 2,
      files,
    });
    await vm.start();
    await vm.finishSetup();
    fstab = await vm.run("cat /etc/fstab");
    assert.equal(await vm.run(swaps), "/swap.img");
    settings = {
      timeoutScale,
      controlPlane: { hosts: stack.hosts("cp1") },
      pools: { general: { hosts: { w1: vm.host } } },
    };
  });

  afterEach(async function () {
    if (this.currentTest?.state !== "failed") return;
    console.log(await stack.run("cp1", `${kubectl} events -A 2>&1 | tail -n 30`));
    console.log(await vm.run("cat /proc/loadavg; ps -eo pcpu,time,args --sort=-time | head | cut -c -150"));
  });

  after(async () => {
    await (vm as VirtualMachine | undefined)?.destroy();
    await (stack as MetalStack | undefined)?.close();
  });

  const cutWhen = (when: string): Promise<void> => upWithPowerCut(stack, settings, { vm, when });
  const emptyKubeadmFiles = (): Promise<string> =>
    vm.run(
      `find -L ${paths.kubernetes} ${paths.kubelet}/pki ${paths.kubeletConfig} -type f -empty ! -name '.*'`,
    );

  it("loses power while images are imported", async () => {
    await cutWhen(`[ -e ${snapshots}/2 ]`);

    assert.equal(await vm.run(`ls ${paths.servingCertificate} 2>/dev/null || true`), "");
  });

  it("keeps its images through a power cut right after the import", async () => {
    await cutWhen(`[ -e ${paths.servingCertificate} ]`);

    // The first power cut left a layer half unpacked. containerd never committed it, so only the images' own files
    // count.
    const executables = await vm.run(`set -e; ctr="${paths.binaries}/ctr -n k8s.io"
      until $ctr version >/dev/null 2>&1; do sleep 2; done
      for image in $($ctr images list --quiet | grep -v sha256:); do
        root=$(mktemp -d)
        $ctr images mount $image $root >/dev/null
        find $root -type f -perm /111 -printf '%s %P\\n'
        $ctr images unmount --rm $root >/dev/null
      done`);
    for (const name of ["pause", "keelson-demo"])
      assert.match(executables, new RegExp(`^\\d+ (.*/)?${name}$`, "m"));
    assert.doesNotMatch(executables, /^0 /m);
  });

  it("loses power during the join", async () => {
    // kubeadm writes this file before it starts the kubelet, and removes it when the kubelet has a certificate.
    await cutWhen(`[ -e ${paths.bootstrapKubeletConf} ]`);

    assert.doesNotMatch(await stack.run("cp1", `${kubectl} get nodes -o yaml`), /keelson\.dev\/host: w1/);
  });

  it("joins again, and stays joined through a power cut right after the join", async () => {
    // A unit's script is removed when it has succeeded.
    await cutWhen(
      `[ -s ${paths.kubeletCertificate} ] && [ -s ${paths.kubeletConf} ] && [ ! -e ${paths.run}/kubeadm-join.sh ]`,
    );
    assert.equal(await emptyKubeadmFiles(), "");

    const { output } = await stack.up({ ...settings, release: "1" });

    assert.doesNotMatch(output, /join the cluster/);
  });

  it("runs the app under AppArmor, and answers on its node port", async () => {
    assert.match(await appAnswer(vm), /demo/);

    assert.match(await stack.run("cp1", `${kubectl} get pods -A -o wide`), /demo-.* Running .* w1 /);
    assert.match(
      await vm.run("cat /proc/[0-9]*/attr/current 2>/dev/null || true"),
      /cri-containerd\S* \(enforce\)/,
    );
    assert.doesNotMatch(await vm.run("journalctl -b -u kubelet -o cat"), /Unable to read config path/);
  });

  /** What `signalChild` prints as a pod's main process, and in an exec session. The shell is BusyBox in that folder. */
  async function signalsWith(folder: "/tools" | "/bin"): Promise<readonly string[]> {
    const inCluster = (words: string): Promise<string> => stack.run("cp1", `${kubectl} ${words}`);
    // flannel's image is on every node, and has a shell.
    const { flannel: image } = imageNames(releaseOf(defaultKubernetes));
    const common = { image, volumeMounts: [{ name: "tools", mountPath: "/tools" }] };
    const copy = ["/bin/sh", "-c", "for name in sh cat sleep; do cp -L /bin/sh /tools/$name; done"];
    const [shell, script] = [`${folder}/sh`, `PATH=${folder}; ${signalChild}`];
    const spec = {
      initContainers: [{ ...common, name: "copy", command: copy }],
      containers: [{ ...common, name: "signals", command: [shell, "-c", `${script}; exec sleep 3600`] }],
      volumes: [{ name: "tools", emptyDir: {} }],
    };

    await inCluster(command`run signals --image ${image} --overrides ${JSON.stringify({ spec })}`);
    await inCluster("wait --for=condition=Ready pod/signals --timeout=300s");
    const session = await inCluster(command`exec signals -c signals -- ${shell} -c ${script}`);
    const log = await waitFor({
      what: "the pod's child to end",
      deadlineMs: 120_000,
      probe: async () => /[^]*child ended.*/.exec(await inCluster("logs signals -c signals"))?.[0],
    });
    await inCluster("delete pod signals --now");
    return [log, session];
  }

  it("lets a pod signal its child with Ubuntu's AppArmor setting", async () => {
    assert.equal(await vm.run(`sysctl -n ${ubuntuSetting}`), "1");

    const outputs = await signalsWith("/tools");

    for (const output of outputs) assert.match(output, /^cri-containerd\S*&unconfined [^]*ended with 143/);
  });

  it("lets a program that has a profile on the host do so too, without that setting", async () => {
    assert.match(await vm.run("cat /sys/kernel/security/apparmor/profiles"), /^busybox /m);
    await vm.run(`sysctl -w ${ubuntuSetting}=0`);

    const outputs = await signalsWith("/bin");

    await vm.run(`sysctl -w ${ubuntuSetting}=1`);
    for (const output of outputs) assert.match(output, /^cri-containerd\S* \(enforce\)[^]*ended with 143/);
  });

  it("keeps its pods when containerd is replaced, and needs a reboot for the AppArmor profile", async () => {
    const deployed = { ...settings, release: "1" };
    const appProcesses = (): Promise<string> => vm.run("pgrep -x keelson-demo");
    const doctor = async (): Promise<string> =>
      (await stack.keelson(["doctor", "--timeout", "600"], deployed)).output;
    const before = await appProcesses();
    assert.doesNotMatch(await doctor(), /reboot/);

    // To keelson, a binary with other bytes is another release.
    const binary = `${paths.binaries}/containerd`;
    await vm.run(`cp ${binary} ${binary}.new && echo >>${binary}.new && mv ${binary}.new ${binary}`);
    await stack.up(deployed, "--refresh");

    assert.equal(await appProcesses(), before);
    assert.match(await doctor(), /w1\b.*a reboot is pending: .*AppArmor profile/);
    succeed(await stack.keelson(["reboot", "--host", "w1", "--yes"], deployed));
    assert.match(await appAnswer(vm), /demo/);
    assert.doesNotMatch(await doctor(), /reboot is pending/);
  });

  it("has no swap after its reboots, the administrator's conntrack limit and a raised inotify limit", async () => {
    assert.equal(await vm.run(swaps), "");
    assert.equal(await vm.run(conntrackLimit), "1048576");
    assert.equal(await vm.run("cat /proc/sys/fs/inotify/max_user_instances"), "1024");
  });

  it("is reset by destroy, and has its swap back", async () => {
    const { output } = succeed(await stack.pulumi(["destroy", "--yes"], settings));

    assert.doesNotMatch(output, /not reset/);
    assert.equal(
      await vm.run(`ls -d /etc/keelson ${paths.kubernetes} /etc/fstab.* ${paths.limits} 2>/dev/null || true`),
      "",
    );
    assert.equal(await vm.run("pgrep -l 'kubelet|containerd|kube-proxy' || true"), "");
    assert.equal(await vm.run("cat /etc/fstab"), fstab);
    assert.equal(await vm.run(swaps), "/swap.img");
    assert.equal(await vm.run(conntrackLimit), "1048576");
  });
});
