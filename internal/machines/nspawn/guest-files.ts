import { createHash } from "node:crypto";
import { chmod, mkdir, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { shellFile } from "../../shell/shell-file.ts";
import { ipv6Of, macAddressOf } from "../free-subnet.ts";
import type { Fleet } from "./fleet.ts";
import { ensureKey, hostKeyPath, publicKey, type KeyType } from "./keys.ts";
import type { Layout } from "../folders.ts";
import { fleetPaths, machinePaths } from "./layout.ts";
import { readOptional, writeAtomically } from "../records.ts";
import type { MachineSpec } from "../driver.ts";

/**
 * The /var/lib folders that are bind-mounted from disk, with their modes. Overlays cannot be nested, and etcd needs a
 * plain disk.
 */
export const realFolders = { containerd: 0o711, kubelet: 0o750, etcd: 0o700 } as const;

const keyTypes = ["ed25519", "ecdsa"] as const satisfies readonly KeyType[];

/** Runs before anything that needs the network, cgroups or sysctls. Container managers want a shared root mount. */
const setupUnit = `[Unit]
Description=Kernel interfaces and network of a local machine
DefaultDependencies=no
Before=sysinit.target systemd-sysctl.service systemd-modules-load.service network-pre.target ssh.service
Wants=network-pre.target

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh /usr/local/sbin/keelson-machine
`;

/**
 * By default, containerd reads the cgroups of every container each second. That adds up when several nodes share a
 * computer, and the kubelet asks only every ten seconds.
 */
const containerdDropIn = `version = 3

[plugins.'io.containerd.cri.v1.runtime']
  stats_collect_period = "10s"
`;

const guestSetup = shellFile(import.meta.url, "./guest-setup.sh");

/**
 * Writes the guest's own files over the root image, once. Files that depend on the mirror's port are rewritten every
 * time.
 */
export async function ensureGuestFiles(
  layout: Layout,
  spec: MachineSpec,
  address: string,
  fleet: Fleet,
): Promise<void> {
  const paths = machinePaths(layout, spec.fleet, spec.name);
  const sources = `deb [trusted=yes] http://${fleet.gateway}:${fleet.mirrorPort}/apt ./\n`;
  if ((await readOptional(paths.prepared)) === undefined) {
    await rm(paths.upper, { recursive: true, force: true });
    await ensureFolder(paths.upper, 0o755);
    const authorized = await publicKey(fleetPaths(layout, spec.fleet).key);
    await writeTree(
      paths.upper,
      guestFiles(paths.directory, spec.name, {
        address,
        gateway: fleet.gateway,
        authorized,
        ipv6: spec.ipv6 === true,
      }),
    );
    const wants = join(paths.upper, "etc/systemd/system/sysinit.target.wants");
    await ensureFolder(wants, 0o755);
    await symlink("../keelson-machine.service", join(wants, "keelson-machine.service"));
    await Promise.all(
      keyTypes.map((type) => ensureKey(hostKeyPath(paths.upper, type), type, `root@${spec.name}`)),
    );
    for (const [folder, mode] of Object.entries(realFolders))
      await ensureFolder(join(paths.data, folder), mode);
    for (const folder of ["root", "work"]) await ensureFolder(join(paths.directory, folder), 0o755);
    await writeTree(paths.upper, { "etc/apt/sources.list": sources });
    if (fleet.isProxy) await writeTree(paths.upper, proxyFiles(fleet));
    await writeAtomically(paths.prepared, "");
  } else if (
    (await readOptional(join(paths.upper, "etc/apt/sources.list")))?.includes("[trusted=yes] http://") ===
    true
  ) {
    await writeTree(paths.upper, { "etc/apt/sources.list": sources });
  }
}

/** The drop-in comes first, so that a cluster's own `proxy` overrides it. Other machines are reached directly. */
function proxyFiles({ gateway, mirrorPort }: Fleet): Readonly<Record<string, string>> {
  const variables = `HTTPS_PROXY=http://${gateway}:${mirrorPort} NO_PROXY=10.0.0.0/8,.svc,.local`;
  return {
    "etc/systemd/system/containerd.service.d/00-local-machine.conf": `[Service]\nEnvironment=${variables}\n`,
  };
}

/** The machine's public ed25519 host key; undefined until its files are written. */
export async function readHostKey(layout: Layout, spec: MachineSpec): Promise<string | undefined> {
  const paths = machinePaths(layout, spec.fleet, spec.name);
  if ((await readOptional(paths.prepared)) === undefined) return undefined;
  return await publicKey(hostKeyPath(paths.upper, "ed25519"));
}

interface GuestNetwork {
  readonly address: string;
  readonly gateway: string;
  readonly authorized: string;
  readonly ipv6: boolean;
}

function guestFiles(
  directory: string,
  name: string,
  network: GuestNetwork,
): Readonly<Record<string, string>> {
  const { address, gateway, authorized, ipv6 } = network;
  const machineId = createHash("sha256").update(`${directory} ${Date.now()}`).digest("hex").slice(0, 32);
  return {
    "etc/hostname": `${name}\n`,
    "etc/hosts": `127.0.0.1 localhost\n::1 localhost ip6-localhost\n${address} ${name}\n`,
    "etc/machine-id": `${machineId}\n`,
    // No DNS server listens there, so queries for public names fail at once instead of timing out.
    "etc/resolv.conf": `nameserver ${gateway}\n`,
    // The kernel log is shared with the whole computer.
    "etc/systemd/journald.conf.d/keelson.conf": "[Journal]\nReadKMsg=no\n",
    "etc/containerd/conf.d/00-local-machine.toml": containerdDropIn,
    "root/.ssh/authorized_keys": `${authorized}\n`,
    "usr/local/sbin/keelson-machine": guestSetup.script({
      ADDRESS: address,
      GATEWAY: gateway,
      MAC_ADDRESS: macAddressOf(address),
      IPV6_ADDRESS: ipv6 ? ipv6Of(address) : "",
      IPV6_GATEWAY: ipv6 ? ipv6Of(gateway) : "",
    }),
    "etc/systemd/system/keelson-machine.service": setupUnit,
  };
}

async function writeTree(root: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    const isPrivate = path.startsWith("root/");
    const folders = dirname(path).split("/");
    for (const [index] of folders.entries()) {
      await ensureFolder(join(root, ...folders.slice(0, index + 1)), isPrivate ? 0o700 : 0o755);
    }
    await writeFile(join(root, path), content);
    await chmod(join(root, path), isPrivate ? 0o600 : 0o644);
  }
}

/** Sets the mode regardless of the umask, because the guest sees the modes of its upper layer. */
async function ensureFolder(path: string, mode: number): Promise<void> {
  await mkdir(path, { recursive: true });
  await chmod(path, mode);
}
