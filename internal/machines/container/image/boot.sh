# The first process of a machine. It makes the container look like a computer, then becomes systemd.
#
#   ADDRESS  the machine's address
#   MIRROR   the address of the fleet's mirror, which is also its DNS server

set -eu
keys=/etc/keelson-machine

first_boot() {
  name=$(uname -n)
  echo "$name" >/etc/hostname
  printf '127.0.0.1 localhost\n::1 localhost ip6-localhost\n%s %s\n' "$ADDRESS" "$name" >/etc/hosts
  # Pods could not reach Docker's own DNS server, which listens on the container's loopback address.
  rm -f /etc/resolv.conf
  echo "nameserver $MIRROR" >/etc/resolv.conf
  echo "deb [trusted=yes] http://$MIRROR/apt ./" >/etc/apt/sources.list
  tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id
  chmod 644 /etc/hostname /etc/hosts
  rm -rf "$keys.new" /etc/ssh/ssh_host_*
  for type in ed25519 ecdsa; do ssh-keygen -q -t "$type" -N '' -f "/etc/ssh/ssh_host_${type}_key"; done
  install -d -m 700 "$keys.new" /root/.ssh
  ssh-keygen -q -t ed25519 -N '' -C keelson -f "$keys.new/login"
  mv "$keys.new/login.pub" /root/.ssh/authorized_keys
  cp /etc/ssh/ssh_host_ed25519_key.pub "$keys.new/host.pub"
  mv "$keys.new" "$keys"
}

# Shows this machine a value of its own in a kernel file that all containers share.
cover() {
  [ -f "$1" ] || return 0
  echo "$2" >"/run/keelson-${1##*/}"
  mount --bind "/run/keelson-${1##*/}" "$1"
}

# The engine mounts its own versions, which could not be replaced, and would be reset by each start.
for file in /etc/hostname /etc/hosts /etc/resolv.conf; do
  if mountpoint -q "$file"; then umount "$file"; fi
done
[ -d "$keys" ] || first_boot

cover /proc/sys/kernel/random/boot_id "$(cat /proc/sys/kernel/random/uuid)"
cover /sys/class/dmi/id/product_uuid "$(sed -E 's/(.{8})(.{4})(.{4})(.{4})/\1-\2-\3-\4-/' /etc/machine-id)"
# The kubelet would set these for the whole computer, which would then reboot after a kernel oops.
cover /proc/sys/kernel/panic 10
cover /proc/sys/kernel/panic_on_oops 1
cover /proc/sys/vm/overcommit_memory 1
# Podman mounts volumes without these options, but the pods' file systems are below /var.
mount -o remount,bind,suid,dev,exec /var
# A writable /sys tells systemd that udev manages the devices.
mount -o remount,bind,ro /sys
mount --make-rshared /
# All machines share this limit, and the default is enough for only about two.
limit=/proc/sys/fs/inotify/max_user_instances
[ "$(cat "$limit")" -ge 1024 ] || echo 1024 >"$limit"
exec /sbin/init
