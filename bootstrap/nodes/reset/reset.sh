# Removes a cluster's containers, mounts, links, firewall rules and files from a host. Packages and other
# software's files are kept. Nothing is deleted across a mount point. A step may fail because there is nothing
# to remove, so the caller checks what remains, and only then runs release.sh.
#
# Variables:
#   ROLE                  controlPlane or worker
#   KEEPS_DATA            true to keep the snapshots, and the etcd data that a restore has moved aside
#   UNITS                 keelson's units that every reset stops
#   FILES                 files that keelson has written outside its own folders
#   STAGING_FOLDERS       the folders in which binaries are staged
#   KUBEADM_FILES         what kubeadm creates
#   METADATA_TABLE        the family and name of the nftables table that blocks the metadata service
#   POD_FILTER_TABLE      those of the table that keeps other machines from pods
#   HOSTED_BACKUP_TIMER_PATH, HOSTED_BACKUP_UNIT_PATH, METADATA_UNIT_PATH, KUBELET_PATH, ETCD_DATA_PATH,
#   SUMS_PATH, BINARIES_PATH, CNI_PLUGINS_PATH, FSTAB_PATH, LIMITS_PATH, NETWORK_MANAGER_PATH,
#   CONTAINERD_REGISTRIES_PATH, KUBERNETES_PATH, COPIED_FILES_PATH, ALLOWLIST_SCRIPT_PATH, FIREWALL_UNDO_PATH,
#   STATE_PATH, CONTAINERD_DATA_PATH, POD_LOGS_PATH, CNI_CONFIG_PATH, INITIALIZED_PATH, CONTAINERD_UNIT_PATH,
#   BACKUP_UNIT_PATH, RENEWAL_TIMER_PATH, RENEWAL_UNIT_PATH, POD_FILTER_UNIT_PATH, RUN_PATH  see paths.ts

. ../../inspection/facts/traces.sh
. ../../core/host/data-folders.sh
. ../../core/host/flush.sh
. ../../core/host/kill-units.sh
. ../../core/host/mask-units.sh
. ../../host-config/host-state/undo.sh
. ../../phases/os/network-manager.sh

stop_unit() {
  systemctl disable --quiet --now "$@"
}

# Removes the files that standard input names.
remove_listed() {
  while IFS= read -r file; do rm -f "$file"; done
}

stop_services() {
  if [ -e "$RENEWAL_TIMER_PATH" ]; then
    stop_unit "${RENEWAL_TIMER_PATH##*/}" "${RENEWAL_UNIT_PATH##*/}"
    rm -rf "$RUN_PATH"/renewal.*
  fi
  stop_unit kubelet.service
  eval "stop_unit $UNITS"
  if [ -e "$HOSTED_BACKUP_TIMER_PATH" ]; then
    stop_unit "${HOSTED_BACKUP_TIMER_PATH##*/}"
    rm -f "$HOSTED_BACKUP_TIMER_PATH" "$HOSTED_BACKUP_UNIT_PATH"
  fi
}

stop_containers() {
  set --
  # containerd keeps a folder here for each container of the kubelet.
  for folder in /run/containerd/io.containerd.runtime.v2.task/k8s.io/*; do
    [ ! -d "$folder" ] || set -- "$@" "cri-containerd-${folder##*/}.scope"
  done
  # It deletes that folder if runc was killed while it created the container, which may have left it frozen.
  for scope in $(frozen_cgroups | grep -o 'cri-containerd-[0-9a-f]*\.scope'); do set -- "$@" "$scope"; done
  kill_units "$@"
  # The slice may also hold the containers of another runtime.
  others=$(systemctl list-units --plain --no-legend --state=active 'cri-containerd-*.scope' 'crio-*.scope') &&
    [ -z "$others" ] && systemctl stop kubepods.slice
  systemctl disable --quiet containerd.service
  systemctl kill --kill-who=all --signal=KILL containerd.service
  systemctl stop containerd.service
}

unmount_volumes() {
  pod_mounts | unmount_listed
  rm -f /run/netns/cni-*
}

# remove_table UNIT_FILE TABLE: removes an nftables table, and the unit that loads it.
remove_table() {
  [ -e "$1" ] || return 0
  stop_unit "${1##*/}"
  nft "delete table $2"
  rm -f "$1"
}

