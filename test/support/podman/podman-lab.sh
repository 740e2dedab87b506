# Runs Podman's service in a network and mount namespace of its own, which has no route out.
# Usage: unshare --net --mount sh podman-lab.sh FOLDER USER_ID

set -eu
folder=$1
user=$2

ip link set lo up
# Servers that stand for the internet listen here.
ip address add 192.0.2.10/32 dev lo
echo 'nameserver 192.0.2.10' >"$folder/resolv.conf"
mount --bind "$folder/resolv.conf" /etc/resolv.conf
mount -t tmpfs tmpfs /run

# As with Docker Desktop, the user reaches only loopback. The rule comes before a published port is translated.
nft -f - <<RULES
table inet lab {
  chain output {
    type filter hook output priority -300;
    meta skuid $user ip daddr != 127.0.0.0/8 reject
  }
}
RULES

cat >"$folder/containers.conf" <<CONF
[containers]
# Podman's defaults can be above this computer's own limits.
default_ulimits = ["nofile=16384:16384", "nproc=16384:16384"]
[network]
network_backend = "netavark"
network_config_dir = "$folder/networks"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
CONF
cat >"$folder/storage.conf" <<CONF
[storage]
driver = "overlay"
graphroot = "$folder/storage"
runroot = "/run/containers/storage"
CONF
export CONTAINERS_CONF="$folder/containers.conf" CONTAINERS_STORAGE_CONF="$folder/storage.conf"
exec podman system service --time=0 "unix://$folder/podman.sock"
