import assert from "node:assert/strict";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KeelsonError } from "../../errors.ts";
import { runc } from "../../toolchain/host-programs.ts";
import { downloadOfficial } from "../../toolchain/official.ts";
import { collectPins } from "../../toolchain/pin.ts";
import { readPins, writePins } from "../../toolchain/pins.ts";
import { officialPlaces, settings } from "../../toolchain/settings.ts";
import type { Toolchain, ToolchainOptions } from "../../toolchain/settings.ts";
import { FileServer, sha256 } from "./support/file-server.ts";

describe("what official files must be", () => {
  const server = new FileServer();
  const artifact = runc();
  const { version, target } = artifact;
  const path = `/opencontainers/runc/releases/download/v${version}`;
  const official = `${officialPlaces.github}${path}/runc.${target.arch}`;
  let directory: string;

  before(() => server.start());
  after(() => server.stop());
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "keelson-pins-"));
    server.files.clear();
    server.requests.length = 0;
    server.twist = () => false;
  });
  afterEach(() => rm(directory, { recursive: true }));

  function publish(content: string): void {
    server.files.set(`${path}/runc.${target.arch}`, content);
    server.files.set(`${path}/runc.sha256sum`, `${sha256(content)}  runc.${target.arch}\n`);
  }

  function toolchain(options: ToolchainOptions = {}): Toolchain {
    const places = { github: server.url, kubernetes: server.url, pulumi: server.url, registry: server.url };
    return settings({ cache: join(directory, "cache"), places, env: {}, ...options });
  }

  async function download(options?: ToolchainOptions): Promise<string> {
    const { download: describe } = artifact;
    assert.ok(describe);
    const used = toolchain(options);
    await downloadOfficial(artifact, describe(used.places, target), directory, used);
    return await readFile(join(directory, "runc"), "utf8");
  }

  it("is what the package pins, whatever the server says", async () => {
    publish("forged");
    const pins = readPins(`${sha256("official")}  ${official}`);

    await refuses(download({ pins }));
    publish("official");
    server.files.delete(`${path}/runc.sha256sum`);
    assert.equal(await download({ pins }), "official");
  });

  it("is what this cache got first, where the package pins nothing", async () => {
    publish("official");
    assert.equal(await download(), "official");
    assert.deepEqual(
      readPins(await readFile(join(directory, "cache/digests.txt"), "utf8")),
      new Map([[official, sha256("official")]]),
    );

    publish("changed, with its checksum");
    await refuses(download());
  });

  it("is asked for every system and image, and a change of what was pinned is refused", async () => {
    server.twist = (request, response) => {
      const url = request.url ?? "";
      if (url.startsWith("/v2/")) response.end(JSON.stringify({ manifests: [], url }));
      // One list that has every file of its folder, as a checksum of its own or by name.
      else if (/\.sha256(sum)?$/.test(url) && !url.endsWith("runc.sha256sum")) response.end(sha256(url));
      else response.end(names.map((name) => `${sha256(name)}  ${name}\n`).join(""));
      return true;
    };
    const pins = await collectPins(toolchain({ pins: new Map() }));

    const archive = `${server.url}/etcd-io/etcd/releases/download/v3.6.14/etcd-v3.6.14-linux-arm64.tar.gz`;
    assert.equal(pins.get(archive), sha256("etcd-v3.6.14-linux-arm64.tar.gz"));
    assert.equal(
      pins.get("registry.k8s.io/etcd:3.6.14-0"),
      sha256(JSON.stringify({ manifests: [], url: "/v2/etcd/manifests/3.6.14-0" })),
    );
    assert.ok([...pins.keys()].some((name) => name.includes("darwin")));
    assert.deepEqual(readPins(writePins(pins)), new Map([...pins].sort()));
    const other = new Map([[archive, sha256("another")]]);
    await refuses(collectPins(toolchain({ pins: other })));
  });
});

const names = [
  ...["amd64", "arm64"].flatMap((arch) => [
    `runc.${arch}`,
    ...["3.6.14"].map((version) => `etcd-v${version}-linux-${arch}.tar.gz`),
    ...["linux", "darwin"].map((os) => `pulumi-resource-kubernetes-v4.25.0-${os}-${arch}.tar.gz`),
  ]),
  ...["x64", "arm64"].flatMap((arch) =>
    ["linux", "darwin"].map((os) => `pulumi-v3.259.0-${os}-${arch}.tar.gz`),
  ),
];

async function refuses(attempt: Promise<unknown>): Promise<void> {
  await assert.rejects(
    attempt,
    (error) => KeelsonError.is(error) && error.code === "KEELSON_CHECKSUM_MISMATCH",
  );
}
