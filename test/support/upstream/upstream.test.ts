import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { placeholders } from "./content.ts";
import { Upstream, type UpstreamOptions } from "./upstream.ts";

describe("The stand-in for upstream", () => {
  const kubelet = "/dl.k8s.io/release/v1.35.4/bin/linux/arm64/kubelet";
  const pause = "/v2/pause/manifests/3.10.1";
  let folder: string;
  let upstream: Upstream;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-upstream-"));
  });
  afterEach(async () => {
    await upstream.close();
    await rm(folder, { recursive: true });
  });

  async function start(options: UpstreamOptions = {}): Promise<void> {
    upstream = await Upstream.start({ binaries: placeholders, folder, ...options });
  }
  const get = (path: string, init?: RequestInit): Promise<Response> => fetch(upstream.url + path, init);
  async function login(repository: string): Promise<{ headers: Record<string, string> }> {
    const answer = await get(`/token?service=registry.test&scope=repository:${repository}:pull`);
    return { headers: { authorization: `Bearer ${((await answer.json()) as { token: string }).token}` } };
  }

  it("redirects to a file, serves a range of it and counts the bytes", async () => {
    await start();

    const answer = await get(kubelet, { headers: { range: "bytes=64-" } });

    assert.deepEqual([answer.status, answer.redirected], [206, true]);
    const text = await answer.text();
    assert.equal(text, "1.35.4 kubelet linux/arm64");
    assert.equal(upstream.bytesTo("127.0.0.1"), text.length);
    assert.equal((await get(kubelet, { headers: { range: "bytes=999-" } })).status, 416);
  });

  it("has nothing under a name that upstream does not use", async () => {
    await start();

    for (const path of [
      kubelet.replace("linux", "darwin"),
      kubelet.replace("v1", "1"),
      "/get.pulumi.com/releases/sdk/pulumi-v3.259.0-linux-amd64.tar.gz",
      "/github.com/etcd-io/etcd/releases/download/v3.6.6/etcd-v3.6.5-linux-amd64.tar.gz",
    ])
      assert.equal((await get(path)).status, 404, path);
  });

  it("serves containerd's HEAD request for the registry that has the repository", async () => {
    await start();
    const init = { method: "HEAD", ...(await login("pause")) };

    const answer = await get(`${pause}?ns=registry.k8s.io`, init);

    assert.match(answer.headers.get("docker-content-digest") ?? "", /^sha256:/);
    assert.equal((await get(`${pause}?ns=docker.io`, init)).status, 404);
  });

  it("refuses a missing token, one for another repository, and an expired one", async () => {
    await start({ expiringTokens: true });
    const other = await login("etcd");
    const [first, , third] = [await login("pause"), await login("pause"), await login("pause")];

    const statuses = [];
    for (const init of [{}, other, first, first, third, third])
      statuses.push((await get(pause, init)).status);

    assert.deepEqual(statuses, [401, 401, 200, 401, 200, 200]);
  });

  it("answers a first request with 429 and Retry-After", async () => {
    await start({ rateLimits: true });

    const answer = await get(kubelet);

    assert.deepEqual([answer.status, answer.headers.get("retry-after")], [429, "1"]);
  });
});
