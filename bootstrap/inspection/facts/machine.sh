# Facts about a host's hardware, kernel and operating system.
#
# Variables:
#   COMMANDS             the commands to look for
#   PACKAGED_COMMANDS    if one of these is missing, keelson will need the package manager
#   MODULES, SYMBOLS     the required kernel features, and a pattern for the symbols that show them
#   KNOWN_RELEASE        the kernel that an earlier call saw, if any
#   KNOWN_SYMBOLS        the symbols that this kernel has
#   UNIT_LINES           for each unit, its name and the files that it must be newer than
#   UNIT_FILES           all of those files
#   ETCD_DATA_PATH, KUBELET_CONF_PATH, KUBELET_PATH, CONTAINERD_DATA_PATH, STATE_PATH,
#   BINARIES_PATH  see paths.ts

. ./sections.sh
. ./cloud-init.sh
. ../../host-config/packages/package-locks.sh

# Sets $now, $uptime, $kernel and $listening, which other sections use too.
basic_facts() {
  section clock
  # On a busy host, time passes between the two readings. In the other order, that would date each process too
  # early, and a service that was started right after its files were written would be restarted.
  read -r uptime _ </proc/uptime
  now=$(probe date +%s.%N)
  echo "$now"
  section uname
  kernel=$(probe uname -rm)
  echo "$kernel"
  section virtualization
  ! is_installed systemd-detect-virt || search systemd-detect-virt
  section cpus
  probe nproc
  section cpuFlags
  while read -r key _ flags; do
    [ "$key" = flags ] && echo "$flags" && break
  done </proc/cpuinfo
  section cgroup
  [ -e /sys/fs/cgroup/cgroup.controllers ] && echo cgroup2fs
  section links
  for link in /sys/class/net/*; do
    read -r mtu <"$link/mtu" && echo "0: ${link##*/}: mtu $mtu"
  done
  section addresses
  ! is_installed ip || probe ip -o address show
  section routes
  ! is_installed ip || probe ip route show
  ip -6 route show
  section ipv6DefaultRoutes
  ip -6 route show default
  section ipv6Settings
  grep -H . /proc/sys/net/ipv6/conf/*/accept_ra /proc/sys/net/ipv6/conf/*/forwarding | grep -v /conf/cali
  section linkLocalSysctl
  # The secret is readable only if it is set, and then overrides the mode.
  grep -l '[^0]' /proc/sys/net/ipv6/conf/default/stable_secret /proc/sys/net/ipv6/conf/default/addr_gen_mode |
    sed 's|.*/||; q'
  section listening
  listening=
  # A process chooses its own name, which must not start a section.
  ! is_installed ss || listening=$(probe ss -Htlnp | probe tr -d '\036')
  printf '%s\n' "$listening"
  section disks
  set -- /
  for folder in /var/lib "$CONTAINERD_DATA_PATH" "$KUBELET_PATH" "$ETCD_DATA_PATH" "$STATE_PATH" \
    "$BINARIES_PATH"; do
    [ ! -e "$folder" ] || set -- "$@" "$folder"
  done
  # The df of uutils has no option -m.
  probe df -B 1048576 --output=file,source,size,used,avail,pcent,target "$@"
}

is_masked() {
  [ "/etc/systemd/system/$1" -ef /dev/null ]
}

