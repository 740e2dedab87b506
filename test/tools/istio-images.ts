import { createHash } from "node:crypto";
import { readFile, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { addOnImages } from "../../internal/toolchain/add-on-images.generated.ts";
import { cachedFile } from "../../internal/toolchain/cached-file.ts";
import { recipeDigest } from "../../internal/toolchain/go-module.ts";
import { composeImage, type ImageConfig, writeArchive, writeLayer } from "../../internal/toolchain/oci.ts";
import { artifactOf } from "../../internal/toolchain/pinned-image.ts";
import { resolveArtifact } from "../../internal/toolchain/resolve.ts";
import { settings, type Toolchain } from "../../internal/toolchain/settings.ts";
import { baseLayer, baseLayerRecipe } from "../../internal/toolchain/source-build/base-layer.ts";
import type { TarEntry } from "../../internal/toolchain/tar.ts";
import type { FileDigest } from "../../internal/toolchain/verify.ts";
import { entriesOf, unpackPackages } from "./image-files.ts";
import { istioArtifact, istioSource } from "./istio.ts";

/** The chart values that select the built images. */
export const istioImages = { hub: "keelson.dev/istio", tag: istioArtifact().version };

/** An image with Node, for the apps in the mesh. */
export const nodeImage = "keelson.dev/node:24";

const envoyArtifact = artifactOf("envoy", addOnImages.envoy);

/**
 * Returns an archive with Istio's images and `nodeImage`, for `ctr images import`. The first call builds it for amd64.
 * The proxy is upstream's Envoy, which lacks Istio's own filters.
 */
export async function resolveIstioImages(): Promise<FileDigest> {
  const toolchain = settings({ origin: "build" });
  const recipes = await Promise.all([istioArtifact(), envoyArtifact].map((each) => recipeDigest(each)));
  const digest = createHash("sha256")
    .update([baseLayerRecipe(), process.version, ...recipes].join())
    .update(await readFile(import.meta.filename));
  const path = join(toolchain.cache, "test-images", `istio-${digest.digest("hex").slice(0, 12)}.tar`);
  return await cachedFile(path, toolchain, async () => {
    const scratch = `${path}.scratch`;
    await rm(scratch, { recursive: true, force: true });
    try {
      await writeImages(path, scratch, toolchain);
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  });
}

// Without CLOUD_PLATFORM, the agent probes the metadata addresses of the clouds.
const Env = ["PATH=/usr/local/bin:/usr/sbin:/usr/bin", "CLOUD_PLATFORM=none"];

async function writeImages(path: string, scratch: string, toolchain: Toolchain): Promise<void> {
  const istio = (await resolveArtifact(istioArtifact(), toolchain)).directory;
  const envoy = (await resolveArtifact(envoyArtifact, toolchain)).directory;
  const root = join(scratch, "root");
  await unpackPackages(["libgcc-s1", "libstdc++6"], root, toolchain);
  const base = [await baseLayer(toolchain), await writeLayer(await entriesOf(root), join(scratch, "libs"))];
  const imageOf = async (name: string, files: Readonly<Record<string, string>>, config: ImageConfig) => {
    const entries = await Promise.all(Object.entries(files).map(([to, from]) => fileEntry(to, from)));
    const layers = [...base, await writeLayer(entries, join(scratch, name))];
    const image = composeImage(layers, { Env, WorkingDir: "/", ...config }, "amd64");
    return { [name === "node" ? nodeImage : `${istioImages.hub}/${name}:${istioImages.tag}`]: image };
  };
  const proxy = {
    "usr/local/bin/pilot-agent": join(istio, "pilot-agent"),
    "usr/local/bin/envoy": join(envoy, "envoy"),
    "var/lib/istio/envoy/envoy_bootstrap_tmpl.json": join(
      await istioSource(),
      "tools/packaging/common/envoy_bootstrap.json",
    ),
  };
  const cni = {
    "usr/local/bin/install-cni": join(istio, "install-cni"),
    "opt/cni/bin/istio-cni": join(istio, "istio-cni"),
  };
  const pilot = { "usr/local/bin/pilot-discovery": join(istio, "pilot-discovery") };
  const images = {
    ...(await imageOf("pilot", pilot, { User: "1337:1337", Entrypoint: ["pilot-discovery"] })),
    ...(await imageOf("proxyv2", proxy, { Entrypoint: ["pilot-agent"] })),
    ...(await imageOf("install-cni", cni, { Cmd: ["install-cni"] })),
    ...(await imageOf("node", { "usr/local/bin/node": process.execPath }, { User: "1000" })),
  };
  await writeArchive(images, path);
}

async function fileEntry(path: string, from: string): Promise<TarEntry> {
  return { kind: "file", path, from, size: (await stat(from)).size, mode: 0o755 };
}
