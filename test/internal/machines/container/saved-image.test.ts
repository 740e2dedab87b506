import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { readSavedImage } from "../../../../internal/machines/container/saved-image.ts";
import { bytesBlob, readBlob } from "../../../../internal/toolchain/oci.ts";
import { tar, type TarEntry } from "../../../../internal/toolchain/tar.ts";

describe("readSavedImage", () => {
  const layer = Buffer.from("the files of a layer");
  const packed = gzipSync(layer);
  const digestOf = (bytes: Buffer): string => bytesBlob("", bytes).digest;
  const file = (path: string, content: Buffer): TarEntry => ({ kind: "bytes", path, content });
  const json = (path: string, value: unknown): TarEntry => file(path, Buffer.from(JSON.stringify(value)));
  const blobPath = `blobs/${digestOf(packed).replace(":", "/")}`;
  const stores = {
    "Docker's classic store, which links a repeated layer": {
      entries: [file("a/layer.tar", layer), { kind: "link", path: "b/layer.tar", target: "../a/layer.tar" }],
      Layers: ["a/layer.tar", "b/layer.tar"],
      expected: [layer, "application/vnd.oci.image.layer.v1.tar"],
    },
    "Docker's containerd store, which compresses layers": {
      entries: [file(blobPath, packed)],
      Layers: [blobPath, blobPath],
      expected: [packed, "application/vnd.oci.image.layer.v1.tar+gzip"],
    },
  } as const;

  for (const [store, { entries, Layers, expected }] of Object.entries(stores)) {
    it(`reads the layout of ${store}`, async () => {
      const folder = await mkdtemp(join(tmpdir(), "keelson-saved-"));
      const config = json("config.json", { rootfs: { diff_ids: [digestOf(layer), digestOf(layer)] } });
      await writeFile(
        join(folder, "image.tar"),
        tar([...entries, config, json("manifest.json", [{ Config: "config.json", Layers }])]),
      );

      const { layers } = await readSavedImage(join(folder, "image.tar"));
      // Reading a layer verifies its digest.
      const found = await Promise.all(
        layers.map(async (each) => [await buffer(readBlob(each)), each.mediaType]),
      );
      await rm(folder, { recursive: true });

      assert.deepEqual(found, [expected, expected]);
    });
  }
});
