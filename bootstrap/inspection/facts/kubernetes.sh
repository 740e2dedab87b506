# Facts about Kubernetes and containerd on a host.
#
# Variables:
#   API_SECONDS, KUBELET_SECONDS, CONTAINERD_SECONDS  how long each may take to respond
#   CERTIFICATES, KUBECONFIGS  the files whose certificates are printed
#   MANAGED_FILE_HEADER        the first line of the registry configuration that keelson writes
#   BINARIES_PATH, BOOTSTRAP_KUBELET_CONF_PATH, ADMIN_CONF_PATH, INITIALIZED_PATH, ETCD_DATA_PATH,
#   KUBELET_CONF_PATH, MANIFESTS_PATH, IMPORTED_ARCHIVES_PATH, OWNER_PATH, KUBELET_PATH, KUBELET_UNIT_PATH,
#   CONTAINERD_CONFIG_PATH, CONTAINERD_UNIT_PATH, CONTAINERD_REGISTRIES_PATH, CNI_CONFIG_PATH,
#   CNI_PLUGINS_PATH, CONTAINERD_DATA_PATH, STATE_PATH  see paths.ts

. ../../core/host/data-folders.sh
. ../../core/host/kubelet.sh
. ../../core/host/local-api.sh
. ./digests.sh
. ./sections.sh

# kubernetes_facts LISTENING: the argument is the output of ss.
kubernetes_facts() {
  section present
  existing "$BOOTSTRAP_KUBELET_CONF_PATH" "$ADMIN_CONF_PATH" "$INITIALIZED_PATH" "$ETCD_DATA_PATH/member"
  kubelet_has_joined && echo "$KUBELET_CONF_PATH"
  section routerIds
  for file in /etc/keepalived/*.conf; do
    [ -e "$file" ] && probe sed -n 's/^ *virtual_router_id *//p' "$file"
  done
  section manifests
  list "$MANIFESTS_PATH"
  section api
  # A host that was set up with plain kubeadm has the kubectl of its distribution.
  kubectl=$BINARIES_PATH/kubectl
  [ -x "$kubectl" ] || kubectl=kubectl
  query_local_api "$API_SECONDS" /readyz "$kubectl"
  section kubelet
  case $1 in '' | *":10248 "*) kubelet_health "$KUBELET_SECONDS" ;; esac
  section images
  [ -S /run/containerd/containerd.sock ] &&
    timeout "$CONTAINERD_SECONDS" "$BINARIES_PATH/ctr" -n k8s.io images ls -q
  section archives
  list "$IMPORTED_ARCHIVES_PATH"
}

# kubelet_group_facts LISTENING: the systemd unit of each running kubelet, which may be foreign.
kubelet_group_facts() {
  section kubeletGroups
  set -f
  for word in $1; do
    case $word in 'users:(("kubelet",'*) ;; *) continue ;; esac
    pid=${word#*pid=}
    pid=${pid%%,*}
    while read -r group; do echo "$group"; done <"/proc/$pid/cgroup"
    [ "/proc/$pid/exe" -ef "$BINARIES_PATH/kubelet" ] && echo /kubelet.service
  done
  set +f
}

# On an unclaimed host: the folders that the cluster takes over, if they have content, and the files that
# keelson or the CNI would overwrite.
preexisting_facts() {
  section former
  [ ! -e "$OWNER_PATH" ] || return 0
  for folder in "$CONTAINERD_DATA_PATH" "$KUBELET_PATH"; do
    ! has_entries "$folder" || echo "$folder"
  done
  resolve_folder "$STATE_PATH"
  [ "$kind" = shared ] && ! for_each_entry "$STATE_PATH" is_staged_snapshot && echo "$STATE_PATH"
  for file in "$CONTAINERD_CONFIG_PATH" "$CONTAINERD_UNIT_PATH" "$KUBELET_UNIT_PATH" \
    "$CNI_CONFIG_PATH"/*.conf "$CNI_CONFIG_PATH"/*.conflist "$CNI_CONFIG_PATH"/*.json \
    "$CNI_PLUGINS_PATH"/* "$ETCD_DATA_PATH"/*; do
    case $file in */lost+found | *.keelson-former | */keelson-former*) ;; *) existing "$file" ;; esac
  done
}

# Prints certificates, each after its path, and the certificates and servers of kubeconfigs. Private keys
# never leave the host.
certificate_facts() {
  section certificates
  set --
  for file in $CERTIFICATES; do
    [ -f "$file" ] && echo "$file" && set -- "$@" "$file"
  done
  [ $# -eq 0 ] || probe sed -sn '/-BEGIN CERTIFICATE/F;/-BEGIN CERTIFICATE/,/-END CERTIFICATE/p' "$@"
  section kubeconfigs
  set --
  for file in $KUBECONFIGS; do
    [ -f "$file" ] && echo "$file:" && set -- "$@" "$file"
  done
  [ $# -eq 0 ] || search grep -HE '^ *(server|client-certificate-data|certificate-authority-data): ' "$@"
}

is_managed_registry_file() {
  case $1 in *.crt) return 0 ;; esac
  line=
  IFS= read -r line <"$1"
  [ "$line" = "$MANAGED_FILE_HEADER" ]
}

# registry_facts WITH_DIGESTS: a digest could reveal a password, so only plans get them.
registry_facts() {
  with_digests=$1
  section ourRegistries
  set --
  for file in "$CONTAINERD_REGISTRIES_PATH"/*/hosts.toml "$CONTAINERD_REGISTRIES_PATH"/*/keelson-*.crt; do
    [ -f "$file" ] || continue
    set -- "$@" "$file"
    is_managed_registry_file "$file" && printf '%s\n' "$file"
  done
  section registries
  [ $# -gt 0 ] || return 0
  if [ "$with_digests" = true ]; then digests "$@"; else stat_existing '- %a %n' "$@"; fi
}
