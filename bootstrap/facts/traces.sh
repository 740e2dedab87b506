# Finds what a cluster leaves on a host. A reset removes it, and the facts then show what remains.
#
# Variables:
#   KUBEADM_FILES        what kubeadm creates
#   MANAGED_FILE_HEADER  the first line of the containerd configuration that keelson writes
#   STATE_PATH, CNI_CONFIG_PATH, CNI_PLUGINS_PATH, KUBELET_PATH, CONTAINERD_CONFIG_PATH,
#   CONTAINERD_REGISTRIES_PATH, CONTAINERD_DATA_PATH, POD_LOGS_PATH  see paths.ts

. ../host/data-folders.sh
. ./sections.sh

pod_mounts() {
  cluster_mounts "$KUBELET_PATH"
  cluster_mounts "$CONTAINERD_DATA_PATH"
  all_mount_points | grep -E '^(/run/containerd/|/run/netns/cni-)'
}

pod_network_links() {
  list /sys/class/net | grep -E '^(cni0|flannel|cali|vxlan.calico|kube-)'
}

# Prints the family and name of each nftables table. Calico 3.32 creates calico-arp in iptables mode too.
pod_network_tables() {
  nft list tables | sed 's/^table //' |
    grep -E ' (kube-proxy|calico|calico-arp|flannel-ipv4|flannel-ipv6|cni_hostport)$'
}

calico_sets() {
  ipset list -n | grep '^cali'
}

managed_containerd_files() {
  grep -ls "^$MANAGED_FILE_HEADER" "$CONTAINERD_CONFIG_PATH" "$CONTAINERD_REGISTRIES_PATH"/*/hosts.toml
}

trace_facts() {
  section mounts
  pod_mounts
  section interfaces
  pod_network_links
  section namespaces
  list /run/netns | grep '^cni-'
  section tables
  pod_network_tables | sed 's/^/table /'
  nft list chains | grep -oE 'chain (cali-|KUBE-|FLANNEL|CNI-)[^ ]*' | head -n 5
  section sets
  calico_sets
  section folders
  for folder in "$STATE_PATH" /etc/keelson "$CNI_CONFIG_PATH" "$CNI_PLUGINS_PATH" /var/lib/calico \
    /var/lib/cni "$POD_LOGS_PATH" /run/flannel /run/calico "$CONTAINERD_DATA_PATH" "$KUBELET_PATH"; do
    ! has_entries "$folder" || echo "$folder"
  done
  section credentials
  eval "existing $KUBEADM_FILES"
  section ourConfig
  managed_containerd_files
}
