import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { createAirGapBundle } from "../../../internal/toolchain/air-gap/create.ts";
import type { Bundle } from "../../../internal/toolchain/bundle/bundle.ts";
import { Bundles } from "../../../internal/toolchain/bundle/bundles.ts";
import { defaultKubernetes } from "../../../internal/toolchain/versions.ts";
import { SampleBundles } from "../../support/air-gap/sample-bundle.ts";
import { placeholders } from "../../support/upstream/content.ts";
import { Upstream } from "../../support/upstream/upstream.ts";

describe("An air-gap bundle of official releases", () => {
  const samples = SampleBundles.use();
  let upstream: Upstream;

  before(async () => {
    upstream = await Upstream.start({ binaries: placeholders, folder: samples.newPath("packed") });
  });
  after(() => upstream.close());

  it("gives a host the files and digests that it would download, so a cluster can change between the two", async () => {
    const [path, extraImages] = [samples.newPath("edge.tar"), ["traefik"] as const];
    const online = {
      cache: samples.newPath("cache"),
      mirror: upstream.url,
      sources: ["cache", "download"],
      pins: new Map(),
    } as const;
    const order = {
      stack: "shop/prod",
      clusters: [{ name: "edge", kubernetes: defaultKubernetes, extraImages }],
      kubernetes: [],
      architectures: ["arm64"],
      images: [],
      tools: { entries: [], versions: {} },
      project: { entries: [], root: "/shop", directory: "/shop", workingDirectory: "/shop" },
    } as const;
    await createAirGapBundle({ path, key: samples.keys.key }, order, online);
    const host = {
      arch: "arm64",
      role: "controlPlane",
      installedOrigin: () => Promise.resolve(undefined),
    } as const;
    const [connected, offline] = [
      new Bundles({ ...online, extraImages }),
      new Bundles({ ...online, cache: samples.newPath("cache"), extraImages }),
    ];
    const expected = await contentsOf(
      await connected.get(defaultKubernetes, { cluster: { name: "edge" }, host }),
    );
    upstream.requests.length = 0;

    const artifacts = { bundle: { file: path, publicKey: samples.keys.publicKey } };
    const bundle = await offline.get(defaultKubernetes, { cluster: { name: "edge", artifacts }, host });

    assert.deepEqual(await contentsOf(bundle), expected);
    assert.deepEqual([bundle.origin, offline.used], ["upstream", connected.used]);
    assert.deepEqual([upstream.requests, bundle.files.filter((file) => file.upstream)], [[], []]);
  });
});

/** The name of each file, the digest that hosts know it by, and its bytes. */
async function contentsOf({ files, directory, prepare }: Bundle): Promise<readonly unknown[]> {
  await prepare!(files);
  return await Promise.all(
    files.map(async ({ name, sha256, path }) => [name, sha256, await readFile(join(directory, path))]),
  );
}
