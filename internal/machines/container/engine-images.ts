// The user's own images, in the container engine on this computer.
import { join } from "node:path";
import { KeelsonError, messageOf } from "../../errors.ts";
import type { Image } from "../../toolchain/oci.ts";
import { withTemporaryFolder } from "../../toolchain/with-temporary-folder.ts";
import { shortId } from "../folders.ts";
import { type Engine, engines, runEngine } from "./engine.ts";
import { readSavedImage } from "./saved-image.ts";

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
  const fix = `Check that the engine is running, and build or pull the image first, for example with \`docker build --tag ${image} .\``;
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
    await runEngine(each, "reach it", ["ps", "--quiet"]);
    return each;
  });
  // With Docker's containerd image store, --iidfile can hold a digest that no other command accepts.
  const tag = `localhost/keelson-build:${shortId(`${context} ${dockerfile ?? ""}`)}`;
  const file = dockerfile === undefined ? [] : [`--file=${dockerfile}`];
  const fix = `Correct the Dockerfile or the sources. \`${engine} build ${context}\` shows the whole output`;
  await runEngine(engine, purpose, ["build", `--tag=${tag}`, ...file, context], { fix });
  return await inspectImage(engine, tag);
}

/** Exports an image from its engine for the duration of `work`. Its layers are separate blobs, so that some can be skipped. */
export async function withExportedImage<T>(
  { engine, id }: EngineImage,
  signal: AbortSignal,
  work: (image: Image) => Promise<T>,
): Promise<T> {
  return await withTemporaryFolder("image", async (folder) => {
    const archive = join(folder, "image.tar");
    // Docker's containerd image store refuses a bare ID, and Docker from a snap cannot see the temporary folder.
    await runEngine(engine, "export the image", ["save", `sha256:${id}`], { signal, outputFile: archive });
    return await work(await readSavedImage(archive));
  });
}

async function inFirstEngine<T>(
  purpose: string,
  fix: string,
  work: (engine: Engine) => Promise<T>,
): Promise<T> {
  const failures: string[] = [];
  const named = engines.filter((engine) => engine === process.env["KEELSON_MACHINE_DRIVER"]);
  for (const engine of named.length > 0 ? named : engines) {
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
