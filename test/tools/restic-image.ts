import { createHash } from "node:crypto";
import { copyFile, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { resticImage } from "../../constructs/workloads/volume-backup/restic.ts";
import { type Artifact, localTarget } from "../../internal/toolchain/artifact.ts";
import { cachedFile } from "../../internal/toolchain/cached-file.ts";
import { composeImage, writeArchive, writeLayer } from "../../internal/toolchain/oci.ts";
import { resolveArtifact } from "../../internal/toolchain/resolve.ts";
import { settings } from "../../internal/toolchain/settings.ts";
import { baseLayer, baseLayerRecipe } from "../../internal/toolchain/source-build/base-layer.ts";
import type { FileDigest } from "../../internal/toolchain/verify.ts";
import { entriesOf, unpackPackages } from "./image-files.ts";

/** restic, built from the release that the constructs' image has. */
export function resticArtifact(): Artifact {
  const packages = { restic: "github.com/restic/restic/cmd/restic" };
  const build = { module: "restic", packages, tags: ["disable_grpc_modules"], go: "1.25.8", minutes: 1 };
  return { name: "restic", version: "0.19.1", target: localTarget(), files: ["restic"], build };
}

/** The official image has BusyBox and jq too. Debian's BusyBox lacks Alpine's flock, so util-linux provides it. */
export const resticPackages = ["jq", "libjq1", "libonig5", "util-linux"];

/** Returns an archive with a stand-in for restic's image, for amd64. The first call builds it. */
export async function resolveResticImage(): Promise<FileDigest> {
  const toolchain = settings({ origin: "build" });
  const { directory } = await resolveArtifact(resticArtifact(), toolchain);
  const digest = createHash("sha256")
    .update(baseLayerRecipe())
    .update(await readFile(import.meta.filename));
  const path = join(toolchain.cache, "test-images", `restic-${digest.digest("hex").slice(0, 12)}.tar`);
  return await cachedFile(path, toolchain, async () => {
    const scratch = `${path}.scratch`;
    await rm(scratch, { recursive: true, force: true });
    try {
      await unpackPackages(resticPackages, join(scratch, "root"), toolchain);
      await copyFile(join(directory, "restic"), join(scratch, "root/usr/bin/restic"));
      const entries = (await entriesOf(join(scratch, "root"))).filter(
        (entry) => entry.kind === "directory" || /^usr\/(bin\/(restic|jq|flock)$|lib\/)/.test(entry.path),
      );
      const layers = [await baseLayer(toolchain), await writeLayer(entries, join(scratch, "restic"))];
      const config = { Env: ["PATH=/usr/bin:/usr/sbin"] };
      await writeArchive({ [resticImage]: composeImage(layers, config, "amd64") }, path);
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  });
}
