import assert from "node:assert/strict";
import { appAnswers, watchApp } from "../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../support/clouds/cloud-machines.ts";
import { CloudStack } from "../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../support/clouds/hetzner-api.ts";
import { OpenstackApi } from "../support/clouds/openstack-api.ts";
import { openstackPlugin } from "../support/clouds/openstack-plugin.ts";
import { succeed } from "../support/command.ts";
import { describeLong } from "../support/long.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";

const clouds = {
  hetzner: {
    start: (machines: CloudMachines) => HetznerApi.start(machines),
    env: () => Promise.resolve({}),
    sizes: ["cx23", "cx33"],
  },
  openstack: {
    start: (machines: CloudMachines) => OpenstackApi.start(machines),
    env: async () => ({ PATH: await openstackPlugin() }),
    sizes: ["m1.medium", "m1.large"],
  },
} as const;

interface Node {
  readonly metadata: { readonly name: string; readonly labels: Readonly<Record<string, string>> };
  readonly spec: { readonly providerID?: string };
}

for (const [cloud, { start, env, sizes }] of Object.entries(clouds)) {
  describeLong(`a private cluster on ${cloud}`, () => {
    const [small, large] = sizes;
    const machines = new CloudMachines(`p${cloud}`);
    let api: HetznerApi | OpenstackApi;
    let stack: CloudStack;
    let balancer: string;

    before(async function () {
      skipWithoutLocalMachines(this);
      api = await start(machines);
      stack = await CloudStack.open("test/e2e/programs/cloud-private", { ...api.env, ...(await env()) });
      await stack.set({ cloud, controlPlaneSize: small, size: small });
    });

    after(async () => {
      await stack.forget();
      await api.stop();
    });

    it("is created through its bastion, in the chosen range, and serves an app", async () => {
      await stack.up();

      balancer = (await stack.output<{ general: string }>("loadBalancers")).general;
      await appAnswers(balancer, 80);
      for (const { metadata, spec } of await nodes()) {
        const { id, isPublic, privateAddress } = api.server(`edge-${metadata.name}`);
        assert.deepEqual([isPublic, privateAddress.slice(0, 7)], [false, "172.20."]);
        assert.equal(spec.providerID?.split("/").at(-1), String(id));
        assert.match(await machines.run(String(id), "nft list tables"), /keelson-metadata/);
      }
    });

    it("gives its three workers another size in one run, with one spare machine and no failed request", async () => {
      // The bastion, the control plane, the workers and the spare one.
      api.quota = 6;
      const watched = watchApp(balancer);
      await watched.answered;

      await stack.up("--config", `size=${large}`).finally(() => void watched.end());

      const { asked, failures } = await watched.end();
      console.log(`      ${failures.length} of ${asked} requests failed`);
      assert.deepEqual(failures, []);
      const types = (await nodes()).map(
        ({ metadata }) => metadata.labels["node.kubernetes.io/instance-type"],
      );
      assert.deepEqual(types, [small, large, large, large]);
      succeed(await stack.pulumi("preview", "--expect-no-changes"));
    });

    it("is reached by keelson ssh and keelson doctor", async () => {
      const worker = (await nodes()).at(-1)?.metadata.name ?? "";

      assert.match(succeed(await stack.keelson("ssh", worker, "hostname")).stdout, new RegExp(`p${cloud}-`));
      const { output } = await stack.keelson("doctor");
      assert.match(output, new RegExp(worker));
      assert.doesNotMatch(output, /unreachable/i);
    });

    it("leaves nothing behind that costs money", async () => {
      succeed(await stack.pulumi("destroy", "--yes", "--skip-preview"));

      assert.deepEqual(api.list(), []);
    });

    async function nodes(): Promise<readonly Node[]> {
      const command = "kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes -o json";
      return (JSON.parse(await machines.run(String(api.server("edge-cp1").id), command)) as { items: Node[] })
        .items;
    }
  });
}
