import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cacheOrigins, clusterOrigin } from "../../cli/doctor/origins.ts";
import type { StackCluster } from "../../cli/stack/clusters.ts";
import { cachedOrMade } from "../../toolchain/artifact-cache.ts";
import { settings } from "../../toolchain/settings.ts";
import { kubectl } from "../../toolchain/tools.ts";

describe("the origins that keelson doctor shows", () => {
  const cluster = { name: "east" } as StackCluster["cluster"];
  const digests = { "registry.k8s.io/pause:3.10": "0".repeat(64) };

  for (const [title, artifacts, expected] of [
    [
      "official downloads",
      { origin: "upstream", digests },
      /^Artifacts of east: official .*1 pinned by digest$/,
    ],
    [
      "built images, with a note",
      { origin: "build", digests },
      /built from source.*\n.*not the official images/,
    ],
    ["none for an earlier version's state", undefined, /does not record their origin/],
  ] as const) {
    it(`of a cluster are ${title}`, () => {
      assert.match(clusterOrigin({ cluster, artifacts }).join("\n"), expected);
    });
  }

  it("of the cache tell official downloads from builds", async () => {
    const cache = await mkdtemp(join(tmpdir(), "keelson-origins-"));
    try {
      assert.deepEqual(await cacheOrigins(cache), []);
      for (const [version, origin] of [
        ["1.34.3", "upstream"],
        ["1.35.4", "build"],
      ] as const) {
        const toolchain = { ...settings({ cache, env: {} }), origin };
        await cachedOrMade(kubectl(version), toolchain, (draft) => writeFile(join(draft, "kubectl"), origin));
      }
      for (const name of ["runc", "traefik"]) {
        const earlier = join(cache, "artifacts", name, "1.0-linux-amd64-0123456789ab");
        await mkdir(earlier, { recursive: true });
        await writeFile(join(earlier, "record.json"), '{"source":"download","files":[]}');
      }

      assert.deepEqual(await cacheOrigins(cache), [
        "Cached official downloads: kubectl 1.34.3, runc 1.0",
        "Cached builds (from source, conda-forge or PyPI), not official: kubectl 1.35.4, traefik 1.0",
      ]);
    } finally {
      await rm(cache, { recursive: true });
    }
  });
});
