import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { copyFile, mkdir, mkdtemp, readFile, rm, stat } from "node:fs/promises";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { setTimeout as pause } from "node:timers/promises";
import { extraImages } from "../../scripts/local/images.ts";
import type { Artifact, Download } from "../../toolchain/artifact.ts";
import { sha256Of } from "../../toolchain/download.ts";
import { defaultKubernetes, resolveBundle } from "../../toolchain/index.ts";
import { composeImage, type Blob, type Layer } from "../../toolchain/oci.ts";
import { filesToFetch } from "../../toolchain/official.ts";
import { parseName } from "../../toolchain/registry.ts";
import { programsOf } from "../../toolchain/resolve-bundle.ts";
import { resolveArtifact } from "../../toolchain/resolve.ts";
import { settings, type Toolchain } from "../../toolchain/settings.ts";
import { toolArtifact } from "../../toolchain/tools.ts";
import { releaseOf } from "../../toolchain/versions.ts";

interface Options {
  /** What all answers together get, in Mbit/s. */
  readonly megabits: number;
  readonly onProgress: (line: string) => void;
}

/**
 * A server of this computer that is laid out as the official places and registries are, for KEELSON_MIRROR. It serves what
 * the warm cache has, which is about as large as the official files.
 */
export class OfficialPlaces {
  /** By path: a file, or a text. */
  readonly #files = new Map<
    string,
    { readonly path: string } | { readonly text: Buffer; readonly type?: string }
  >();
  /** What an archive holds by now, by its address: several artifacts may come from one. */
  readonly #members = new Map<string, readonly string[]>();
  readonly #directory: string;
  readonly #bytesPerSecond: number;
  #busyUntil = 0;
  readonly #server = createServer((request, response) => {
    void this.#answer(request.url ?? "", response);
  });

  static async open({ megabits, onProgress }: Options): Promise<OfficialPlaces> {
    const places = new OfficialPlaces(await mkdtemp(join(tmpdir(), "keelson-official-")), megabits);
    places.#server.listen(0, "127.0.0.1");
    await once(places.#server, "listening");
    const toolchain = settings({ onProgress, env: { ...process.env, KEELSON_MIRROR: places.url } });
    // What is served comes from the cache, or is built now.
    const local: Toolchain = { ...toolchain, sources: ["cache", "build"] };
    for (const artifact of published()) {
      onProgress(`Laying out ${artifact.name}`);
      const download = artifact.download?.(toolchain.places, artifact.target);
      if (download !== undefined) await places.#publish(artifact, download, local);
    }
    await places.#publishImages();
    return places;
  }

  private constructor(directory: string, megabits: number) {
    this.#directory = directory;
    this.#bytesPerSecond = (megabits * 1e6) / 8;
  }

  get url(): string {
    return `http://127.0.0.1:${String((this.#server.address() as AddressInfo).port)}`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await rm(this.#directory, { recursive: true, force: true });
  }

  async #publish(artifact: Artifact, download: Download, toolchain: Toolchain): Promise<void> {
    const { files } = await resolveArtifact(artifact, toolchain);
    const pathOf = (file: string): string => files[file]?.path ?? "";
    if (download.kind === "files") {
      for (const [file, { url }] of Object.entries(download.files)) this.#add(url, { path: pathOf(file) });
    } else {
      const name = download.kind === "archive" ? download.archive.url : download.image;
      const folder = join(this.#directory, "members", sha256OfText(name));
      for (const [file, member] of Object.entries(download.members)) {
        await mkdir(dirname(join(folder, member)), { recursive: true });
        await copyFile(pathOf(file), join(folder, member));
      }
      const members = [...(this.#members.get(name) ?? []), ...Object.values(download.members)];
      this.#members.set(name, members);
      const archive = `${folder}.tar.gz`;
      execFileSync("tar", ["-C", folder, "-czf", archive, ...members]);
      if (download.kind === "archive") this.#add(download.archive.url, { path: archive });
      else await this.#addImage(download.image, archive);
    }
    for (const { url, checksums } of filesToFetch(download)) {
      const file = this.#files.get(new URL(url).pathname);
      if (file === undefined || !("path" in file)) continue;
      const known = this.#files.get(new URL(checksums).pathname);
      const lines = (known !== undefined && "text" in known ? known.text.toString() : "").split("\n");
      const others = lines.filter((line) => line !== "" && !line.endsWith(`  ${basename(url)}`));
      const text = [...others, `${await sha256Of(file.path)}  ${basename(url)}`].join("\n");
      this.#add(checksums, { text: Buffer.from(text) });
    }
  }

  /** The images of the bundle's archives, each under its repository. */
  async #publishImages(): Promise<void> {
    const bundle = await resolveBundle(defaultKubernetes, { extraImages });
    for (const { kind, path } of bundle.files) {
      if (kind !== "images") continue;
      const layout = join(this.#directory, basename(path));
      await mkdir(layout);
      execFileSync("tar", ["-C", layout, "-xf", join(bundle.directory, path)]);
      const index = JSON.parse(await readFile(join(layout, "index.json"), "utf8")) as Index;
      for (const { digest, mediaType, annotations } of index.manifests) {
        const blob = (name: string): string => join(layout, "blobs/sha256", name.replace("sha256:", ""));
        const text = await readFile(blob(digest));
        const { config, layers } = JSON.parse(text.toString()) as Manifest;
        const { repository, reference } = parseName(annotations["io.containerd.image.name"]);
        for (const name of [reference, digest])
          this.#files.set(`/v2/${repository}/manifests/${name}`, { text, type: mediaType });
        for (const each of [config, ...layers])
          this.#files.set(`/v2/${repository}/blobs/${each.digest}`, { path: blob(each.digest) });
      }
    }
    this.#files.set("/v2/", { text: Buffer.from("{}") });
  }

  async #addImage(name: string, archive: string): Promise<void> {
    const digest = `sha256:${await sha256Of(archive)}`;
    const mediaType = "application/vnd.oci.image.layer.v1.tar+gzip";
    const layer: Layer = {
      digest,
      diffId: digest,
      mediaType,
      size: (await stat(archive)).size,
      from: { path: archive },
    };
    const { manifest, config } = composeImage([layer], {}, "amd64");
    const { repository, reference } = parseName(name);
    for (const each of [reference, manifest.digest])
      this.#files.set(`/v2/${repository}/manifests/${each}`, {
        text: bytesOf(manifest),
        type: manifest.mediaType,
      });
    this.#files.set(`/v2/${repository}/blobs/${config.digest}`, { text: bytesOf(config) });
    this.#files.set(`/v2/${repository}/blobs/${digest}`, { path: archive });
  }

  #add(url: string, file: { readonly path: string } | { readonly text: Buffer }): void {
    this.#files.set(new URL(url).pathname, file);
  }

  async #answer(url: string, response: ServerResponse): Promise<void> {
    const file = this.#files.get(url);
    if (file === undefined) {
      response.writeHead(url === "/" ? 200 : 404).end();
    } else if ("text" in file) {
      response.writeHead(200, { "content-type": file.type ?? "text/plain" }).end(file.text);
    } else {
      response.writeHead(200, { "content-length": (await stat(file.path)).size });
      const source = createReadStream(file.path, { highWaterMark: 64 * 1024 });
      // A client that goes away in the middle is no fault of the server.
      await pipeline(source, (chunks) => this.#inTurn(chunks), response).catch(() => undefined);
    }
  }

  async *#inTurn(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      await this.#takeTurn(chunk.length);
      yield chunk;
    }
  }

  /** All connections share one line. */
  async #takeTurn(bytes: number): Promise<void> {
    const now = performance.now();
    this.#busyUntil = Math.max(now, this.#busyUntil) + (bytes / this.#bytesPerSecond) * 1000;
    // A timer is late by a millisecond or two, which is made up for by the next ones.
    if (this.#busyUntil - now > 20) await pause(this.#busyUntil - now);
  }
}

interface Index {
  readonly manifests: readonly {
    readonly digest: string;
    readonly mediaType: string;
    readonly annotations: Readonly<Record<"io.containerd.image.name", string>>;
  }[];
}

interface Manifest {
  readonly config: { readonly digest: string };
  readonly layers: readonly { readonly digest: string }[];
}

/** What `npm start` downloads as files; programs of images come in their images. */
function published(): readonly Artifact[] {
  const release = releaseOf(defaultKubernetes);
  const programs = programsOf(release).map(({ artifact }) => artifact);
  const tools = [toolArtifact("pulumi"), toolArtifact("pulumi-language-nodejs")];
  return [...new Map([...programs, ...tools].map((artifact) => [artifact.name, artifact])).values()];
}

function sha256OfText(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

function bytesOf({ from }: Blob): Buffer {
  return "bytes" in from ? from.bytes : Buffer.alloc(0);
}
