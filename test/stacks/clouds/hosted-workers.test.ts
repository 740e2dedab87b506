import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { aws } from "../../../stacks/clouds/aws/index.ts";
import { azure } from "../../../stacks/clouds/azure/index.ts";
import { gcp } from "../../../stacks/clouds/gcp/index.ts";
import { hetzner } from "../../../stacks/clouds/hetzner/index.ts";
import { openstack } from "../../../stacks/clouds/openstack/index.ts";
import { ExistingCluster, HostedCluster, type Pool } from "../../../stacks/index.ts";
import { mockedClouds } from "../../support/clouds/mocked-clouds.ts";

const common = { count: 2, sshFrom: ["203.0.113.7/32"] };

const pools: Readonly<Record<string, readonly [machine: string, hosts: () => Pool["hosts"]]>> = {
  hetzner: ["Server", () => hetzner({ ...common, size: "cx23" })],
  openstack: ["Instance", () => openstack({ ...common, size: "m1.medium", image: "debian-12" })],
  aws: ["Instance", () => aws({ ...common, size: "t3.medium", zones: ["eu-central-1a"] })],
  gcp: ["Instance", () => gcp({ ...common, size: "e2-standard-2", zones: ["europe-west3-a"] })],
  azure: ["LinuxVirtualMachine", () => azure({ ...common, size: "Standard_D2s_v5", location: "westeurope" })],
};

describe("a HostedCluster", () => {
  const { all } = mockedClouds({ "keelson:index:HostedEndpoint": { ip: "198.51.100.20" } });

  for (const [cloud, [machine, hosts]] of Object.entries(pools)) {
    it(`takes its workers from ${cloud}, without any control plane machine`, async () => {
      const on = new ExistingCluster("edge", { kubeconfig: "placeholder", profile: { kubernetes: "1.35" } });

      const team = new HostedCluster("team", { on, pools: { general: { hosts: hosts() } } });
      await pulumi.runtime.disconnect();

      assert.equal(team.cloud, cloud);
      assert.deepEqual([all(machine).length, all("WorkerNode").length], [2, 2]);
      assert.equal(all("ClusterHosts")[0]?.inputs["disposable"], true);
    });
  }
});
