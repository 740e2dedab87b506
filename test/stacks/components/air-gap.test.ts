import assert from "node:assert/strict";
import { join } from "node:path";
import { runtime } from "@pulumi/pulumi";
import type { AirGapSettings } from "../../../clusters/settings/artifacts.ts";
import { RawObject, WebService } from "../../../constructs/index.ts";
import { platformImages } from "../../../internal/toolchain/platform-images.ts";
import { BareMetalCluster, Workload } from "../../../stacks/index.ts";
import { SampleBundles, sampleImage, withHosts } from "../../support/air-gap/sample-bundle.ts";
import { type MockedEngine, mockEngine } from "../../support/engine/mocked-engine.ts";
import { treatMocksAsEngine } from "../../../stacks/pulumi-internals/current-run.ts";

describe("a cluster with an air-gap bundle", () => {
  const samples = SampleBundles.use();
  const env = { ...process.env };
  let engine: MockedEngine;
  let source: AirGapSettings;
  let digest: string;

  before(async () => {
    ({ digest, ...source } = await samples.create(withHosts));
    const own = { KEELSON_CACHE: join(samples.folder, "cache"), KEELSON_STATE: samples.newPath("state") };
    Object.assign(process.env, own);
  });
  after(() => {
    for (const name of ["KEELSON_CACHE", "KEELSON_STATE"]) {
      if (env[name] === undefined) Reflect.deleteProperty(process.env, name);
      else process.env[name] = env[name];
    }
  });
  beforeEach(async () => {
    engine = await mockEngine();
    treatMocksAsEngine();
  });
  afterEach(() => {
    engine.close();
  });

  async function verifiedCluster(bundle: AirGapSettings): Promise<BareMetalCluster> {
    const controlPlane = { hosts: { cp1: { address: "10.0.0.11" } } };
    const pools = { general: { hosts: { w1: { address: "10.0.0.21" } } } };
    const cluster = new BareMetalCluster("edge", { controlPlane, pools, artifacts: { bundle } });
    await engine.valueOf(cluster.kubeconfig);
    return cluster;
  }

  function deploy(cluster: BareMetalCluster, image: string, imagePullPolicy = "IfNotPresent"): Workload {
    return new Workload("shop", {
      clusters: [cluster],
      app: (chart) => {
        const spec = { containers: [{ image, imagePullPolicy }] };
        new RawObject(chart, "thing", {
          apiVersion: "example.org/v1",
          kind: "Thing",
          metadata: { name: "a" },
          spec,
        });
      },
    });
  }

  it("has the bundle's digest among the inputs of its hosts, so that another bundle updates them", async () => {
    await verifiedCluster({ ...source, images: [sampleImage] });

    const inputs = engine.registered.flatMap(
      ({ inputs: { cluster } }) => (cluster as { artifacts: object } | undefined)?.artifacts ?? [],
    );
    assert.ok(inputs.length >= 2);
    for (const artifacts of inputs) assert.deepEqual(artifacts, { bundle: { ...source, digest } });
  });

  const rows = [
    ["an image that the bundle lacks", "web:2"],
    ["an extra image that only other clusters get", "keelson.dev/demo:1"],
  ] as const;
  for (const [what, image] of rows) {
    it(`refuses an app with ${what}, even one that is declared later`, async () => {
      const cluster = await verifiedCluster(source);

      assert.throws(
        () => deploy(cluster, image),
        new RegExp(`edge/shop/Thing/a: .* does not have the image "${image}"`),
      );
    });
  }

  it("applies a set only after the nodes have the bundle's images", async () => {
    const cluster = await verifiedCluster(source);

    const { addresses } = new Workload("shop", {
      clusters: [cluster],
      wait: false,
      engine: "set",
      app: (chart) =>
        new WebService(chart, "web", { image: sampleImage, port: 8080, health: { ready: "/" } }),
    });

    await engine.valueOf(addresses);
    assert.ok(engine.find("edge/shop").dependsOn.includes("edge-w1"));
  });

  it("runs the patch of an add-on that a bundle of an earlier release has", async () => {
    const pinned = platformImages.traefik as { tag: string };
    const [today, earlier] = [pinned.tag, pinned.tag.replace(/\d+$/, "0")];
    const clusters = [{ ...withHosts.clusters[0]!, extraImages: ["traefik" as const] }];
    pinned.tag = earlier;
    const bundle = await samples.create({ clusters }).finally(() => (pinned.tag = today));

    new BareMetalCluster("edge", {
      controlPlane: { schedulable: true, hosts: { cp1: { address: "10.0.0.11" } } },
      platform: { gateway: { hostPorts: true } },
      artifacts: { bundle },
    });
    await runtime.disconnect();

    const images = JSON.stringify(engine.manifests()).match(/library\/traefik:[^"]+/g);
    assert.deepEqual([...new Set(images)], [`library/traefik:${earlier}`]);
  });

  it("accepts an image that the nodes can pull", async () => {
    const cluster = await verifiedCluster({ ...source, externalImages: ["registry.internal/"] });

    await engine.valueOf(deploy(cluster, "registry.internal/web:2", "Always").addresses);

    assert.doesNotMatch(engine.warnings.join(), /always pulls/);
  });

  it("warns of a pod that would ask the registry for a preloaded image", async () => {
    await engine.valueOf(deploy(await verifiedCluster(source), sampleImage, "Always").addresses);

    assert.match(engine.warnings.join(), /Thing\/a always pulls "registry.example.org\/shop\/web:1"/);
  });

  it("refuses a private key in place of the public one, without showing it", async () => {
    const publicKey = samples.keys.key.export({ type: "pkcs8", format: "pem" }).toString();

    await assert.rejects(
      verifiedCluster({ ...source, publicKey }),
      ({ message }: Error) =>
        message.includes("artifacts.bundle.publicKey") && !message.includes(publicKey.split("\n")[1]!),
    );
  });
});
