import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { copyFile, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { AirGapSettings } from "../../../../clusters/settings/artifacts.ts";
import { defaultVersionIn, hostContents } from "../../../../internal/toolchain/air-gap/host-bundle.ts";
import { Layout, type Manifest } from "../../../../internal/toolchain/air-gap/layout.ts";
import { openTrusted } from "../../../../internal/toolchain/air-gap/trust.ts";
import type { Arch } from "../../../../internal/toolchain/artifact.ts";
import type { Bundle } from "../../../../internal/toolchain/bundle/bundle.ts";
import { Bundles, type BundlesOptions } from "../../../../internal/toolchain/bundle/bundles.ts";
import { defaultKubernetes, releaseOf } from "../../../../internal/toolchain/versions.ts";
import { textImages } from "../../../support/air-gap/image-server.ts";
import { SampleBundles, sampleImage, withHosts } from "../../../support/air-gap/sample-bundle.ts";

describe("the files of a host in an air-gap bundle", () => {
  const samples = SampleBundles.use();
  let source: AirGapSettings & { digest: string };
  let pinned: string;

  before(async () => {
    pinned = `docker.io/library/db@${await samples.server.publish("library/db:1", textImages("db"))}`;
    const names = [sampleImage, `db:1@${pinned.split("@")[1]!}`];
    const images = names.map((image) => ({ image, where: "test" }));
    source = await samples.create({ ...withHosts, architectures: ["amd64", "arm64"], images });
    samples.server.requests.length = 0;
  });

  /** A computer with an empty cache that could download if it wanted to. */
  function computer(options: BundlesOptions = {}): Bundles {
    return new Bundles({ cache: samples.newPath("cache"), mirror: samples.server.url, env: {}, ...options });
  }

  function get(
    bundles: Bundles,
    bundle = source as AirGapSettings,
    arch: Arch = "amd64",
    version = defaultKubernetes,
  ): Promise<Bundle> {
    const host = { arch, role: "worker", installedOrigin: () => Promise.resolve(undefined) } as const;
    return bundles.get(version, { cluster: { name: "edge", artifacts: { bundle } }, host });
  }

  const imagesOf = ({ files }: Bundle): readonly string[] => files.flatMap(({ images = [] }) => images);

  async function prepared(bundle: Bundle, name: string): Promise<string> {
    const [file] = await bundle.prepare!(bundle.files.filter((each) => each.name === name));
    return join(bundle.directory, file!.path);
  }

  it("may have another recipe or patch, but not another minor of a binary or an image", async () => {
    const airGap = await openTrusted(source);
    const wanted = { release: releaseOf(defaultKubernetes), arch: "amd64", extraImages: [] } as const;
    const changed = (from: RegExp, to: string) => {
      const contents = JSON.parse(
        JSON.stringify(airGap.contents).replace(from, to),
      ) as typeof airGap.contents;
      return hostContents({ ...airGap, contents }, wanted);
    };

    assert.equal(changed(/"revision":"[^"]*"/g, '"revision":"other"').revision, "other");
    assert.match(JSON.stringify(changed(/(?<=flannel:v\d+\.\d+\.)\d+/g, "0")), /flannel:v\d+\.\d+\.0"/);
    assert.throws(() => changed(/flannel:v[\d.]+/g, "flannel:v0.1.0"), /other binaries and images/);
    assert.throws(() => changed(/(?<="name":"runc"[^}]*"version":")[\d.]+/g, "0.1"), /other binaries/);
  });

  it("are refused if they are older than the cluster's minimum", async () => {
    const host = {
      arch: "amd64",
      role: "worker",
      installedOrigin: () => Promise.resolve(undefined),
    } as const;
    const artifacts = { bundle: source, minVersions: { runc: "1.4.99" } };

    await assert.rejects(computer().get(defaultKubernetes, { cluster: { name: "edge", artifacts }, host }), {
      message: /it has runc [\d.]+, but artifacts\.minVersions\.runc is 1\.4\.99$/,
      fix: "Create it again from this program",
    });
  });

  it("are collected in the highest version that one of the clusters asks for", async () => {
    const clusters = ["1.4.100", "1.4.99"].map((runc) => ({
      ...withHosts.clusters[0]!,
      artifacts: { minVersions: { runc } },
    }));

    await assert.rejects(samples.create({ clusters }), /artifacts\.minVersions\.runc is 1\.4\.100$/);
  });

  for (const arch of ["amd64", "arm64"] as const) {
    it(`are those for ${arch}, and nothing is downloaded by this computer or the host`, async () => {
      const bundle = await get(computer(), source, arch);

      assert.equal(await readFile(await prepared(bundle, "kubelet"), "utf8"), `kubelet for ${arch}`);
      for (const [name, text] of [
        [sampleImage, "web 1"],
        [pinned, "db"],
      ] as const) {
        const archive = await Layout.open(await prepared(bundle, name));
        const [manifest] = (JSON.parse((await archive.file("index.json")).toString()) as Manifest).manifests!;
        assert.equal(manifest!.annotations!["io.containerd.image.name"], name);
        assert.equal(
          (await archive.image(manifest!)).layers[0]!.digest,
          textImages(text)[arch].layers[0]!.digest,
        );
      }
      assert.deepEqual([samples.server.requests, bundle.files.filter(({ upstream }) => upstream)], [[], []]);
    });
  }

  it("have the digests that the hosts of a connected cluster know them by", async () => {
    const [bundles, cache] = [computer({ extraImages: ["demo"] }), join(samples.folder, "cache")];
    const connected = new Bundles({ cache, sources: ["cache"], origin: "build", extraImages: ["demo"] });
    const host = {
      arch: "amd64",
      role: "controlPlane",
      installedOrigin: () => Promise.resolve(undefined),
    } as const;
    const sums = (files: Bundle["files"]): readonly string[] =>
      files.map(({ name, sha256 }) => `${name} ${sha256}`);

    const bundle = await get(bundles, { ...source, preloadImages: false });

    const expected = sums(
      (await connected.get(defaultKubernetes, { cluster: { name: "edge" }, host })).files,
    );
    assert.deepEqual([sums(bundle.files), sums(await bundle.prepare!(bundle.files))], [expected, expected]);
    assert.deepEqual(bundles.used, connected.used);
  });

  it("include an extra image only for a cluster that asks for it", async () => {
    assert.ok(imagesOf(await get(computer({ extraImages: ["demo"] }))).includes("keelson.dev/demo:1"));
    assert.ok(!imagesOf(await get(computer())).includes("keelson.dev/demo:1"));
  });

  it("are refused if the bundle lacks the version or an add-on's image", async () => {
    await assert.rejects(
      get(computer(), source, "amd64", "1.36.3"),
      /does not have Kubernetes 1.36.3 for amd64, only/,
    );
    await assert.rejects(get(computer({ extraImages: ["traefik"] })), /does not have the images \S+traefik/);
  });

  it("are refused if the file has changed since this computer verified it", async () => {
    const copy = { ...source, file: samples.newPath("copy.tar") };
    const cache = samples.newPath("cache");
    await copyFile(source.file, copy.file);
    const earlier = await get(computer({ cache }), copy);

    await writeFile(
      copy.file,
      (await readFile(copy.file, "latin1")).replace("kubelet for amd64", "kubelet for amd65"),
      "latin1",
    );

    await assert.rejects(get(computer({ cache }), copy), /does not match its digest/);
    await assert.rejects(prepared(earlier, "kubelet"), { code: "KEELSON_CHECKSUM_MISMATCH" });
    assert.ok(
      !existsSync(join(earlier.directory, earlier.files.find(({ name }) => name === "kubelet")!.path)),
    );
    const { digest: _digest, ...withoutPulumi } = copy;
    const outline = computer().get(defaultKubernetes, {
      cluster: { name: "edge", artifacts: { bundle: withoutPulumi } },
    });
    await assert.rejects(outline, /does not match its digest/);
  });

  it("are described by the stack's record, but not installed, once another bundle has replaced the file", async () => {
    const first = computer();
    const installed = await get(first, { ...source, preloadImages: false });
    const replaced = { ...source, file: (await samples.create()).file };

    const described = await get(computer({ recorded: first.used }), replaced);

    const sums = ({ files }: Bundle) =>
      files.filter(({ role }) => role === "node").map(({ sha256 }) => sha256);
    assert.deepEqual(sums(described), sums(installed));
    await assert.rejects(
      prepared(described, "kubelet"),
      /its digest is sha256:\w+, but sha256:\w+ is expected/,
    );
    await assert.rejects(get(computer(), replaced), /is expected/);
  });

  it("come from where a tag points now, not from an earlier pull", async () => {
    await samples.server.publish("shop/moving:1", textImages("before"));
    const images = [{ image: "registry.example.org/shop/moving:1", where: "test" }];
    const before = await samples.create({ images });

    await samples.server.publish("shop/moving:1", textImages("after"));

    const { images: roots } = await openTrusted(await samples.create({ images }));
    assert.notEqual(
      (await openTrusted(before)).images.get(images[0]!.image)!.digest,
      textImages("after").amd64.manifest.digest,
    );
    assert.equal(roots.get(images[0]!.image)!.digest, textImages("after").amd64.manifest.digest);
  });

  it("cannot be collected if images cannot be pulled, which are all named", async () => {
    await samples.server.publish("shop/arm:1", { arm64: textImages("arm").arm64 });
    const images = ["arm", "typo"].map((name) => ({
      image: `registry.example.org/shop/${name}:1`,
      where: `Job/${name}`,
    }));

    await assert.rejects(
      samples.create({ images }),
      /2 problems\n- Job\/arm: .*not published for linux\/amd64.*- Job\/typo: .*404/s,
    );
  });
});

describe("the default version of an air-gap bundle with several", () => {
  const hosts = ["1.34.7", "1.36.8", "1.35.12"].map((kubernetes) => ({ kubernetes }));

  for (const [title, recorded, expected] of [
    ["is the one that it records", { defaultKubernetes: "1.36.8" }, "1.36.8"],
    ["is that of 0.4.0 if it records none", {}, "1.35.12"],
    ["is its first if it lacks the recorded one", { defaultKubernetes: "1.37.0" }, "1.34.7"],
  ] as const) {
    it(title, () => {
      assert.equal(defaultVersionIn({ hosts, ...recorded } as never), expected);
    });
  }
});
