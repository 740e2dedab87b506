import { join } from "node:path";
import { etcdImageTag } from "../../../clusters/kubernetes-versions.ts";
import { resolveBundle } from "../../../internal/toolchain/index.ts";
import { previousKubernetes } from "./previous-kubernetes.ts";
import { filesFor } from "../../../internal/toolchain/bundle/bundle.ts";
import type { MetalStack } from "./metal-stack.ts";

/**
 * Creates the cluster "ha" on cp1 and w1 with plain kubeadm: binaries and units at their package locations, kubeadm's
 * defaults and add-ons, a pod network of bridges and routes, encrypted Secrets, and certificates that expire in 70 days.
 */
export async function createKubeadmCluster(stack: MetalStack): Promise<void> {
  await Promise.all([install(stack, "cp1"), install(stack, "w1")]);
  await stack.runner("cp1").write("/root/kubeadm.yaml", configuration(stack.machine("cp1").address));
  await stack.runner("cp1").write("/etc/secrets/encryption.yaml", encryption);
  const ignore = "--ignore-preflight-errors=all";
  await stack.run("cp1", `kubeadm init --node-name cp1 --config /root/kubeadm.yaml ${ignore}`);
  const joining = (await stack.run("cp1", "kubeadm token create --print-join-command")).trim();
  await stack.runner("w1").run("sh -s", { stdin: `${joining} --node-name w1 ${ignore}` });
}

async function install(stack: MetalStack, name: "cp1" | "w1"): Promise<void> {
  const runner = stack.runner(name);
  const bundle = await resolveBundle(previousKubernetes, { extraImages: ["demo"] });
  const folders = {
    binary: "/usr/bin",
    cniPlugin: "/opt/cni/bin",
    images: "/root/images",
    packages: "/root",
  };
  for (const file of filesFor(bundle, name === "cp1" ? "controlPlane" : "worker")) {
    if (file.kind !== "images" && /^(etcd|calico)/.test(file.name)) continue;
    await runner.upload(join(bundle.directory, file.path), `${folders[file.kind]}/${file.name}`, {
      sha256: file.sha256,
      mode: 0o755,
    });
  }
  const [own, other, peer] = name === "cp1" ? [0, 1, "w1"] : [1, 0, "cp1"];
  const ipam = { type: "host-local", subnet: `10.200.${own}.0/24` };
  const network = {
    cniVersion: "1.0.0",
    name: "pods",
    plugins: [{ type: "bridge", bridge: "pods0", isDefaultGateway: true, ipam }],
  };
  await runner.write("/etc/cni/net.d/10-pods.conflist", JSON.stringify(network));
  for (const [path, content] of Object.entries(files(stack.machine(name).address)))
    await runner.write(path, content);
  await runner.run(`set -e
apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends iptables nftables
echo 1 >/proc/sys/net/ipv4/ip_forward
ip route add 10.200.${other}.0/24 via ${stack.machine(peer).address}
systemctl daemon-reload; systemctl enable kubelet; systemctl enable --now containerd
for f in /root/images/*; do ctr -n k8s.io images import --local $f; done`);
}

const unit = (service: string): string =>
  `[Service]\n${service}\nRestart=always\n[Install]\nWantedBy=multi-user.target\n`;

const files = (address: string): Record<string, string> => ({
  "/lib/systemd/system/containerd.service": unit(
    "ExecStart=/usr/bin/containerd\nType=notify\nDelegate=yes\nKillMode=process",
  ),
  "/lib/systemd/system/kubelet.service": unit("ExecStart=/usr/bin/kubelet"),
  "/lib/systemd/system/kubelet.service.d/10-kubeadm.conf": `[Service]
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
`,
  "/etc/default/kubelet": `KUBELET_EXTRA_ARGS=--node-ip=${address}\n`,
  "/etc/containerd/config.toml": `version = 3
[plugins.'io.containerd.cri.v1.images'.pinned_images]
sandbox = "registry.k8s.io/pause:3.10.1"
[plugins.'io.containerd.cri.v1.runtime']
restrict_oom_score_adj = true
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc.options]
SystemdCgroup = true
`,
});

const encryption = `apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources: [{ resources: [secrets], providers: [{ secretbox: { keys: [{ name: one, secret: "${btoa("k".repeat(32))}" }] } }] }]
`;

const configuration = (address: string): string => `apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: { advertiseAddress: ${address} }
nodeRegistration: { imagePullPolicy: Never }
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: ha
certificateValidityPeriod: ${70 * 24}h
kubernetesVersion: v${previousKubernetes}
etcd: { local: { imageTag: ${etcdImageTag} } }
networking: { podSubnet: 10.200.0.0/16 }
apiServer:
  extraArgs: [{ name: encryption-provider-config, value: /keys/encryption.yaml }]
  extraVolumes: [{ name: keys, hostPath: /etc/secrets, mountPath: /keys, readOnly: true }]
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
failSwapOn: false
evictionHard: { memory.available: 100Mi }
imageGCHighThresholdPercent: 100
---
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
conntrack: { maxPerCore: 0, min: 0 }
`;
