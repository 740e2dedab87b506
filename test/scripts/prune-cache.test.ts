import assert from "node:assert/strict";
import { once } from "node:events";
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";
import { withLock } from "../../internal/toolchain/lock.ts";
import { pruneCache } from "../../scripts/cache/prune.ts";
import { bundleFolder } from "../../internal/toolchain/bundle/contents.ts";
import { artifactFolder } from "../../internal/toolchain/go-module.ts";
import { staleArtifacts } from "../../scripts/cache/stale-artifacts.ts";
import { toolArtifact } from "../../internal/toolchain/tools.ts";
import { defaultKubernetes, releaseOf } from "../../internal/toolchain/versions.ts";
import { testArtifacts } from "../tools/artifacts.ts";
import { checkerArtifact } from "../tools/checkers.ts";

describe("pruning the cache", () => {
  let cache: string;

  beforeEach(async () => {
    cache = await mkdtemp(join(tmpdir(), "keelson-prune-"));
  });
  afterEach(async () => {
    await rm(cache, { recursive: true });
  });

  async function put(path: string, content = "content"): Promise<string> {
    await mkdir(dirname(join(cache, path)), { recursive: true });
    await writeFile(join(cache, path), content);
    return path;
  }

  async function stale(): Promise<readonly string[]> {
    return (await staleArtifacts(cache)).map((path) => path.slice(cache.length + 1)).toSorted();
  }

  it("names what earlier recipes and killed runs left", async () => {
    await put("artifacts/etcd/3.5.1-linux-amd64-0123456789ab/etcd");
    await put("artifacts/etcd/3.5.1-linux-amd64-0123456789ab.tmp/etcd");
    await put("artifacts/base-layer/0123456789ab/layer.tar.zst");
    await put("bundles/1.35.4-0123456789ab/bundle.json");
    await put("images/demo-0123456789ab.tar");
    await put("images/demo-0123456789ab.tar.json");
    await put("pulumi/0123456789ab/pulumi");

    assert.deepEqual(await stale(), [
      "artifacts/base-layer/0123456789ab",
      "artifacts/etcd/3.5.1-linux-amd64-0123456789ab",
      "artifacts/etcd/3.5.1-linux-amd64-0123456789ab.tmp",
      "bundles/1.35.4-0123456789ab",
      "images/demo-0123456789ab.tar",
      "images/demo-0123456789ab.tar.json",
      "pulumi/0123456789ab",
    ]);
  });

  it("keeps what this version uses, including the linked Pulumi binaries", async () => {
    const bundle = await bundleFolder(releaseOf(defaultKubernetes));
    const engine = await artifactFolder(toolArtifact("pulumi"));
    await put(`bundles/${bundle}/bundle.json`);
    await put(`bundles/${bundle}/images/demo-0123456789ab.tar`);
    await put(`artifacts/${engine}/pulumi`, "engine");
    await put("pulumi/0123456789ab/pulumi", "engine");

    assert.deepEqual(await stale(), [`bundles/${bundle}/images/demo-0123456789ab.tar`]);
  });

  it("keeps the tools of the tests only when asked to", async () => {
    const folder = `artifacts/${await artifactFolder(checkerArtifact("kstatus"))}`;
    await put(`${folder}/kstatus`);

    assert.deepEqual(await stale(), [folder]);
    assert.deepEqual(await staleArtifacts(cache, testArtifacts()), []);
  });

  it("leaves alone what is not keelson's, and needs no cache", async () => {
    assert.deepEqual(await stale(), []);

    await put("bundles/mine/file");
    await put("artifacts/etcd/notes.txt");
    await put("logs/etcd-3.5.1.log");
    await put("verified.json");

    assert.deepEqual(await stale(), []);
  });

  it("removes what it is given, and reports name and size", async () => {
    await put("bundles/old/bin/kubelet", "12345");
    await put("bundles/old/bundle.json", "{}");
    await put("bundles/new/bundle.json");

    const paths = [join(cache, "bundles/old")];
    assert.deepEqual(await pruneCache(paths, { cache, dryRun: true }), [{ name: "bundles/old", size: 7 }]);
    assert.ok(existsSync(join(cache, "bundles/old/bin/kubelet")));

    assert.deepEqual(await pruneCache(paths, { cache }), [{ name: "bundles/old", size: 7 }]);
    assert.ok(!existsSync(join(cache, "bundles/old")));
    assert.ok(existsSync(join(cache, "bundles/new/bundle.json")));
  });

  for (const lock of ["locks/etcd-3.5.1.lock", "roots/0123456789abcdef.lock"]) {
    it(`removes nothing while a running process holds ${lock}`, async () => {
      await put("bundles/old/bundle.json");
      const prune = (): Promise<unknown> => pruneCache([join(cache, "bundles/old")], { cache });

      await withLock(join(cache, lock), "prepare etcd", async () => {
        await assert.rejects(prune(), (error: unknown) => {
          assert.ok(KeelsonError.is(error));
          assert.equal(error.code, "KEELSON_LOCKED");
          assert.match(error.message, new RegExp(`process ${process.pid} on .* \\(prepare etcd\\)`));
          return true;
        });
      });

      assert.ok(existsSync(join(cache, "bundles/old/bundle.json")));
      await prune();
      assert.ok(!existsSync(join(cache, "bundles/old")));
    });
  }

  it("does not wait for a run that was killed", async () => {
    const lockFile = JSON.stringify(join(cache, "locks/bundles.lock"));
    const module = JSON.stringify(new URL("../../internal/toolchain/lock.ts", import.meta.url).href);
    const script = `import { withLock } from ${module};
      await withLock(${lockFile}, "prepare", async () => { console.log("held"); await new Promise(() => setInterval(() => 0, 1000)); });`;
    const child = spawn(process.execPath, ["--input-type=module", "-e", script], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    await once(child.stdout, "data");
    child.kill("SIGKILL");
    await once(child, "exit");
    await put("bundles/old/bundle.json");

    await pruneCache([join(cache, "bundles/old")], { cache });

    assert.ok(!existsSync(join(cache, "bundles/old")));
  });
});
