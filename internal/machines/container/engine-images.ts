// The user's own images, in the container engine on this computer.
import { mkdir, mkdtemp, open, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KeelsonError, messageOf } from "../../errors.ts";
import { type Blob, bytesBlob, descriptor, type Image, jsonBlob, mediaTypes } from "../../toolchain/oci.ts";
import { runLocal } from "../command.ts";
import { shortId } from "../folders.ts";
import { type Engine, runEngine } from "./engine.ts";

/** An image that an engine has. */
export interface EngineImage {
  readonly engine: Engine;
  /** 64 hex digits. */
  readonly id: string;
}

/**
 * Finds an image in the first engine that has it.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if none has it
 */
export function findImage(image: string): Promise<EngineImage> {
  const fix = `Build or pull it first, for example with \`docker build --tag ${image} .\``;
  return inFirstEngine(`find image "${image}"`, fix, (engine) => inspectImage(engine, image));
}

/**
 * Builds an image in the first engine that responds. Its tag is keelson's own, and every run builds again, so a preview
 * changes nothing that a later run acts on.
 *
 * @throws KeelsonError KEELSON_MACHINE_FAILED with the end of the build's output
 */
export async function buildImage(context: string, dockerfile: string | undefined): Promise<EngineImage> {
  const purpose = `build the image in "${context}"`;
  const engine = await inFirstEngine(purpose, "Install and start Docker or Podman", async (each) => {
    await runEngine(each, "reach it", ["version"]);
    return each;
  });
  // With Docker's containerd image store, --iidfile can hold a digest that no other command accepts.
  const tag = `localhost/keelson-build:${shortId(`${context} ${dockerfile ?? ""}`)}`;
  const file = dockerfile === undefined ? [] : [`--file=${dockerfile}`];
  const fix = `Correct the Dockerfile or the sources. \`${engine} build ${context}\` shows the whole output`;
  await runEngine(engine, purpose, ["build", `--tag=${tag}`, ...file, context], { fix });
  return await inspectImage(engine, tag);
}

/** Exports an image from its engine for the duration of `work`. Its layers are separate files, so that some can be skipped. */
export async function withExportedImage<T>(
  { engine, id }: EngineImage,
  signal: AbortSignal,
  work: (image: Image) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), "keelson-image-"));
  try {
    const [archive, files] = [join(folder, "image.tar"), join(folder, "files")];
    await runEngine(engine, "export the image", ["save", `--output=${archive}`, id], { signal });
    await mkdir(files);
    await runLocal("tar", ["-xf", archive, "-C", files], { signal, purpose: "unpack the exported image" });
    return await work(await readImage(files));
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Reads the format of `docker save`, which both engines write. */
async function readImage(folder: string): Promise<Image> {
  const [{ Config, Layers }] = JSON.parse(await readFile(join(folder, "manifest.json"), "utf8")) as [
    { readonly Config: string; readonly Layers: readonly string[] },
  ];
  const bytes = await readFile(join(folder, Config));
  const { rootfs } = JSON.parse(bytes.toString()) as {
    readonly rootfs: { readonly diff_ids: readonly string[] };
  };
  const config = bytesBlob(mediaTypes.config, bytes);
  const layers = await Promise.all(
    Layers.map((path, index) => readLayer(join(folder, path), rootfs.diff_ids[index] ?? "")),
  );
  const manifest = {
    schemaVersion: 2,
    mediaType: mediaTypes.manifest,
    config: descriptor(config),
    layers: layers.map(descriptor),
  };
  return { manifest: jsonBlob(mediaTypes.manifest, manifest), config, layers };
}

/** Docker's containerd image store exports layers compressed, in files that are named by their digests. */
async function readLayer(path: string, diffId: string): Promise<Blob> {
  const file = await open(path);
  try {
    const magic = (await file.read(Buffer.alloc(4), 0, 4, 0)).buffer.toString("hex");
    const compression = magic.startsWith("1f8b") ? "+gzip" : magic === "28b52ffd" ? "+zstd" : "";
    const digest = compression === "" ? diffId : `sha256:${path.slice(-64)}`;
    const { size } = await file.stat();
    return {
      digest,
      mediaType: `application/vnd.oci.image.layer.v1.tar${compression}`,
      size,
      from: { path },
    };
  } finally {
    await file.close();
  }
}

async function inFirstEngine<T>(
  purpose: string,
  fix: string,
  work: (engine: Engine) => Promise<T>,
): Promise<T> {
  const failures: string[] = [];
  const prefersPodman = process.env["KEELSON_MACHINE_DRIVER"] === "podman";
  for (const engine of prefersPodman ? (["podman", "docker"] as const) : (["docker", "podman"] as const)) {
    try {
      return await work(engine);
    } catch (error) {
      if (!KeelsonError.is(error)) throw error;
      failures.push(`${engine}: ${messageOf(error).split("\n").at(-1) ?? ""}`);
    }
  }
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot ${purpose}:\n${failures.join("\n")}`, { fix });
}

async function inspectImage(engine: Engine, image: string): Promise<EngineImage> {
  const id = await runEngine(engine, "inspect the image", [
    "image",
    "inspect",
    "--format={{.Id}}",
    "--",
    image,
  ]);
  return { engine, id: id.trim().replace(/^sha256:/, "") };
}
