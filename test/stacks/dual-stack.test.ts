import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { StatefulService, WebService } from "../../constructs/index.ts";
import { render } from "../../constructs/testing/render.ts";
import { BareMetalCluster, HostedCluster, LocalCluster, Platform } from "../../stacks/index.ts";
import { type MockedEngine, mockEngine } from "../support/engine/mocked-engine.ts";

const network = { ipv6: { podCidr: "fd00:10:244::/56", serviceCidr: "fd00:10:96::/112" } };
const controlPlane = { hosts: { cp1: { address: "10.0.0.11" } }, schedulable: true };
const pool = (address: string) => ({ loadBalancer: { addresses: ["10.0.0.240", address] } });
const declare = (args: object) => new BareMetalCluster("edge", { controlPlane, ...args });

describe("a dual-stack cluster", () => {
  let engine: MockedEngine;

  beforeEach(async () => {
    engine = await mockEngine();
  });

  afterEach(async () => {
    await pulumi.runtime.disconnect();
    engine.close();
  });

  it("gives the Services of constructs both families, except the headless one and one that opts out", () => {
    const { profile } = declare({ network });
    const image = "example.com/app:1";

    const { objects } = render(
      (chart) => {
        new WebService(chart, "web", { image, port: 8080 });
        new StatefulService(chart, "db", { image, port: 5432, volumes: {} });
        const patch = { service: { spec: { ipFamilyPolicy: "SingleStack" } } } as const;
        new WebService(chart, "old", { image, port: 8080, patch });
      },
      { profile },
    );

    const services = objects.filter(({ kind }) => kind === "Service");
    const policies = services.map((each) => /"ipFamilyPolicy":"(\w+)"/.exec(JSON.stringify(each))?.[1]);
    assert.deepEqual(policies, ["PreferDualStack", "PreferDualStack", undefined, "SingleStack"]);
  });

  it("takes the second family from running Services if the profile opts out", () => {
    const { profile } = declare({ network, profile: { dualStack: false } });

    const { objects } = render(
      (chart) => new WebService(chart, "web", { image: "example.com/app:1", port: 8080 }),
      { profile },
    );

    assert.match(JSON.stringify(objects), /"ipFamilyPolicy":"SingleStack"/);
  });

  it("asks for local machines with IPv6 addresses", async () => {
    new LocalCluster("lab", { network });
    new LocalCluster("old");
    await pulumi.runtime.disconnect();

    const machines = engine.registered.filter(({ inputs }) => inputs["ipv6"] === true);
    assert.deepEqual(machines.map(({ name }) => name).sort(), ["lab-cp1", "lab-w1"]);
  });

  for (const [title, action, expected] of [
    [
      "as a hosted cluster",
      () => new HostedCluster("team", { on: declare({}), network }),
      /a hosted cluster supports only IPv4/,
    ],
    [
      "as a list of ranges",
      () => declare({ network: { podCidr: ["10.244.0.0/16", "fd00::/56"] } }),
      /add network\.ipv6/,
    ],
    [
      "with Contour",
      () => declare({ network, platform: { ...pool("fd00:1::f0"), gateway: { next: "contour" } } }),
      /Contour/,
    ],
    [
      "with a pool in its pod range",
      () => declare({ network, platform: pool("fd00:10:244::f0") }),
      /overlaps the IPv6 pod network/,
    ],
    [
      "with Contour in a Platform",
      () => new Platform(declare({ network }), { gateway: { implementation: "contour" } }),
      /Contour/,
    ],
    [
      "with a pool that contains its hosts",
      () =>
        declare({
          network: { ipv6: { ...network.ipv6, nodeCidrs: ["fd00:1::11/128"] } },
          platform: pool("fd00:1::/64"),
        }),
      /overlaps the hosts' range/,
    ],
    ["by its profile alone", () => declare({ profile: { dualStack: true } }), /dualStack: is true, but/],
    ["by its pool alone", () => declare({ platform: pool("fd00:1::f0") }), /the cluster has only IPv4/],
  ] as const) {
    it(`cannot be declared ${title}`, () => {
      assert.throws(action, expected);
    });
  }
});
