# Turns Debian's image into that of local machines. The variables are build arguments.
#
#   PACKAGES     what every machine has
#   MIRRORED     what the mirror offers to machines, with its dependencies
#   MASKED       units that must not run
#   SSHD_CONFIG  lines, each ended by a semicolon

set -eu
export DEBIAN_FRONTEND=noninteractive
archive=/srv/mirror/apt

# shellcheck disable=SC2086 # The variables are lists of words.
install_packages() {
  apt-get -q update
  apt-get -q -y --no-install-recommends install $PACKAGES
  mkdir -p "$archive/partial"
  apt-get -q -y --no-install-recommends --download-only -o "Dir::Cache::archives=$archive" install $MIRRORED
  systemctl mask $MASKED
}

write_index() {
  for file in *.deb; do
    # apt writes an epoch's colon as %3a, which a web server would decode.
    name=$(echo "$file" | tr % _)
    [ "$name" = "$file" ] || mv "$file" "$name"
    dpkg-deb --field "$name"
    printf 'Filename: ./%s\nSize: %s\n' "$name" "$(stat -c %s "$name")"
    printf 'SHA256: %s\n\n' "$(sha256sum <"$name" | cut -d ' ' -f 1)"
  done
}

install_packages
cd "$archive"
write_index >Packages
echo "$SSHD_CONFIG" | tr ';' '\n' >/etc/ssh/sshd_config.d/keelson.conf
install -d -m 700 /var/lib/etcd
install -d -m 711 /var/lib/containerd
install -d -m 750 /var/lib/kubelet
# The kernel log is shared with the whole computer.
mkdir -p /etc/systemd/journald.conf.d /var/log/journal
printf '[Journal]\nReadKMsg=no\n' >/etc/systemd/journald.conf.d/keelson.conf
# What must differ between machines, Debian's sources, and the rule that no package starts a service.
rm -rf /etc/ssh/ssh_host_* /etc/machine-id /var/lib/dbus/machine-id /var/lib/apt/lists/* /var/cache/apt/* \
  /etc/apt/sources.list.d/* /usr/sbin/policy-rc.d
