// Local machines like Ubuntu 26.04, of which no registry has a userland: with uutils as coreutils, sudo-rs and a current
// OpenSSH. They come from a cache of their own, in which the root image of Debian 13 has been upgraded.
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { runLocal } from "../../../internal/machines/command.ts";
import { debianSources } from "../../../internal/machines/debian-sources.ts";
import type { Machine } from "../../../internal/machines/driver.ts";
import { defaultLayout } from "../../../internal/machines/folders.ts";
import { nspawnDriver } from "../../../internal/machines/nspawn/driver.ts";
import { ensureTools } from "../../../internal/machines/nspawn/requirements.ts";
import { ensureRootImage, rootDigest } from "../../../internal/machines/nspawn/root-image.ts";
import { withLock } from "../../../internal/toolchain/lock.ts";

const script = join(import.meta.dirname, "current-hosts.sh");
const release = "trixie";

/**
 * Boots the machines `FLEET-NAME`. The usual driver finds, reboots and destroys them, but would power one on with
 * its own image. The first call builds the image from this computer's Debian mirror, which takes a few minutes.
 */
export async function bootCurrentHosts(fleet: string, names: readonly string[]): Promise<readonly Machine[]> {
  const driver = nspawnDriver({ ...defaultLayout(), cache: await ensureCache() });
  const before = process.env["KEELSON_DEBIAN_RELEASE"] ?? "";
  process.env["KEELSON_DEBIAN_RELEASE"] = release;
  try {
    await driver.prepare();
    return await Promise.all(names.map((name) => driver.create({ name: `${fleet}-${name}`, fleet })));
  } finally {
    process.env["KEELSON_DEBIAN_RELEASE"] = before;
  }
}

async function ensureCache(): Promise<string> {
  const usual = defaultLayout().cache;
  const recipe = createHash("sha256")
    .update(await readFile(script))
    .update(rootDigest(release));
  const cache = join(usual, "test-images", `current-hosts-${recipe.digest("hex").slice(0, 16)}`);
  await withLock(`${cache}.lock`, "build the image of current hosts", async () => {
    if (existsSync(join(cache, "complete"))) return;
    await rm(cache, { recursive: true, force: true });
    await ensureTools({});
    await upgrade(await ensureRootImage(cache, {}, release));
    // The fleet's mirror serves this folder to the hosts.
    await mkdir(join(usual, "bundles"), { recursive: true });
    await symlink("../../bundles", join(cache, "bundles"));
    await writeFile(join(cache, "complete"), "");
  });
  return cache;
}

async function upgrade(root: string): Promise<void> {
  const [source] = await debianSources(release);
  // The PID namespace ends with this process, and takes the build and its mounts along.
  const contained = ["--pdeathsig", "KILL", "unshare", "--pid", "--fork", "--kill-child", "--mount-proc"];
  await runLocal("setpriv", [...contained, "sh", script, root, source?.uri ?? ""], {
    purpose: "install uutils, sudo-rs and OpenSSH in the image of current hosts",
  });
}
