import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ProblemsError } from "../../internal/errors.ts";
import { collectPins } from "../../scripts/pins/collect-pins.ts";
import { type Pins, readPins, writePins } from "../../internal/toolchain/pins.ts";
import { settings } from "../../internal/toolchain/settings.ts";
import { defaultKubernetes, kubernetesVersions } from "../../internal/toolchain/versions.ts";
import { placeholder, placeholders } from "../support/upstream/content.ts";
import { Upstream } from "../support/upstream/upstream.ts";

describe("Pinning the digests of official artifacts", () => {
  const unpublished = new Set<string>();
  const kubelet = (version: string, arch: string): string =>
    `https://dl.k8s.io/release/v${version}/bin/linux/${arch}/kubelet`;
  let folder: string;
  let upstream: Upstream;

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-pin-"));
    const binaries = { ...placeholders, hasKubernetes: (version: string) => !unpublished.has(version) };
    upstream = await Upstream.start({ binaries, folder });
  });
  afterEach(() => {
    unpublished.clear();
  });
  after(async () => {
    await upstream.close();
    await rm(folder, { recursive: true });
  });

  const collect = (pins: Pins): Promise<Pins> =>
    collectPins(settings({ cache: join(folder, "cache"), env: { KEELSON_MIRROR: upstream.url }, pins }));

  it("covers every listed version and both architectures, under the official names", async () => {
    const pins = await collect(new Map());

    for (const kubernetes of kubernetesVersions) {
      for (const arch of ["amd64", "arm64"] as const) {
        const { sha256 } = placeholder({ name: "kubelet", kubernetes, target: { os: "linux", arch } });
        assert.equal(pins.get(kubelet(kubernetes, arch)), sha256);
      }
      assert.ok(pins.has(`registry.k8s.io/kube-proxy:v${kubernetes}`));
    }
    const text = writePins(pins);
    for (const name of [
      /pulumi-v.*-darwin-arm64/,
      /calico\/cni:/,
      /metallb\/speaker:/,
      /restic:/,
      /sops-v.*darwin/,
    ])
      assert.match(text, name);
    assert.doesNotMatch(text, /postgresql/);
    assert.ok(!text.includes(upstream.url));
    assert.deepEqual(readPins(text), new Map([...pins].sort()));
    assert.ok(upstream.requests.every(({ kind }) => kind !== "file" && kind !== "blob"));
  });

  it("reports everything that is missing or has changed in one error", async () => {
    const missing = kubernetesVersions.find((version) => version !== defaultKubernetes)!;
    const changed = kubelet(defaultKubernetes, "arm64");
    unpublished.add(missing);

    await assert.rejects(collect(new Map([[changed, "0".repeat(64)]])), (error) => {
      assert.ok(error instanceof ProblemsError);
      const codes = new Map(error.problems.map(({ where, code }) => [where, code]));
      assert.equal(codes.get(changed), "KEELSON_CHECKSUM_MISMATCH");
      assert.equal(codes.get(kubelet(missing, "amd64")), "KEELSON_DOWNLOAD_FAILED");
      assert.equal(codes.get(`registry.k8s.io/kube-apiserver:v${missing}`), "KEELSON_DOWNLOAD_FAILED");
      return true;
    });
  });
});
