import { existsSync } from "node:fs";
import { access, constants, readFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { KeelsonError, type Problem } from "../../errors.ts";
import { withApt } from "../../toolchain/source-build/debian.ts";
import { cacheDirectory } from "../../toolchain/index.ts";
import type { MachineOptions } from "../driver.ts";
import { runLocal } from "../command.ts";
import { debianRelease, debianSources } from "../debian-sources.ts";
import { packagesDigest } from "./package-archive.ts";

/** Each binary and file that the driver uses, with the Debian package that provides it. */
const tools = {
  debootstrap: "debootstrap",
  "systemd-nspawn": "systemd-container",
  ip: "iproute2",
  nft: "nftables",
  "ssh-keygen": "openssh-client",
  unshare: "util-linux",
  setpriv: "util-linux",
  flock: "util-linux",
  "apt-get": "apt",
  "dpkg-deb": "dpkg",
  systemctl: "systemd",
  gpgv: "gpgv",
  // What debootstrap verifies packages with.
  "/usr/share/keyrings/debian-archive-keyring.gpg": "debian-archive-keyring",
} as const;

type Tool = keyof typeof tools;

const filesystems = ["overlay", "tmpfs"];

/** The requirements that this computer lacks and `ensureTools` cannot install. */
export async function missingRequirements(): Promise<readonly Problem[]> {
  const where = "this computer";
  if (process.platform !== "linux") {
    return [
      {
        code: "KEELSON_NOT_SUPPORTED",
        where,
        message: `local machines need Linux, but the system is "${process.platform}"`,
      },
    ];
  }
  const problems: Problem[] = [];
  const isRoot = process.getuid?.() === 0;
  if (!isRoot) {
    problems.push({
      code: "KEELSON_PRIVILEGE_MISSING",
      where,
      message: "local machines need root privileges, but keelson is not running as root",
    });
  }
  const missing = await missingTools();
  if (missing.length > 0 && (!isRoot || missing.includes("apt-get"))) {
    const packages = [...new Set(missing.map((tool) => tools[tool]))].join(" ");
    const message = `local machines need ${missing.map((tool) => `"${tool}"`).join(", ")}, which could not be found`;
    problems.push({ code: "KEELSON_TOOL_MISSING", where, message, fix: `Install the packages ${packages}` });
  }
  const known = await readFile("/proc/filesystems", "utf8");
  for (const filesystem of filesystems) {
    if (new RegExp(`\\t${filesystem}$`, "m").test(known)) continue;
    const message = `the kernel has no "${filesystem}" file system`;
    problems.push({ code: "KEELSON_HOST_MISSING_CAPABILITY", where, message });
  }
  return problems;
}

/** The problem of a computer that has neither a Debian mirror nor the machines' packages in its cache. */
export async function missingMirror(cache: string): Promise<readonly Problem[]> {
  const release = debianRelease();
  try {
    if (!existsSync(join(cache, "packages", packagesDigest(release)))) await debianSources(release);
    return [];
  } catch (error) {
    if (!KeelsonError.is(error)) throw error;
    return [{ code: error.code, where: "this computer", message: error.message, fix: error.fix }];
  }
}

/** Installs the Debian packages of missing tools. Throws KEELSON_TOOL_MISSING if apt cannot. */
export async function ensureTools(options: MachineOptions = {}): Promise<void> {
  if ((await missingTools()).length === 0) return;
  await withApt(cacheDirectory(), "install tools", async () => {
    const missing = await missingTools();
    const packages = [...new Set(missing.map((tool) => tools[tool]))];
    if (packages.length === 0) return;
    options.onProgress?.(`Installing ${packages.join(", ")}`);
    const environment = { DEBIAN_FRONTEND: "noninteractive" };
    const purpose = `install ${packages.map((name) => `"${name}"`).join(", ")}`;
    const settings = { environment, purpose, signal: options.signal, code: "KEELSON_TOOL_MISSING" } as const;
    const install = [
      "-q",
      "-y",
      "--no-install-recommends",
      "-o",
      "DPkg::Lock::Timeout=300",
      "install",
      ...packages,
    ];
    await runLocal("apt-get", install, settings).catch(async (error: unknown) => {
      if (KeelsonError.is(error) && error.code === "KEELSON_ABORTED") throw error;
      // The package lists may be old or missing, as in a container's image.
      await runLocal("apt-get", ["-q", "update"], settings);
      await runLocal("apt-get", install, settings);
    });
  });
}

/** True if the binary is on the PATH of this process. */
export async function hasTool(name: string): Promise<boolean> {
  for (const folder of (process.env["PATH"] ?? "").split(delimiter)) {
    const isThere = await access(join(folder, name), constants.X_OK).then(
      () => true,
      () => false,
    );
    if (isThere) return true;
  }
  return false;
}

async function missingTools(): Promise<readonly Tool[]> {
  const names = Object.keys(tools) as Tool[];
  const found = await Promise.all(
    names.map(async (name) => (name.startsWith("/") ? existsSync(name) : await hasTool(name))),
  );
  return names.filter((_, index) => found[index] !== true);
}
