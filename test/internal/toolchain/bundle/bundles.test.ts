import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BundleFactories } from "../../../../internal/toolchain/bundle/entry.ts";
import type { BundleRequest } from "../../../../internal/toolchain/bundle/bundle.ts";
import { Bundles, type BundlesOptions } from "../../../../internal/toolchain/bundle/bundles.ts";
import { Downloader } from "../../../../internal/toolchain/download/downloader.ts";
import { composeImage } from "../../../../internal/toolchain/oci.ts";
import { resolveArtifact } from "../../../../internal/toolchain/resolve.ts";
import type { Origin } from "../../../../internal/toolchain/settings.ts";
import { defaultKubernetes, versions } from "../../../../internal/toolchain/versions.ts";
import { placeholders } from "../../../support/upstream/content.ts";
import { Upstream } from "../../../support/upstream/upstream.ts";
import { sha256 } from "../support/file-server.ts";

describe("the bundles of a cluster", () => {
  const nowhere = "http://127.0.0.1:1";
  let directory: string;
  let upstream: Upstream;
  let built: string[];
  let caches = 0;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), "keelson-bundles-"));
    upstream = await Upstream.start({ binaries: placeholders, folder: join(directory, "packed") });
  });
  after(async () => {
    await upstream.close();
    await rm(directory, { recursive: true });
  });
  beforeEach(() => {
    built = [];
    upstream.requests.length = 0;
  });

  const fakeBuilds: BundleFactories = {
    program: (artifact, toolchain) =>
      resolveArtifact(artifact, toolchain, {
        download: () => Promise.reject(new Error("nothing is to be downloaded")),
        build: async ({ name, files }, output) => {
          built.push(name);
          for (const file of files) await writeFile(join(output, file), `${file} of ${toolchain.cache}`);
        },
      }),
    image: ({ config }, { arch }) => Promise.resolve(composeImage([], config, arch)),
  };

  /** A computer with an empty cache and no Go. */
  function computer(mirror: string, options: BundlesOptions = {}, makers?: BundleFactories): Bundles {
    const cache = join(directory, `cache-${(caches += 1)}`);
    const env = {
      KEELSON_MIRROR: mirror,
      PATH: mirror === nowhere ? "" : process.env["PATH"],
    };
    return new Bundles(
      { cache, env, pins: new Map(), downloader: new Downloader({ env, pause: 1 }), ...options },
      makers,
    );
  }

  function request(arch: "amd64" | "arm64", installed?: Origin, origin?: Origin): BundleRequest {
    const host = { arch, role: "worker", installedOrigin: () => Promise.resolve(installed) } as const;
    return { cluster: { name: "edge", ...(origin && { artifacts: { origin } }) }, host };
  }

  for (const [client, host] of [
    ["arm64", "amd64"],
    ["x64", "arm64"],
  ] as const) {
    it(`are for the ${host} host on an ${client} computer, from checksums and manifests alone`, async () => {
      const real = Object.getOwnPropertyDescriptor(process, "arch")!;
      Object.defineProperty(process, "arch", { value: client });

      const bundle = await computer(upstream.url)
        .get(defaultKubernetes, request(host))
        .finally(() => Object.defineProperty(process, "arch", real));

      const urls = bundle.files.flatMap(({ upstream: from }) => (from && "url" in from ? [from.url] : []));
      assert.deepEqual([bundle.origin, bundle.arch], ["upstream", host]);
      assert.ok(urls.length > 10 && urls.every((url) => url.includes(host)), urls.join("\n"));
      assert.ok(bundle.files.every((file) => file.upstream !== undefined));
      assert.deepEqual(
        upstream.requests.filter(({ kind }) => kind === "file" || kind === "blob"),
        [],
      );
    });
  }

  it("are the same on a computer with an empty cache, which asks nobody, once they are recorded", async () => {
    const first = computer(upstream.url);
    const { digest } = await first.get(defaultKubernetes, request("amd64"));
    upstream.requests.length = 0;

    const again = await computer(upstream.url, { recorded: first.used }).get(
      defaultKubernetes,
      request("amd64"),
    );

    assert.equal(again.digest, digest);
    assert.deepEqual(upstream.requests, []);
  });

  it("name the downloaded release of a binary that is extracted from an image", async () => {
    const bundle = await computer(upstream.url).get(defaultKubernetes, request("amd64"));

    assert.equal(bundle.files.find(({ name }) => name === "calico")?.version, versions.calico);
  });

  for (const [title, minVersions, expected] of [
    ["the shipped runtime by default", {}, [versions.containerd, versions.runc]],
    [
      "the later patches that a cluster asks for",
      { containerd: "2.3.100", runc: "1.4.99" },
      ["2.3.100", "1.4.99"],
    ],
    [
      "the shipped runtime if the minimum is older",
      { containerd: "2.3.1", runc: "1.3.99" },
      [versions.containerd, versions.runc],
    ],
  ] as const) {
    it(`have ${title}`, async () => {
      const cluster = { name: "edge", artifacts: { minVersions } };

      const bundle = await computer(upstream.url).get(defaultKubernetes, { ...request("amd64"), cluster });
      const runtime = bundle.files.filter(({ name }) => name === "containerd" || name === "runc");
      await bundle.prepare!(runtime);

      assert.deepEqual(
        runtime.map(({ version }) => version),
        expected,
      );
      const asked = JSON.stringify(upstream.requests);
      assert.ok(asked.includes(`/containerd-static-${expected[0]}-linux-amd64.tar.gz"`), asked);
      assert.ok(asked.includes(`/v${expected[1]}/runc.amd64"`), asked);
    });
  }

  it("are not built if the cluster's minimum is later than what can be built", async () => {
    const artifacts = { origin: "build", minVersions: { containerd: "2.3.100" } } as const;

    const bundle = computer(nowhere, {}, fakeBuilds).get(defaultKubernetes, {
      ...request("amd64"),
      cluster: { name: "edge", artifacts },
    });

    await assert.rejects(bundle, {
      message: /can build only containerd [\d.]+, but artifacts\.minVersions\.containerd is 2\.3\.100$/,
      fix: /artifacts\.origin to "upstream"/,
    });
    assert.deepEqual(built, []);
  });

  it("download only the files that are prepared, and tell their content's digest", async () => {
    const bundle = await computer(upstream.url).get(defaultKubernetes, request("arm64"));
    const wanted = bundle.files.filter(({ name }) => ["ctr", "calico", "pause"].includes(name));

    const prepared = await bundle.prepare!(wanted);

    assert.equal(prepared.length, 3);
    for (const file of prepared)
      assert.equal(sha256(await readFile(join(bundle.directory, file.path))), file.sha256);
    assert.ok(!upstream.requests.some(({ kind, path }) => kind === "file" && path.includes("kubelet")));
  });

  it("are built, and say so, where upstream is unreachable", async () => {
    const said: string[] = [];
    const bundles = computer(nowhere, { onFallback: (line) => said.push(line) }, fakeBuilds);

    const bundle = await bundles.get(defaultKubernetes, request("amd64"));

    assert.equal(bundle.origin, "build");
    assert.match(said.join(), /Cannot download .*Building .* from source instead/s);
  });

  it("come from an earlier build without retries, but only while upstream is unreachable", async () => {
    const cache = join(directory, "built-before");
    await computer(nowhere, { cache }, fakeBuilds).get(defaultKubernetes, request("amd64"));
    const said: string[] = [];
    const options = { cache, onProgress: (line: string) => said.push(line) };

    await computer(nowhere, options, fakeBuilds).get(defaultKubernetes, request("amd64"));
    const online = await computer(upstream.url, { cache }).get(defaultKubernetes, request("amd64"));

    assert.match(said.join("\n"), /^\S+ is unreachable, .* the source build in the cache$/);
    assert.equal(online.origin, "upstream");
  });

  it("name the failed download where upstream is unreachable and Go is missing", async () => {
    await assert.rejects(
      computer(nowhere, { sources: ["cache", "download", "build"] }).get(defaultKubernetes, request("amd64")),
      {
        code: "KEELSON_DOWNLOAD_FAILED",
        message: /^Cannot download .*Go is not installed/s,
      },
    );
  });

  it("are not built where upstream answers with an error", async () => {
    const bundles = computer(`${upstream.url}/wrong`, {}, fakeBuilds);

    await assert.rejects(bundles.get(defaultKubernetes, request("amd64")), /404/);

    assert.deepEqual(built, []);
  });

  it("are not built for a cluster from upstream that is unreachable now", async () => {
    const bundles = computer(nowhere, { recorded: { origin: "upstream", digests: {} } }, fakeBuilds);

    await assert.rejects(bundles.get(defaultKubernetes, request("amd64")), {
      code: "KEELSON_DOWNLOAD_FAILED",
    });

    assert.deepEqual(built, []);
  });

  it("stay built for hosts that run built binaries, unless the program asks for upstream", async () => {
    const kept = computer(upstream.url, {}, fakeBuilds);
    await kept.get(defaultKubernetes, request("amd64", "build"));
    assert.deepEqual([kept.used?.origin, upstream.requests], ["build", []]);

    const switched = computer(upstream.url, { recorded: kept.used });

    assert.equal(
      (await switched.get(defaultKubernetes, request("amd64", "build", "upstream"))).origin,
      "upstream",
    );
  });

  it("are not built again for a preview on another computer, whose build would differ", async () => {
    const first = computer(nowhere, { origin: "build" }, fakeBuilds);
    const { digest } = await first.get(defaultKubernetes, request("amd64"));
    built = [];

    const again = await computer(nowhere, { recorded: first.used }, fakeBuilds).get(
      defaultKubernetes,
      request("amd64"),
    );

    assert.deepEqual([again.digest, built], [digest, []]);
  });
});
