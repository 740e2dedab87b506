import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { etcdImageTag } from "../../clusters/kubernetes-versions.ts";
import { Layout, type Manifest } from "../../internal/toolchain/air-gap/layout.ts";
import { openTrusted } from "../../internal/toolchain/air-gap/trust.ts";
import { Bundles } from "../../internal/toolchain/bundle/bundles.ts";
import { sampleImage } from "../support/air-gap/sample-bundle.ts";
import { useFileTrees } from "../support/harness/file-tree.ts";
import first from "./0.3.0/bundle.json" with { type: "json" };
import second from "./0.4.0/bundle.json" with { type: "json" };
import third from "./0.5.0/bundle.json" with { type: "json" };
import fourth from "./0.6.0/bundle.json" with { type: "json" };

const bundles = { "0.3.0": first, "0.4.0": second, "0.5.0": third, "0.6.0": fourth };

for (const [version, recorded] of Object.entries(bundles)) {
  describe(`an air-gap bundle that ${version} created`, () => {
    const tree = useFileTrees();

    it("is verified, and supplies a host with binaries and app images", async () => {
      const { kubernetes, ...trust } = recorded;
      const packed = await readFile(join(import.meta.dirname, version, "bundle.tar.gz"));
      const file = join(tree({ "edge.tar": gunzipSync(packed) }), "edge.tar");

      const bundle = await new Bundles({ cache: tree({}), sources: ["cache"], env: {} }).get(kubernetes, {
        cluster: { name: "edge", artifacts: { bundle: { file, ...trust } } },
        host: { arch: "amd64", role: "worker", installedOrigin: () => Promise.resolve(undefined) },
      });
      const files = await bundle.prepare!(bundle.files);

      const pathOf = (name: string): string =>
        join(bundle.directory, files.find((each) => each.name === name)!.path);
      assert.equal(await readFile(pathOf("kubelet"), "utf8"), "kubelet for amd64");
      const index = await (await Layout.open(pathOf(sampleImage))).file("index.json");
      const [image] = (JSON.parse(index.toString()) as Manifest).manifests!;
      assert.equal(image?.annotations?.["io.containerd.image.name"], sampleImage);
    });

    it("has every image that the cluster's system pods are given", async () => {
      const { kubernetes, ...trust } = recorded;
      const packed = await readFile(join(import.meta.dirname, version, "bundle.tar.gz"));
      const file = join(tree({ "edge.tar": gunzipSync(packed) }), "edge.tar");
      const cluster = { name: "edge", artifacts: { bundle: { file, ...trust } } };

      const { images } = await new Bundles({ cache: tree({}), env: {} }).get(kubernetes, { cluster });

      const { images: stored } = await openTrusted(cluster.artifacts.bundle);
      assert.deepEqual(
        Object.values<string>({ ...images }).filter((image) => !stored.has(image)),
        [],
      );
      assert.equal(images.etcd.split(":")[1], etcdImageTag, "kubeadm must be told the bundle's tag of etcd");
    });
  });
}
