import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { azure } from "../../../stacks/clouds/azure/index.ts";
import { openstack } from "../../../stacks/clouds/openstack/index.ts";
import type { Hosts } from "../../../stacks/components/hosts/machines.ts";
import { BareMetalCluster } from "../../../stacks/index.ts";
import { poolCountType } from "../../../stacks/state/pool-counts.ts";
import { mockedClouds } from "../../support/clouds/mocked-clouds.ts";

interface OutputsRequest {
  getUrn(): string;
  getOutputs(): Parameters<typeof pulumi.runtime.deserializeProperties>[0];
}

describe("the record of an autoscaled pool", () => {
  const { valueOf } = mockedClouds();
  const base = { sshFrom: ["203.0.113.7/32"] };

  async function recordOf(hosts: (more: object) => Hosts): Promise<unknown> {
    const monitor = pulumi.runtime.getMonitor() ?? assert.fail("the monitor must be mocked");
    const record = new Promise((resolve) => {
      monitor.registerResourceOutputs = ((request: OutputsRequest, done: (...args: unknown[]) => void) => {
        if (request.getUrn().includes(poolCountType))
          resolve(pulumi.runtime.deserializeProperties(request.getOutputs()));
        done(null, {});
      }) as never;
    });
    const general = { hosts: hosts({ count: { min: 1, max: 5 } }) };
    const cluster = new BareMetalCluster("edge", { controlPlane: { hosts: hosts({}) }, pools: { general } });
    await valueOf(cluster.provider.urn);
    return await record;
  }

  it("names Azure's zones as the labels of its nodes do", async () => {
    const place = { location: "westeurope", zones: ["1", "2"] };

    assert.partialDeepStrictEqual(
      await recordOf((more) => azure({ ...base, ...place, size: "s", ...more })),
      {
        zones: ["westeurope-1", "westeurope-2"],
        labels: { "topology.kubernetes.io/region": "westeurope" },
      },
    );
  });

  it("spells a flavor as a label, so that the autoscaler finds the nodes to measure", async () => {
    const size = "SCS-2V:8:20";

    assert.partialDeepStrictEqual(
      await recordOf((more) => openstack({ ...base, image: "i", size, ...more })),
      {
        size,
        labels: { "node.kubernetes.io/instance-type": "SCS-2V-8-20" },
      },
    );
  });
});
