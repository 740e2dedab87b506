#!/bin/sh
# Gives a root image of Debian 13 the uutils, sudo-rs and OpenSSH of Debian's next release. See current-hosts.ts.
# systemd stays at 257, the last version that boots on a computer with cgroup v1.
#   current-hosts.sh ROOT MIRROR
set -eu
root=$1 mirror=$2
work=/var/tmp/upgrade

mkdir -p "$root$work/lists/partial" "$root$work/archives/partial"
echo "deb $mirror forky main" >"$root$work/sources.list"
set -- -o "Dir::Etc::SourceList=$root$work/sources.list" -o Dir::Etc::SourceParts=/dev/null \
  -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o APT::Sandbox::User=root \
  -o "Dir::State=$root$work" -o "Dir::State::lists=$root$work/lists" -o "Dir::State::status=$root/var/lib/dpkg/status" \
  -o "Dir::Cache=$root$work" -o "Dir::Cache::archives=$root$work/archives"
apt-get "$@" -q --error-on=any update
apt-get "$@" -qy --no-install-recommends --no-remove --download-only install rust-coreutils sudo-rs openssh-server

mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
chroot "$root" /usr/bin/env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive "work=$work" sh -eu <<'GUEST'
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
mkdir -p /var/lib/apt/lists/partial /var/log/apt
apt-get -qy --no-install-recommends --no-remove -o Dpkg::Options::=--force-unsafe-io install "$work"/archives/*.deb </dev/null
# The installation has generated host keys, which must differ between machines.
rm -r "$work" /usr/sbin/policy-rc.d /etc/ssh/ssh_host_*

# Without --rename, the program never goes missing, and the next line may be the one that replaces ln.
replace() {
  dpkg-divert --quiet --local --no-rename --add "$1"
  ln -sf "$2" "$1"
}
replace /usr/bin/sudo /usr/bin/sudo-rs
for program in $(dpkg --listfiles coreutils | grep -E '^/usr/s?bin/'); do
  own=/usr/lib/cargo/bin/coreutils/${program##*/}
  if [ -e "$own" ]; then replace "$program" "$own"; fi
done
GUEST