# Swap units, and the services with which distributions set up zram or file swap at boot.
swap_facts() {
  section swapUnits
  for file in /run/systemd/generator/*.swap /etc/systemd/system/*.swap /usr/lib/systemd/system/*.swap; do
    [ -e "$file" ] && ! is_masked "${file##*/}" && echo "${file##*/}"
  done
  for name in zramswap zram-config zram-swap systemd-swap dphys-swapfile; do
    for file in /etc/systemd/system/*.wants/"$name.service"; do
      [ -L "$file" ] && ! is_masked "$name.service" && echo "$name.service"
    done
  done
}

package_facts() {
  section firstBoot
  cloud_init_status
  section dpkg
  list /var/lib/dpkg/updates
  section commands
  for name in $COMMANDS; do
    command -v "$name" >/dev/null && echo "$name"
  done
  section holders
  for name in $PACKAGED_COMMANDS; do
    command -v "$name" >/dev/null && continue
    lock_holders
    break
  done
}

environment_facts() {
  section containerPolicy
  existing /var/lib/selinux/*/active/modules/*/container
  section localhost
  getent ahostsv4 localhost
  section upstream
  [ -s /run/systemd/resolve/resolv.conf ] && echo /run/systemd/resolve/resolv.conf
}

# Reads files, because the ufw and firewalld commands start Python.
firewall_facts() {
  section ufw
  if [ -e /etc/ufw/ufw.conf ] && search grep -qi '^ENABLED=yes' /etc/ufw/ufw.conf; then
    echo active
    for file in /etc/ufw/user.rules /etc/ufw/user6.rules; do
      [ ! -e "$file" ] || search grep '^### tuple' "$file"
    done
    # Before 0.36.2, ufw supports VRRP only through a hand-written rule in before.rules.
    grep -qsE '^-A ufw-before-input (.* )?-p (vrrp|112) .*-j ACCEPT' /etc/ufw/before.rules &&
      echo '### tuple ### allow vrrp any 0.0.0.0/0 any 0.0.0.0/0 in'
  fi
  section ufwIpv6
  [ ! -e /etc/default/ufw ] || grep -iE '^IPV6="?no' /etc/default/ufw
  section firewalld
  if [ -d /etc/firewalld ] && systemctl is-active -q firewalld; then
    echo active
    bus=org.fedoraproject.FirewallD1
    probe busctl call "$bus" /org/fedoraproject/FirewallD1 "$bus" getDefaultZone
    probe busctl call "$bus" /org/fedoraproject/FirewallD1 "$bus.zone" getActiveZones
    for file in /etc/firewalld/zones/*.xml; do
      echo "zone $file"
      [ ! -f "$file" ] || probe cat "$file"
      echo
    done
  fi
}

kernel_facts() {
  release=${kernel% *} is_unclear=false
  section modules
  for module in $MODULES; do
    if [ -f "/sys/module/$module/initstate" ]; then
      echo "$module loaded"
    elif [ -d "/sys/module/$module" ]; then
      echo "$module builtin"
    else
      is_unclear=true
      [ -d "/lib/modules/$release" ] && modprobe -nq "$module" && echo "$module loadable"
    fi
  done
  section symbols
  [ "$is_unclear" = true ] || return 0
  # Some built-in features show only in kallsyms, which takes 0.1 s to read.
  if [ -n "$KNOWN_RELEASE" ] && [ "$release" = "$KNOWN_RELEASE" ]; then
    for symbol in $KNOWN_SYMBOLS; do echo " $symbol"; done
  else
    grep -oE " ($SYMBOLS)\$" /proc/kallsyms
  fi
}

# A host that has not booted with systemd has no units, and the preflight checks refuse it.
ask_systemd() {
  if [ -d /run/systemd/system ]; then probe systemctl "$@"; else systemctl "$@"; fi
}

# unit_facts UNIT...
unit_facts() {
  [ $# -gt 0 ] || return 0
  section clocks
  echo "$now $uptime"
  section units
  units=$(ask_systemd show -p Id,ActiveState,UnitFileState,NeedDaemonReload,MainPID "$@")
  printf '%s\n' "$units"
  section processes
  for property in $units; do
    case $property in
      MainPID=0) ;;
      MainPID=*) read -r line <"/proc/${property#*=}/stat" && printf '%s\n' "$line" ;;
    esac
  done
  section unitFiles
  eval "set -- $UNIT_LINES"
  printf '%s\n' "$@"
  section changes
  eval "set -- $UNIT_FILES"
  stat_existing '%.9Y %n' "$@"
}

# name_facts NAME...
name_facts() {
  section resolves
  for name; do
    if timeout 10 getent ahosts "$name" >/dev/null; then echo "$name yes"; else echo "$name no"; fi
  done
}

# Measures the fsync latency of a write the size of an etcd entry, unless the host holds cluster data. dd
# times only the write, not its own startup. Each write starts a process and hosts are measured in parallel,
# so more than 50 would skew the results.
sync_facts() {
  section sync
  [ ! -e "$ETCD_DATA_PATH/member" ] && [ ! -e "$KUBELET_CONF_PATH" ] || return 0
  folder=$ETCD_DATA_PATH
  [ -d "$folder" ] || folder=/var/lib
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  timeout 0.8 sh -c '
    writes=0
    while [ $writes -lt 50 ]; do
      dd if=/dev/zero of="$1" bs=2300 count=1 oflag=dsync conv=notrunc
      writes=$((writes + 1))
    done' - "$folder/.keelson-sync-latency" 2>&1 | sed -n 's/.*copied, \([0-9.e-]*\) s.*/\1/p'
  rm -f "$folder/.keelson-sync-latency"
}
