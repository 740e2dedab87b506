import assert from "node:assert/strict";
import { WebService } from "../../../constructs/index.ts";
import { LocalCluster, Workload } from "../../../stacks/index.ts";
import { type MockedResource, mockStack } from "../../../stacks/testing/index.ts";

const config = { "keelson:defaults": "recommended" };

describe("the Services of a LocalCluster", () => {
  const inContainers = ({ type, name }: MockedResource): object | undefined =>
    ({
      "keelson:index:LocalMachine": { port: 10_022, apiPort: 16_443, driver: "docker" },
      "keelson:index:PublishedPort": { localPort: name.startsWith("east") ? 30_080 : 12_345 },
    })[type];

  for (const engine of ["set", "objects"] as const) {
    const program = (): Workload["addresses"] =>
      new Workload("shop", {
        engine,
        clusters: [new LocalCluster("east"), new LocalCluster("west")],
        app: (chart) => {
          const common = { image: "registry.example/web:1", port: 8080, health: { ready: "/" } } as const;
          new WebService(chart, "web", { ...common, expose: { nodePort: 30_080 } });
          new WebService(chart, "internal", common);
        },
      }).addresses;
    const portsOf = (resources: readonly MockedResource[]): string[] =>
      resources.filter(({ type }) => type.endsWith(":PublishedPort")).map(({ name }) => name);

    it(`are published on loopback if they are exposed and its machines have no route, with "${engine}"`, async () => {
      const { resources, outputs } = await mockStack(program, { config, outputs: inContainers });

      assert.deepEqual(portsOf(resources), ["east/shop/shop/web", "west/shop/shop/web"]);
      assert.deepEqual(
        [outputs["east"]?.["web"]?.urls, outputs["west"]?.["web"]?.urls],
        [["http://127.0.0.1:30080"], ["http://127.0.0.1:12345"]],
      );
    });

    it(`keep their nodes' URLs with nspawn, with "${engine}"`, async () => {
      const { resources, outputs } = await mockStack(program, { config });

      assert.deepEqual(portsOf(resources), []);
      assert.equal(outputs["east"]?.["web"]?.urls[0], "http://192.0.2.20:30080");
    });
  }
});

describe("loadImage", () => {
  const sources = {
    "no source": {},
    "build and archive": { build: "web", archive: "web.tar" },
    "dockerfile and image": { dockerfile: "Dockerfile", image: "web:dev" },
  };

  for (const [title, args] of Object.entries(sources)) {
    it(`refuses ${title}`, async () => {
      const program = (): unknown => new LocalCluster("lab").loadImage("web", args);

      await assert.rejects(mockStack(program), {
        message: new RegExp(`Cannot load image "lab-web": it has ${title}`),
      });
    });
  }
});