remove_pod_network() {
  for link in $(pod_network_links); do ip link delete "$link"; done
  pod_network_tables | while read -r table; do nft "delete table $table"; done
  # The routes of the host-gw backend are on the host's own interface. Canal renames the file during a start.
  sed -n 's/^FLANNEL_NETWORK=//p' /run/flannel/subnet.env* | while read -r pods; do
    ip route flush root "$pods"
  done
  sed -n 's/^FLANNEL_IPV6_NETWORK=//p' /run/flannel/subnet.env* | while read -r pods; do
    ip -6 route flush root "$pods"
  done
  remove_table "$METADATA_UNIT_PATH" "$METADATA_TABLE"
  remove_table "$POD_FILTER_UNIT_PATH" "$POD_FILTER_TABLE"
  chains='(cali-|cali:|KUBE-|FLANNEL|CNI-)'
  for tool in iptables ip6tables; do
    "$tool-save" | grep -qE "$chains" && "$tool-save" | grep -vE "$chains" | "$tool-restore"
  done
  for name in $(calico_sets); do ipset destroy "$name"; done
}

# These folders themselves are kept, because the user may have made them, and another etcd may share one.
remove_data() {
  empty_folder "$KUBELET_PATH"
  empty_folder "$CONTAINERD_DATA_PATH"
  rm -f "$INITIALIZED_PATH"
  [ "$ROLE" != controlPlane ] || remove_own_entries "$ETCD_DATA_PATH"
}

# remove_own_entries FOLDER: empties a folder in which the user has copies of etcd's data.
remove_own_entries() {
  if [ "$KEEPS_DATA" = false ]; then
    empty_folder "$1"
  else
    points=$newline$(all_mount_points) || return
    for_each_entry "$1" delete_unless_kept "$1"
  fi
}

# delete_unless_kept FOLDER ENTRY
delete_unless_kept() {
  case ${2##*/} in keelson-former*) return 0 ;; esac
  ! is_cluster_name "$1" "${2##*/}" || delete_entry "$2"
}

# The caller's check does not cover binaries, and their list is deleted below.
remove_binaries() {
  if [ -f "$SUMS_PATH" ]; then
    binaries=$(sed -nE "s#^[^ ]* [^ ]* (($BINARIES_PATH|$CNI_PLUGINS_PATH)/)#\\1#p" "$SUMS_PATH") || exit
    [ -z "$binaries" ] || printf '%s\n' "$binaries" | remove_listed
  fi
  eval "rm -rf $STAGING_FOLDERS"
}

remove_configuration() {
  eval "rm -f $FILES"
  if [ -f "$FSTAB_PATH" ]; then
    swap_lines=$(sed -n '/^# keelson: /p' "$FSTAB_PATH") || exit
    [ -z "$swap_lines" ] || edit_file "$FSTAB_PATH" 's/^# keelson: //'
  fi
  rm -f "$FSTAB_PATH.keelson" "$LIMITS_PATH"
  rmdir "${LIMITS_PATH%/*}" "$CONTAINERD_UNIT_PATH.d" "$BACKUP_UNIT_PATH.d"
  if [ -e "$NETWORK_MANAGER_PATH" ]; then
    rm -f "$NETWORK_MANAGER_PATH"
    reload_network_manager
  fi
  eval "rm -rf --one-file-system $KUBEADM_FILES"
  rm -rf --one-file-system "$CONTAINERD_REGISTRIES_PATH"/*/keelson-*.crt
  managed_containerd_files | remove_listed
}

remove_folders() {
  find "$KUBERNETES_PATH" /etc/containerd -depth -type d -exec rmdir --ignore-fail-on-non-empty {} +
  for folder in "$CNI_CONFIG_PATH" "$CNI_PLUGINS_PATH" /etc/cni /opt/cni /opt/containerd \
    /etc/systemd/system/kubelet.service.d /run/containerd /run/flannel /run/calico /var/lib/calico \
    /var/lib/cni /var/lib/kube-proxy "$POD_LOGS_PATH" /var/log/containers /var/log/calico; do
    remove_folder "$folder"
  done
}

# rmdir removes neither a link nor a mount point.
remove_folder() {
  empty_folder "$1"
  rmdir "$1"
}

flush_disks() {
  set --
  for folder in "$KUBELET_PATH" "$CONTAINERD_DATA_PATH" "$ETCD_DATA_PATH" "$STATE_PATH"; do
    resolve_folder "$folder"
    [ "$kind" != shared ] || set -- "$@" "$target"
  done
  flush_system "$@"
}

read_mounts || exit
stop_services
stop_containers
unmount_volumes
remove_pod_network
remove_data
remove_binaries
remove_configuration
remove_folders
undo_host_state
[ ! -f "$COPIED_FILES_PATH" ] || remove_listed <"$COPIED_FILES_PATH"
[ ! -f "$ALLOWLIST_SCRIPT_PATH" ] || sh "$ALLOWLIST_SCRIPT_PATH" close
[ ! -f "$FIREWALL_UNDO_PATH" ] || sh "$FIREWALL_UNDO_PATH"
unmask_units
systemctl reset-failed
remove_own_entries "$STATE_PATH"
rmdir "$STATE_PATH"
flush_disks
