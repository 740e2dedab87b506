import { existsSync } from "node:fs";
import { mkdir, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { debianSources } from "../../../internal/machines/debian-sources.ts";
import { withLock } from "../../../internal/toolchain/lock.ts";
import { cacheDirectory, settings } from "../../../internal/toolchain/settings.ts";
import { unpackDebianPackages } from "../../../internal/toolchain/source-build/debian.ts";

/** Debian 12's Docker has no containerd image store. These packages of Debian 13 run on both. */
const packages = ["docker.io", "docker-cli", "docker-buildx", "containerd"];

/** Unpacks Docker Engine into the cache, and returns its root folder. An installation would start a daemon for the whole computer. */
export async function unpackDocker(): Promise<string> {
  const cache = join(cacheDirectory(), "test-images", "docker-trixie");
  const root = join(cache, "root");
  await withLock(`${cache}.lock`, "download Docker Engine", async () => {
    if (existsSync(root)) return;
    const [draft, list, config] = [`${root}.tmp`, join(cache, "sources.list"), join(cache, "apt.conf")];
    await mkdir(draft, { recursive: true });
    const sources = await debianSources("trixie");
    await writeFile(list, sources.map(({ uri, release }) => `deb ${uri} ${release} main\n`).join(""));
    await writeFile(config, `Dir::Etc::SourceList "${list}";\nDir::Etc::SourceParts "/dev/null";\n`);
    await unpackDebianPackages(
      packages,
      draft,
      settings({ cache, env: { ...process.env, APT_CONFIG: config } }),
    );
    await rename(draft, root);
  });
  return root;
}
