// What the operating system of a local machine consists of, with every driver.

/** What a Debian server install ships; nothing of Kubernetes, no container runtime, no firewall tools. */
export const basePackages = [
  "systemd",
  "systemd-sysv",
  "dbus",
  "openssh-server",
  "iproute2",
  "kmod",
  "procps",
  "sudo",
  "ca-certificates",
] as const;

/** Units that a machine without a disk, a clock or a console of its own has no use for. */
export const maskedUnits = [
  "apt-daily.timer",
  "apt-daily-upgrade.timer",
  "dpkg-db-backup.timer",
  "e2scrub_all.timer",
  "e2scrub_reap.service",
  "fstrim.timer",
  "getty@tty1.service",
  "console-getty.service",
  "systemd-networkd-wait-online.service",
  "systemd-pstore.service",
] as const;

/** Machines accept only keys. */
export const sshdConfig =
  "PasswordAuthentication no\nKbdInteractiveAuthentication no\nPermitRootLogin prohibit-password\n";

/** What a bootstrap installs on a host; everything that these need is fetched with them. */
export const mirroredPackages = [
  "iptables",
  "nftables",
  "conntrack",
  "ethtool",
  "socat",
  "ebtables",
  "ipset",
  "curl",
  "kmod",
  "keepalived",
  "haproxy",
  "nfs-common",
] as const;
