import { existsSync } from "node:fs";
import { mkdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { KeelsonError } from "../../internal/errors.ts";
import { debianSources } from "../../internal/machines/debian-sources.ts";
import { shellFile } from "../../internal/shell/shell-file.ts";
import { localTarget } from "../../internal/toolchain/artifact.ts";
import { execute } from "../../internal/toolchain/execute.ts";
import { withLock } from "../../internal/toolchain/lock.ts";
import { cacheDirectory, settings } from "../../internal/toolchain/settings.ts";
import { downloadWithDependencies } from "../../internal/toolchain/source-build/debian.ts";

const script = shellFile(import.meta.url, "./uutils.sh");

/** Debian 13's uutils is years older than that of Ubuntu 26.04. */
const suite = "sid";

/**
 * A command that executes its further arguments with uutils in place of this computer's coreutils. Host scripts and their
 * tests set their own PATH, so uutils is laid over /usr/bin, in a mount namespace that no other process sees. It needs root.
 *
 * @throws KeelsonError if uutils is not in the cache, and cannot be downloaded from this computer's Debian mirror
 */
export async function uutilsLauncher(): Promise<readonly string[]> {
  const cache = join(cacheDirectory(), "test-images", `uutils-${suite}`);
  const bin = join(cache, "bin");
  await withLock(`${cache}.lock`, "download uutils", async () => {
    if (!existsSync(bin)) await install(join(cache, "work"), bin);
  });
  const start = `${script.call(["use_uutils", bin])} && exec "$@"`;
  return ["unshare", "--mount", "--propagation=private", "sh", "-c", start, "sh"];
}

async function install(work: string, bin: string): Promise<void> {
  await rm(work, { recursive: true, force: true });
  await mkdir(work, { recursive: true });
  const [list, config] = [join(work, "sources.list"), join(work, "apt.conf")];
  // The first source is the mirror itself, which serves every suite.
  const mirror = (await debianSources("trixie")).slice(0, 1);
  await writeFile(list, mirror.map(({ uri }) => `deb ${uri} ${suite} main\n`).join(""));
  await writeFile(config, `Dir::Etc::SourceList "${list}";\nDir::Etc::SourceParts "/dev/null";\n`);
  const toolchain = settings({ cache: work, env: { ...process.env, APT_CONFIG: config } });
  const packages = ["rust-coreutils", "patchelf"];
  await downloadWithDependencies(packages, join(work, "packages"), localTarget().arch, toolchain);
  const { code, tail } = await execute("sh", ["-c", script.call(["unpack_uutils", work])], toolchain);
  if (code !== 0) {
    throw new KeelsonError("KEELSON_BUILD_FAILED", `Cannot unpack uutils: ${tail}`, {
      fix: `Compare scripts/testing/uutils.sh with the files of the package "rust-coreutils" in Debian ${suite}`,
    });
  }
  await rename(join(work, "bin"), bin);
  await rm(work, { recursive: true });
}
