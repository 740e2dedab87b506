#!/bin/sh
# Builds the disk and the kernel of a Debian cloud host. See image.ts.
#   image.sh FOLDER ARCH MIRROR KERNEL
set -eu
folder=$1 arch=$2 mirror=$3 kernel=$4
root=$folder/root
release=trixie
installed=systemd-sysv,udev,dbus,libpam-systemd,systemd-resolved,netplan.io,cloud-init
installed=$installed,apparmor,openssh-server,sudo,iproute2,kmod,procps,ca-certificates,curl,e2fsprogs
# These are only downloaded, so that keelson's own installation of them is tested.
available="ipset iptables nftables haproxy keepalived linux-image-cloud-$arch"

# Package scripts of another architecture run under qemu-user. binfmt_misc is mounted in a user namespace (Linux 6.7), so
# that the computer's own handlers stay as they are. Only a process outside the namespace may map all user ids into it.
case ${STAGE:-start} in
start)
  if [ "$arch" = "$(dpkg --print-architecture)" ]; then STAGE=build exec unshare --mount sh "$0" "$@"; fi
  STAGE="wait" unshare --user --mount sh "$0" "$@" &
  while [ "/proc/$!/ns/user" -ef /proc/self/ns/user ]; do sleep 0.1; done
  for map in uid_map gid_map; do echo "0 0 65536" >"/proc/$!/$map"; done
  wait $!
  exit ;;
wait)
  until grep -q . /proc/self/gid_map; do sleep 0.1; done
  STAGE=emulate exec unshare --pid --fork --kill-child --mount-proc sh "$0" "$@" ;;
emulate)
  mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
  case $arch in arm64) machine=aarch64 ;; *) machine=x86_64 ;; esac
  cat "/usr/lib/binfmt.d/qemu-$machine.conf" >/proc/sys/fs/binfmt_misc/register ;;
esac

# Beside its current kernel, Debian keeps that of its installer. Machines start with the older, so that they can be patched.
suite=$release choose=head
if [ "$kernel" = backport ]; then
  suite=$release-backports choose=tail
  installed=$installed,linux-base/$suite
fi
mkdir -p "$folder/lists/partial"
echo "deb [trusted=yes] $mirror $suite main" >"$folder/sources.list"
set -- -o "Dir::Etc::SourceList=$folder/sources.list" -o Dir::Etc::SourceParts=/dev/null -o "Dir::State::Lists=$folder/lists" \
  -o Dir::State::status=/dev/null -o "Dir::Cache=$folder/lists" -o APT::Sandbox::User=root \
  -o "APT::Architecture=$arch" -o "APT::Architectures=$arch"
apt-get "$@" -qq update
installed=$installed,$(apt-cache "$@" pkgnames linux-image- | grep -x "linux-image-[0-9].*-cloud-$arch" | sort -V | $choose -n 1)
rm -r "$folder/lists" "$folder/sources.list"
set -- "deb $mirror $release main"
[ "$suite" = "$release" ] || set -- "$@" "deb $mirror $suite main"

# The cloud kernel has NVMe and ext4 built in. An initramfs would only add minutes under emulation.
# shellcheck disable=SC2016 # mmdebstrap runs the hooks with their own arguments.
INITRD=No mmdebstrap --mode=root --variant=minbase --architectures="$arch" --include="$installed" \
  --skip=check/qemu,chroot/mount/sys --dpkgopt=force-unsafe-io \
  --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-exclude=/usr/share/locale/*' \
  --essential-hook='mkdir -p "$1/etc/initramfs-tools"; echo update_initramfs=no >"$1/etc/initramfs-tools/update-initramfs.conf"' \
  --dpkgopt=force-confold \
  --customize-hook="rm -f \"\$1\"/var/cache/apt/archives/*.deb \"\$1\"/etc/dpkg/dpkg.cfg.d/99mmdebstrap
    APT_CONFIG=\$MMDEBSTRAP_APT_CONFIG apt-get -qqy --download-only install $available &&
    mkdir \"\$1\"/srv/apt && mv \"\$1\"/var/cache/apt/archives/*.deb \"\$1\"/srv/apt/" \
  "$release" "$root" "$@"

cd "$root"
(cd srv/apt && dpkg-scanpackages . >Packages)
rm -f etc/ssh/ssh_host_* etc/hostname var/lib/dbus/machine-id etc/apt/sources.list.d/*
: >etc/machine-id
echo 'deb [trusted=yes] file:/srv/apt ./' >etc/apt/sources.list
printf 'datasource_list: [NoCloud]\napt: {preserve_sources_list: true}\n' >etc/cloud/cloud.cfg.d/99-local.cfg
mkdir -p etc/systemd/resolved.conf.d
printf '[Resolve]\nFallbackDNS=\nLLMNR=no\nMulticastDNS=no\n' >etc/systemd/resolved.conf.d/local.conf
ln -sf ../run/systemd/resolve/stub-resolv.conf etc/resolv.conf
echo '/dev/nvme0n1 / ext4 defaults 0 0' >etc/fstab
systemctl --root=. --quiet enable systemd-networkd
systemctl --root=. --quiet mask apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer \
  e2scrub_reap.service fstrim.timer getty.target ldconfig.service systemd-hwdb-update.service
cp boot/vmlinuz-* "$folder/kernel"
cd "$folder"
mke2fs -q -t ext4 -d root disk.raw 16G
rm -rf --one-file-system root
