import { posix } from "node:path";
import { stagingFolder, paths } from "../host/paths.ts";
import { managedFileHeader } from "../facts/registries.ts";
import { backupSuffix, restoreHostFiles } from "../host-files/phases.ts";
import { restorePreexisting } from "../host-files/preexisting.ts";
import {
  backupTimer,
  balancerUnit,
  hostedBackupTimer,
  kubeadmFiles,
  metadataUnit,
  nodeAllowlistUnit,
  virtualAddressUnit,
} from "../host/managed.ts";
import { editFile, flush, flushSystem } from "../host/flush.ts";
import { unmaskUnits } from "../host/mask-units.ts";
import { metadataTable } from "../phases/metadata.ts";
import { reloadNetworkManager } from "../phases/network-manager.ts";

const chains = "(cali-|cali:|KUBE-|FLANNEL|CNI-)";

/** containerd keeps a folder here for each of the kubelet's containers. */
const containers = "/run/containerd/io.containerd.runtime.v2.task/k8s.io";

/**
 * The script that removes a cluster's containers, mounts, links, firewall rules and files from a host. Packages and
 * other software's files are kept. Nothing is deleted across a mount point. The owner record is deleted last, so that
 * an interrupted reset can be run again.
 */
export function resetScript(role: "controlPlane" | "worker"): string {
  return `
systemctl disable --quiet --now kubelet.service
systemctl disable --quiet --now ${balancerUnit.name} ${virtualAddressUnit.name} ${nodeAllowlistUnit.name} ${backupTimer}
[ ! -e ${paths.hostedBackupTimer} ] || { systemctl disable --quiet --now ${hostedBackupTimer}; rm -f ${paths.hostedBackupTimer} ${paths.hostedBackupUnit}; }
scopes=$(for c in ${containers}/*/; do c=\${c%/}; [ ! -d "$c" ] || echo "cri-containerd-\${c##*/}.scope"; done)
systemctl kill --signal=KILL $scopes
systemctl stop $scopes
systemctl list-units --plain --no-legend --state=active 'cri-containerd-*.scope' 'crio-*.scope' | grep -q . || systemctl stop kubepods.slice
systemctl disable --quiet containerd.service
systemctl kill --kill-who=all --signal=KILL containerd.service
systemctl stop containerd.service

cut -d ' ' -f 2 /proc/self/mounts | grep -E '^(${paths.kubelet}/|/run/containerd/|/run/netns/cni-|/var/lib/containerd/)' | sort -r |
while read -r m; do umount "$m" || umount -l "$m"; done
rm -f /run/netns/cni-*

for link in $(ls /sys/class/net | grep -E '^(cni0|flannel|cali|vxlan.calico|kube-)'); do ip link delete "$link"; done
for family in ip ip6; do
nft delete table $family kube-proxy; nft delete table $family flannel-ipv4; nft delete table $family flannel-ipv6
done
nft delete table inet cni_hostport
[ ! -e ${paths.metadataUnit} ] || { systemctl disable --quiet --now ${metadataUnit.name}; nft delete table ${metadataTable}; rm -f ${paths.metadataUnit}; }
for tool in iptables ip6tables; do
$tool-save | grep -qE '${chains}' && $tool-save | grep -vE '${chains}' | $tool-restore
done
for set in $(ipset list -n | grep '^cali'); do ipset destroy "$set"; done

empty() { [ ! -d "$1" ] || find "$1" -xdev -mindepth 1 ! -path '*${backupSuffix}*' -delete; }
for folder in ${paths.kubelet} /var/lib/containerd; do empty $folder; done
${role === "controlPlane" ? emptyEtcd : ""}
sed -n 's/^[^ ]* [^ ]* //p' ${paths.sums} | grep -E '^(${paths.binaries}|${paths.cniPlugins})/' | while read -r f; do rm -f "$f"; done
rm -rf ${stagingFolder(paths.binaries)} ${stagingFolder(paths.cniPlugins)}
rm -f ${[...balancerUnit.paths, ...virtualAddressUnit.paths].join(" ")} ${paths.nodeDoorUnit} ${paths.backupTimer} ${paths.backupUnit} ${paths.containerdUnit} ${paths.kubeletUnit} ${paths.sysctls} ${paths.formerSysctls} ${paths.modules} ${paths.needrestart}
! grep -qs '^# keelson: ' ${paths.fstab} || ${editFile(paths.fstab, "s/^# keelson: //")}
rm -f ${paths.fstab}.keelson ${paths.limits}; rmdir ${posix.dirname(paths.limits)}
[ ! -e ${paths.networkManager} ] || { rm -f ${paths.networkManager}; ${reloadNetworkManager}; }
rm -rf --one-file-system ${kubeadmFiles.join(" ")} ${paths.containerdRegistries}/*/keelson-*.crt
grep -ls '^${managedFileHeader}' ${paths.containerdConfig} ${paths.containerdRegistries}/*/hosts.toml | while IFS= read -r f; do rm -f "$f"; done
find ${paths.kubernetes} /etc/containerd -depth -type d -exec rmdir --ignore-fail-on-non-empty {} +
for folder in /etc/cni /opt/cni /opt/containerd /etc/systemd/system/kubelet.service.d \\
/run/containerd /run/flannel /run/calico /var/lib/calico /var/lib/cni /var/lib/kube-proxy /var/log/pods /var/log/containers /var/log/calico; do
[ ! -d $folder ] || { empty $folder; rmdir $folder; }
done
${restorePreexisting}
${restoreHostFiles}
[ ! -f ${paths.copiedFiles} ] || while IFS= read -r f; do rm -f "$f"; done <${paths.copiedFiles}
[ ! -f ${paths.nodeDoor} ] || sh ${paths.nodeDoor} close
[ ! -f ${paths.firewallUndo} ] || sh ${paths.firewallUndo}
${unmaskUnits}
systemctl reset-failed
rm -rf ${paths.state}
${flushSystem}
rm -rf /etc/keelson
${flush("/etc/keelson")}
`;
}

/** The folder itself is kept, because another etcd may share it or it may be a mount point. */
const emptyEtcd = `rm -rf --one-file-system ${paths.etcdData}/member ${paths.etcdData}/keelson* ${paths.etcdData}/.keelson*`;
