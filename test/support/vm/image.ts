import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { runLocal } from "../../../internal/machines/command.ts";
import { aptProxy, debianSources } from "../../../internal/machines/debian-sources.ts";
import type { Target } from "../../../internal/toolchain/artifact.ts";
import { requireDebianPackages } from "../../../internal/toolchain/source-build/debian.ts";
import { withLock } from "../../../internal/toolchain/lock.ts";
import { settings } from "../../../internal/toolchain/settings.ts";

/** The files that virtual machines of one architecture start from. */
export interface VmImage {
  /** A raw ext4 file system. Machines only read it. */
  readonly disk: string;
  readonly kernel: string;
}

/** The kernel of Debian's installer, or the newest of its backports, which behaves like that of a current Ubuntu. */
export type VmKernel = "installer" | "backport";

const script = join(import.meta.dirname, "image.sh");

const qemuPackages = { amd64: "qemu-system-x86", arm64: "qemu-system-arm" };

/** Installs QEMU and builds the Debian 13 image of an architecture, once per cache. Needs root on Debian. */
export async function ensureVmImage(arch: Target["arch"], kernel: VmKernel = "installer"): Promise<VmImage> {
  const toolchain = settings();
  const tools = ["qemu-utils", "qemu-user-static", "genisoimage", "mmdebstrap", "dpkg-dev", "e2fsprogs"];
  await requireDebianPackages([qemuPackages[arch], ...tools], toolchain);
  const recipe = createHash("sha256")
    .update(await readFile(script))
    .update(kernel);
  const folder = join(toolchain.cache, "vms", `${arch}-${recipe.digest("hex").slice(0, 16)}`);
  await withLock(`${folder}.lock`, `build the ${arch} VM image`, async () => {
    if (!existsSync(folder)) await build(folder, arch, kernel);
  });
  return { disk: join(folder, "disk.raw"), kernel: join(folder, "kernel") };
}

async function build(folder: string, arch: Target["arch"], kernel: VmKernel): Promise<void> {
  const partial = `${folder}.partial`;
  await rm(partial, { recursive: true, force: true });
  await mkdir(partial);
  const [source] = await debianSources("trixie");
  // The PID namespace ends with this process, and takes the build and its mounts along.
  const contained = ["--pdeathsig", "KILL", "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"];
  await runLocal("setpriv", [...contained, "sh", script, partial, arch, source?.uri ?? "", kernel], {
    environment: await aptProxy(),
    purpose: `build the ${arch} VM image`,
  });
  await rename(partial, folder);
}
