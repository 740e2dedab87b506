# Runs a container engine in a network and mount namespace of its own, which has no route out.
# Usage: unshare --net --mount sh engine-lab.sh FOLDER USER_ID docker|podman

set -eu
folder=$1
user=$2
engine=$3

ip link set lo up
# Servers that stand for the internet listen here.
ip address add 192.0.2.10/32 dev lo
echo 'nameserver 192.0.2.10' >"$folder/resolv.conf"
mount --bind "$folder/resolv.conf" /etc/resolv.conf
# This also hides the sockets of the computer's own engines.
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

if [ "$engine" = docker ]; then
  echo '{ "features": { "containerd-snapshotter": true } }' >"$folder/daemon.json"
  exec dockerd --config-file="$folder/daemon.json" --data-root="$folder/storage" \
    --host="unix://$folder/engine.sock" --exec-opt=native.cgroupdriver=cgroupfs --cgroup-parent=keelson-lab \
    --default-ulimit=nofile=16384:16384 --default-ulimit=nproc=16384:16384 --insecure-registry=registry.test
fi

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
exec podman system service --time=0 "unix://$folder/engine.sock"
