import { createHash } from "node:crypto";
import { chmod, mkdir, rename, rm, writeFile } from "node:fs/promises";
import { arch } from "node:process";
import { join } from "node:path";
import { withLock } from "../../toolchain/lock.ts";
import { timedCommand, parseTimes } from "../../toolchain/source-build/cpu-time.ts";
import { runLocal } from "../command.ts";
import { lockOptions } from "../lock-options.ts";
import { aptProxy, debianRelease, debianSources } from "../debian-sources.ts";
import type { DebianRelease } from "../debian-sources.ts";
import { namesIn, readOptional } from "../records.ts";
import type { MachineOptions } from "../driver.ts";
import { basePackages as packages, maskedUnits, sshdConfig } from "../guest-system.ts";

/** Increment this when `finish` changes. */
const recipe = 1;

/** A digest that identifies the content of a release's root image. */
export function rootDigest(release: DebianRelease): string {
  return createHash("sha256")
    .update(JSON.stringify({ recipe, release, arch, packages, maskedUnits, sshdConfig }))
    .digest("hex")
    .slice(0, 16);
}

/**
 * The folder with the root that all machines share, read only. Made once per cache (about 100 s).
 *
 * Throws KEELSON_DOWNLOAD_FAILED if debootstrap fails
 */
export async function ensureRootImage(
  cache: string,
  options: MachineOptions = {},
  release = debianRelease(),
): Promise<string> {
  const digest = rootDigest(release);
  const directory = join(cache, "roots", digest);
  const root = join(directory, "root");
  if ((await readOptional(join(directory, "complete"))) !== undefined) return root;
  await mkdir(join(cache, "roots"), { recursive: true });
  return await withLock(
    join(cache, "roots", `${digest}.lock`),
    "build the root image",
    async () => {
      if ((await readOptional(join(directory, "complete"))) !== undefined) return root;
      options.onProgress?.("Building the root image for local machines (first run only, about two minutes)");
      await rm(directory, { recursive: true, force: true });
      await removePartial(join(cache, "roots"));
      const partial = join(cache, "roots", `${digest}.${String(process.pid)}.partial`);
      await mkdir(partial);
      try {
        const began = performance.now();
        const used = await debootstrap(join(partial, "root"), release, options.signal);
        await finish(join(partial, "root"));
        await writeFile(join(partial, "complete"), "");
        await rename(partial, directory);
        const seconds = String(Math.round((performance.now() - began) / 1000));
        options.onProgress?.(`Built the root image in ${seconds} s (${String(used)} s of CPU time)`);
      } finally {
        await rm(partial, { recursive: true, force: true });
      }
      return root;
    },
    lockOptions(options),
  );
}

/** Deletes the partial cache entries of killed runs. This is safe, because only the holder of the lock builds one. */
export async function removePartial(folder: string): Promise<void> {
  for (const name of await namesIn(folder)) {
    if (name.endsWith(".partial")) await rm(join(folder, name), { recursive: true, force: true });
  }
}

/** Returns the CPU seconds that it used. */
async function debootstrap(
  root: string,
  release: DebianRelease,
  signal: AbortSignal | undefined,
): Promise<number> {
  const [source] = await debianSources(release);
  if (source === undefined) return 0;
  // Each process dies with its parent, the first with this process, and its mounts disappear with it.
  const dieWithParent = ["--pdeathsig", "KILL"];
  const contained = "unshare --mount --propagation private --pid --fork --kill-child --mount-proc".split(" ");
  const bootstrap = [
    "debootstrap",
    // Without Debian's keys it would only warn, and take whatever the mirror has.
    "--force-check-gpg",
    "--variant=minbase",
    `--include=${packages.join(",")}`,
    release,
    root,
    source.uri,
  ];
  const command = [
    ...dieWithParent,
    ...timedCommand,
    "setpriv",
    ...dieWithParent,
    ...contained,
    ...bootstrap,
  ];
  const output = await runLocal("setpriv", command, {
    signal,
    environment: await aptProxy(),
    purpose: "build the root image for local machines",
    code: "KEELSON_DOWNLOAD_FAILED",
  });
  return parseTimes(output);
}

/** Removes what must differ between machines, and what reveals where the packages came from. */
async function finish(root: string): Promise<void> {
  const unwanted = [
    "etc/apt/sources.list",
    "etc/machine-id",
    "var/lib/dbus/machine-id",
    "etc/hostname",
    "etc/resolv.conf",
  ];
  const keys = (await namesIn(join(root, "etc/ssh"))).filter((name) => name.startsWith("ssh_host_"));
  for (const path of [...unwanted, ...keys.map((name) => `etc/ssh/${name}`)])
    await rm(join(root, path), { force: true });
  for (const folder of ["var/lib/apt/lists", "var/cache/apt", "var/log"]) {
    for (const name of await namesIn(join(root, folder)))
      await rm(join(root, folder, name), { recursive: true });
  }
  await mkdir(join(root, "var/log/journal"));
  await mkdir(join(root, "etc/apt/sources.list.d"), { recursive: true });
  await writeFile(join(root, "etc/ssh/sshd_config.d/keelson.conf"), sshdConfig);
  await runLocal("systemctl", [`--root=${root}`, "mask", ...maskedUnits]);
  await chmod(root, 0o755);
}
