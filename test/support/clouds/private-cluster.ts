import assert from "node:assert/strict";
import { appAnswers, watchApp } from "./cloud-cluster.ts";
import { CloudMachines } from "./cloud-machines.ts";
import { CloudStack } from "./cloud-stack.ts";
import type { HetznerApi } from "./hetzner-api.ts";
import type { OpenstackApi } from "./openstack-api.ts";
import { succeed } from "../harness/command.ts";
import { describeLong } from "../harness/long.ts";
import { skipWithoutLocalMachines } from "../harness/skip.ts";

export interface EmulatedCloud {
  readonly start: (machines: CloudMachines) => Promise<HetznerApi | OpenstackApi>;
  /** What Pulumi needs besides the API's own variables. */
  readonly env?: () => Promise<Readonly<Record<string, string>>>;
  /** A small machine type and a larger one. */
  readonly sizes: readonly [string, string];
}

interface Node {
  readonly metadata: { readonly name: string; readonly labels: Readonly<Record<string, string>> };
  readonly spec: { readonly providerID?: string };
}

/** The tests of a cluster behind a bastion, whose pool is replaced node by node. */
export function describePrivateCluster(cloud: string, { start, env, sizes }: EmulatedCloud): void {
  describeLong(`a private cluster on ${cloud}`, () => {
    const [small, large] = sizes;
    const machines = new CloudMachines(`p${cloud}`);
    let api: HetznerApi | OpenstackApi;
    let stack: CloudStack;
    let balancer: string;

    before(async function () {
      skipWithoutLocalMachines(this);
      api = await start(machines);
      stack = await CloudStack.open("test/e2e/programs/cloud-private", { ...api.env, ...(await env?.()) });
      await stack.set({ cloud, controlPlaneSize: small, size: small });
    });

    after(async () => {
      await api.stop();
      await stack.forget();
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
      assert.match((await stack.keelson("doctor", "--timeout", "300")).output, /cluster edge: healthy/);
    });

    it("leaves nothing behind that costs money", async () => {
      succeed(await stack.pulumi("destroy", "--yes"));

      assert.deepEqual(api.list(), []);
    });

    async function nodes(): Promise<readonly Node[]> {
      const command = "kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes -o json";
      return (JSON.parse(await machines.run(String(api.server("edge-cp1").id), command)) as { items: Node[] })
        .items;
    }
  });
}
