import { createHash } from "node:crypto";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { cachedFile } from "../../internal/toolchain/cached-file.ts";
import { composeImage, writeArchive, writeLayer } from "../../internal/toolchain/oci.ts";
import { settings, type Toolchain } from "../../internal/toolchain/settings.ts";
import { baseLayer, baseLayerRecipe } from "../../internal/toolchain/source-build/base-layer.ts";
import type { FileDigest } from "../../internal/toolchain/verify.ts";
import { entriesOf, unpackPackages } from "./image-files.ts";

/** A short name, as `docker build --tag` gives it. */
export const runtimesImage = "runtimes:dev";

/** Returns an archive with one image that has Debian 12's Ruby, Python and Java, for amd64. The first call builds it. */
export async function resolveRuntimesImage(): Promise<FileDigest> {
  const toolchain = settings({ origin: "build" });
  const digest = createHash("sha256")
    .update(baseLayerRecipe())
    .update(await readFile(import.meta.filename));
  const path = join(toolchain.cache, "test-images", `runtimes-${digest.digest("hex").slice(0, 12)}.tar`);
  return await cachedFile(path, toolchain, async () => {
    const scratch = `${path}.scratch`;
    await rm(scratch, { recursive: true, force: true });
    try {
      await writeImage(path, scratch, toolchain);
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  });
}

const packages = `ruby3.1 libruby3.1 ruby-rubygems libcrypt1 zlib1g python3-minimal python3.11-minimal libpython3.11-minimal
  libpython3.11-stdlib libexpat1 libssl3 openjdk-17-jre-headless libstdc++6 libgcc-s1`;

const config = { User: "1000:1000", Env: ["PATH=/usr/bin:/usr/lib/jvm/java-17-openjdk-amd64/bin"] };

async function writeImage(path: string, scratch: string, toolchain: Toolchain): Promise<void> {
  const root = join(scratch, "root");
  await unpackPackages(packages.split(/\s+/), root, toolchain);
  const layers = [
    await baseLayer(toolchain),
    await writeLayer(await entriesOf(root), join(scratch, "runtimes")),
  ];
  await writeArchive({ [runtimesImage]: composeImage(layers, config, "amd64") }, path);
}
