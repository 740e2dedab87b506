import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { mkdtemp, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { withLock } from "../../toolchain/lock.ts";
import pins from "./cloud-sdks.json" with { type: "json" };

const run = promisify(execFile);
const root = join(import.meta.dirname, "../..");
const modules = join(root, "node_modules");

/**
 * Adds the clouds' SDKs to node_modules, for checks and tests. They are too big for the lock file, all of which `npm start`
 * installs. The files that keelson imports of them need no package but Pulumi's own.
 */
export async function installCloudSdks(): Promise<void> {
  if (missing().length === 0) return;
  await withLock(join(root, ".keelson/cloud-sdks.lock"), "install the SDKs of clouds", async () => {
    process.stderr.write("Installing the SDKs of clouds\n");
    await Promise.all(missing().map(install));
  });
}

function missing(): typeof pins {
  return pins.filter(({ name, version }) => {
    const path = join(modules, name, "package.json");
    const found = existsSync(path)
      ? (JSON.parse(readFileSync(path, "utf8")) as { version: string })
      : undefined;
    return found?.version.replace(/^v/, "") !== version;
  });
}

async function install({ name, version, integrity }: (typeof pins)[number]): Promise<void> {
  const cwd = await mkdtemp(join(modules, ".sdk-"));
  try {
    const { stdout } = await run(
      "npm",
      ["pack", "--prefer-offline", "--loglevel=error", `${name}@${version}`],
      { cwd },
    );
    const archive = join(cwd, stdout.trim());
    const found = `sha512-${createHash("sha512")
      .update(await readFile(archive))
      .digest("base64")}`;
    if (found !== integrity)
      throw new Error(
        `Cannot install ${name} ${version}: its digest is ${found}, not that of cloud-sdks.json`,
      );
    await run("tar", ["-xzf", archive, "--exclude=*.map"], { cwd });
    await rm(join(modules, name), { recursive: true, force: true });
    await rename(join(cwd, "package"), join(modules, name));
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
}
